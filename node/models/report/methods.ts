/** The methods of a model's card and report, in the order of TRIPOD+AI. They state only what the node knows. */

import { explainNoisyBounds, summarizeSources } from "#src/data/sourceText.ts";
import { listText } from "#src/jobs/results/methods.ts";
import type { CardEvaluation } from "#src/learning/formats/modelCard.ts";
import { SPLINE_KIND } from "#src/techniques/training/job/exactTraining.ts";
import { findTask, isClassifier, type ModelDescription } from "./description.ts";
import { createHeading, joinSentences, type Part } from "./parts.ts";

/** The checklist refers to these. */
export const HEADINGS = {
	sources: "Data sources and centers",
	participants: "Participants",
	outcome: "Outcome",
	predictors: "Predictors",
	preparation: "Preparation and missing data",
	size: "Sample size",
	development: "Model development",
	fairness: "Class imbalance and fairness",
	output: "Model output",
	evaluation: "Evaluation",
} as const;

const CLASS_MEASURES =
	"Discrimination, or how well the model ranks records, is measured by the area under the ROC curve (AUC). Calibration, or whether its probabilities can be taken at face value, is assessed by comparing predicted and observed proportions and, where shown, by the intercept and slope of a logistic recalibration. The log loss and the Brier score summarize the overall error. Where shown, sensitivity, specificity, predictive values and a decision curve describe the consequences of acting at a threshold.";

const MEASURES = {
	binary: CLASS_MEASURES,
	multiclass: `${CLASS_MEASURES} Each class is compared with all others, and the overall AUC is the mean over the classes.`,
	regression:
		"R squared is the share of the outcome's variance that the model explains, and the mean absolute error is the typical error in the outcome's unit. Calibration, or whether the predictions are right on average, is assessed by comparing predicted and observed means and, where shown, by the slope of the observed on the predicted values.",
	survival:
		"Discrimination, or how well the model ranks records, is measured by Harrell's concordance. Calibration compares the predicted risk at a horizon with the observed one. Where shown, the AUC, the Brier score and the calibration intercept and slope at a horizon weight each record by the inverse of its probability of being uncensored.",
	unknown: undefined,
} as const;

const THRESHOLDS =
	"Althing does not choose or optimize a decision threshold. The thresholds under Results are those that were requested for each evaluation, or the defaults if none were requested.";

const OTHER_COLUMNS =
	"The model used no other columns. Columns that were excluded beforehand, by choice or because they were empty or looked like identifiers, are not listed.";

const CLASS_INTERVALS =
	"DeLong's method on the logit scale for the AUC, Wilson's method for proportions, and Wald's method with sandwich standard errors for the other measures";

const PERSON_WEIGHTS =
	"A person can have several rows. Where a result says that each person counts once, each of a person's k rows has the weight 1/k, and the intervals allow for the correlation of those rows. Such metrics differ from metrics that weight all rows equally.";

/** @param isBrief for a card, which leaves the settings to the job file */
export function writeMethods(description: ModelDescription, isBrief: boolean): Part[] {
	const { card, computation = [] } = description;
	const { data, reporting } = card;
	const { evaluations = [], partition, method = [], settings, preparation = [], size } = reporting ?? {};
	const sources = summarizeSources(data.sources ?? [], isBrief ? undefined : Infinity).map(
		({ origin, fields }) => `${origin}: ${fields}`,
	);
	// The predictors of these models are listed without the schema's bounds.
	const showsBounds = card.modelKind !== "trainer" && card.modelKind !== SPLINE_KIND;
	const topics: Record<keyof typeof HEADINGS, Part[]> = {
		sources: [
			...joinSentences(data.description, ...(data.coverage ?? [])),
			...joinSentences(data.licence !== undefined && `License: ${data.licence}.`),
		],
		participants: data.derivation?.length
			? [{ kind: "list", items: data.derivation }]
			: ["The job applied no eligibility criteria of its own to the registered records."],
		outcome: [`Label: ${data.label}.`],
		predictors: [
			{ kind: "list", items: data.features },
			...joinSentences(showsBounds && explainNoisyBounds(data.sources)),
			...joinSentences(!isBrief && card.modelKind !== "trainer" && OTHER_COLUMNS),
		],
		preparation: [
			...joinSentences(...preparation),
			...(sources.length === 0
				? []
				: ["Where the information in the schema came from:", { kind: "list" as const, items: sources }]),
		],
		size: joinSentences(size),
		development: [
			...joinSentences(...method, ...computation),
			...joinSentences(partition),
			...joinSentences(!isBrief && settings),
		],
		fairness: joinSentences(...describeFairness(description)),
		output: joinSentences(describeOutput(description)),
		evaluation: joinSentences(...describeEvaluation(description, evaluations)),
	};
	return (Object.keys(HEADINGS) as (keyof typeof HEADINGS)[]).flatMap((topic) =>
		topics[topic].length === 0 ? [] : [createHeading(HEADINGS[topic]), ...topics[topic]],
	);
}

function describeFairness(description: ModelDescription): (string | false)[] {
	const { modelKind, reporting } = description.card;
	if (modelKind === "trainer")
		return ["The node does not know whether the trainers' code reweights classes or groups."];
	const hasSubgroups = reporting?.evaluations.some(({ hasSubgroups }) => hasSubgroups) ?? false;
	return [
		isClassifier(description) && "Althing did not resample or reweight records to balance the classes.",
		"The fit had no constraint or penalty for fairness.",
		hasSubgroups && "Performance was compared between the subgroups that are shown under Results.",
	];
}

function describeOutput(description: ModelDescription): string | undefined {
	const { output, outcome } = description.card.reporting ?? {};
	if (description.card.modelKind === "trainer") return undefined;
	const threshold = isClassifier(description) ? ` ${THRESHOLDS}` : "";
	if (output !== undefined) return output + threshold;
	if (isClassifier(description))
		return `The model outputs probabilities. Where a prediction also names a class, it is the most probable one, and accuracy refers to that class.${threshold}`;
	if (findTask(description) === "survival")
		return "The model outputs the risk that the event occurs by each horizon. It assigns no risk groups.";
	return `The model outputs the expected value of ${outcome ?? "the label"}.`;
}

/** The metrics of a training's last round have their own notes on intervals. */
function describeIntervals(
	description: ModelDescription,
	evaluations: readonly CardEvaluation[],
): (string | false)[] {
	const hasOwnMethod = evaluations.some(
		({ hasNoise, headline }) => hasNoise === undefined && headline !== undefined,
	);
	const method = isClassifier(description)
		? CLASS_INTERVALS
		: "sandwich (infinitesimal jackknife) standard errors";
	return [
		evaluations.some(({ hasNoise }) => hasNoise === false) &&
			`In ${hasOwnMethod ? "validations" : "evaluations"} without noise, the 95% confidence intervals use ${method}.`,
		evaluations.some(({ hasNoise }) => hasNoise) &&
			"In validations with noise, the 95% intervals cover the sampling error and the noise of differential privacy.",
		evaluations.some(({ verdict }) => verdict !== undefined) &&
			"Models were compared on the same records. The paired differences have t intervals, with DeLong's variance for the AUC, the infinitesimal jackknife variance for the concordance, and the jackknife variance for the other measures.",
	];
}

function describeEvaluation(
	description: ModelDescription,
	evaluations: readonly CardEvaluation[],
): (string | false | undefined)[] {
	if (evaluations.length === 0) return [];
	const bySite = evaluations.filter(({ hasSites }) => hasSites).map(({ title }) => `"${title}"`);
	return [
		MEASURES[findTask(description)],
		description.card.modelKind !== "trainer" &&
			"Althing computed the predictions from the fitted parameters, with the same preprocessing as in training. The model was not updated in any evaluation.",
		...describeIntervals(description, evaluations),
		description.card.reporting?.hasPersons && PERSON_WEIGHTS,
		bySite.length > 0 &&
			`Under ${listText(bySite)}, performance was also estimated at each center, and the differences were summarized by a random-effects meta-analysis (REML; AUC and concordance on the logit scale).`,
	];
}
