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
	/** Set if the loss is mostly noise and should not be shown. */
	lossTooNoisy: z.boolean().optional(),
	/**
	 * Each record's loss is clamped between 0 and this value. A trainer's loss is capped in jobs with noise,
	 * and in jobs from older versions.
	 */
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
	/**
	 * The number of test records or persons, with noise. This and the following fields require
	 * `training.finalMetrics: full`.
	 */
	testRecords: z.number().optional(),
	/** Each person counts once, with the mean of their rows. Jobs from older versions do not set this field. */
	countsPersons: z.boolean().optional(),
	/** The area under the ROC curve. With more than two classes, it is the mean of the one-vs-rest areas. */
	auc: share.optional(),
	aucInterval: interval,
	/** For a survival model, Harrell's concordance index. */
	concordance: share.optional(),
	concordanceInterval: interval,
	/** For a survival model, the time by which `meanPredicted` and `observedRate` give the risk of the event. */
	riskHorizon: z.number().optional(),
	/** The accuracy of predicting the majority class. */
	majorityAccuracy: share.optional(),
	/** The log loss of a model that always predicts the class frequencies. */
	baselineLoss: z.number().nonnegative().optional(),
	/** The mean probability of the second class or, with more than two, of the predicted class. */
	meanPredicted: share.optional(),
	meanPredictedInterval: interval,
	/** The observed proportion of records in the second class. With more than two classes, it is the accuracy. */
	observedRate: share.optional(),
	observedRateInterval: interval,
	/** The ROC curve, as false-positive and true-positive rates. */
	roc: z.array(bounds).optional(),
	/** `meanPredicted` and `observedRate` in groups of records with similar predictions. */
	calibration: z.array(z.object({ predicted: share, observed: share, interval: bounds })).optional(),
	/**
	 * The calibration intercept for the second of two classes. Like the slope and `thresholds`, it is reported
	 * by jobs with noise and by default training without noise, but not by jobs from older versions.
	 */
	calibrationIntercept: z.number().optional(),
	calibrationInterceptInterval: interval,
	calibrationSlope: z.number().optional(),
	calibrationSlopeInterval: interval,
	/** The classification metrics at each probability threshold. `treatAll` is the net benefit of treating everyone. */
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
	/** R². With `errorCap`, it is that of capped records, and is absent if `extremeError` is present. */
	r2: z.number().max(1).optional(),
	r2Interval: interval,
	/** The mean error of predicting a typical label for every record. Absent with noise. */
	baselineError: z.number().nonnegative().optional(),
	/** Present with noise. In all metrics of the regression, each record's error is capped at this value. */
	errorCap: z.number().nonnegative().optional(),
	/**
	 * In R², each record's reduction in squared error, compared with predicting a typical label, is capped at
	 * the square of this value. The smaller of `errorCap` and `gainCap` applies where the model does worse
	 * than that baseline, and the larger applies to a label's distance from the typical label.
	 */
	gainCap: z.number().nonnegative().optional(),
	/** The approximate size of outlying errors. Present if they would lower R² by a third or more. */
	extremeError: z.number().nonnegative().optional(),
	/** For regression, the mean signed error (prediction minus label). */
	bias: z.number().optional(),
	biasInterval: interval,
	/** `meanLabel` plus `bias`. Both means are absent for a network whose training did not measure the label, and with noise. */
	meanPrediction: z.number().optional(),
	meanPredictionInterval: interval,
	meanLabel: z.number().optional(),
	meanLabelInterval: interval,
	/** The means of `training.metrics`, which the trainer defines. */
	namedMetrics: z.array(z.object({ name: z.string(), value: z.number(), interval })).optional(),
});

export type HeldOutMetrics = z.infer<typeof heldOutMetrics>;
