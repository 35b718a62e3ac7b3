/** Test set metrics of a round or a model. */
import { z } from "zod";

/**
 * A 95% interval. With `testRecords` or `coversSampling`, it is for the population that the records come from, and covers
 * noise and sampling error. Otherwise it is for the exact value on the test set, covers only the noise, and is absent without noise.
 */
const bounds = z.tuple([z.number(), z.number()]);
const interval = bounds.optional();
const share = z.number().min(0).max(1);
const estimate = z.object({ value: z.number(), interval: bounds });

export const heldOutMetrics = z.object({
	evaluationLoss: z.number().optional(),
	evaluationLossInterval: interval,
	accuracy: z.number().min(0).max(1).optional(),
	accuracyInterval: interval,
	/** For regression, the mean absolute error in the label's unit. */
	meanError: z.number().nonnegative().optional(),
	meanErrorInterval: interval,
	/** The standard error of `meanError` due to noise. */
	meanErrorMargin: z.number().nonnegative().optional(),
	/** The metrics are mostly noise and should not be shown. They are absent if the noisy record count is not positive. */
	tooNoisy: z.boolean().optional(),
	/** The loss is mostly noise and should not be shown. */
	lossTooNoisy: z.boolean().optional(),
	/** Each record's loss counts as 0 to this. A trainer's loss has a cap with noise, and in jobs of earlier editions. */
	lossCap: z.number().optional(),
	/** The loss is at or near `lossCap`, so the true loss may be far higher. Without noise, it is then left out. */
	lossAtCap: z.boolean().optional(),
	/** `loss` and the named metrics whose mean is not finite. They have no value. */
	notFinite: z.array(z.string()).optional(),
	/** `loss` and the named metrics that a trainer did not report, or may have clamped. They have no value. */
	notMeasured: z.array(z.string()).optional(),
	/** The intervals include sampling error. With `testRecords`, they do so even without this field. */
	coversSampling: z.boolean().optional(),
	/** `training.patience` has ended the job with the model that these metrics describe. */
	stoppedEarly: z.boolean().optional(),
	/** The number of test records or persons, with noise. It and all below come from `training.finalMetrics: full`. */
	testRecords: z.number().optional(),
	/** Each person counts once, with the mean of their rows. Jobs of earlier editions do not say so. */
	countsPersons: z.boolean().optional(),
	/** With more than two classes, the mean one-vs-rest area. */
	auc: share.optional(),
	aucInterval: interval,
	/** For a survival model, Harrell's concordance index. */
	concordance: share.optional(),
	concordanceInterval: interval,
	/** For a survival model, the time by which `meanPredicted` and `observedRate` give the risk of the event. */
	riskHorizon: z.number().optional(),
	/** The accuracy of predicting the majority class. */
	majorityAccuracy: share.optional(),
	/** The log loss of predicting each class's share. */
	baselineLoss: z.number().nonnegative().optional(),
	/** The mean probability of the second class or, with more than two, of the predicted class. */
	meanPredicted: share.optional(),
	meanPredictedInterval: interval,
	/** The share of the records that are of that class. */
	observedRate: share.optional(),
	observedRateInterval: interval,
	/** The ROC curve, as false-positive and true-positive rates. */
	roc: z.array(bounds).optional(),
	/** `meanPredicted` and `observedRate` in groups of records with similar predictions. */
	calibration: z.array(z.object({ predicted: share, observed: share, interval: bounds })).optional(),
	/** These and `thresholds` are about the second of two classes, in a job with noise or a default training without. Jobs of earlier editions have none. */
	calibrationIntercept: z.number().optional(),
	calibrationInterceptInterval: interval,
	calibrationSlope: z.number().optional(),
	calibrationSlopeInterval: interval,
	/** What follows from calling a record positive from each probability on. `treatAll` is the net benefit of treating everyone. */
	thresholds: z
		.array(
			z.object({
				threshold: share,
				positiveRate: estimate,
				sensitivity: estimate.optional(),
				specificity: estimate.optional(),
				positivePredictiveValue: estimate.optional(),
				negativePredictiveValue: estimate.optional(),
				netBenefit: estimate,
				treatAll: z.number(),
			}),
		)
		.optional(),
	/** With noise, it is absent if the few largest errors decide it. With `errorCap`, it can be far too high. */
	r2: z.number().max(1).optional(),
	r2Interval: interval,
	/** The mean error of predicting a typical label for every record. */
	baselineError: z.number().nonnegative().optional(),
	/** With noise, the regression metrics of version 0.4.0 count each record's error as at most this. */
	errorCap: z.number().nonnegative().optional(),
	/**
	 * R² counts the squared error that a record saves over a typical label as at most the square of this. The smaller of the
	 * two caps holds for a loss, and the larger for a label's distance from the typical one.
	 */
	gainCap: z.number().nonnegative().optional(),
	/** Present if some errors seem to be about this large, and would lower R² by a third or more. */
	extremeError: z.number().nonnegative().optional(),
	/** A regression's mean of the prediction less the label. */
	bias: z.number().optional(),
	biasInterval: interval,
	/** `meanLabel` plus `bias`. Both means are absent for a network whose training did not measure the label, and if the noise hides them. */
	meanPrediction: z.number().optional(),
	meanPredictionInterval: interval,
	meanLabel: z.number().optional(),
	meanLabelInterval: interval,
	/** The means of `training.metrics`, which the trainer defines. */
	namedMetrics: z.array(z.object({ name: z.string(), value: z.number(), interval })).optional(),
});

export type HeldOutMetrics = z.infer<typeof heldOutMetrics>;
