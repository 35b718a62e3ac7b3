/** Presents the metrics of a model, overall and by group, each with its 95 % interval. */

import { warningsIn } from "../../jobs/results/answerWarnings.ts";
import { answerDetails } from "../../jobs/results/listing.ts";
import { tabulatePerformance } from "../../jobs/results/performance/tables.ts";
import { personUnitText } from "../../jobs/results/personText.ts";
import type { JobOutcome, Presentation, ResultTable, ResultView } from "../../jobs/results/presentation.ts";
import { isRareOutcome } from "../../learning/performance/rareOutcome.ts";
import { type Interval, roundedInterval, roundedValue } from "../../statistics/presentation/digits.ts";
import { roundRow, type SideBySide, sideBySideTable, TESTED_FIT_NOTE } from "./comparisonTable.ts";
import type { NoisedMetrics } from "./evaluationRound.ts";

const LABELS = {
	auc: "AUC",
	calibrationError: "calibration error",
	logLoss: "log loss",
	f1: "F1",
	accuracy: "accuracy",
	meanAbsoluteError: "mean absolute error",
	rootMeanSquaredError: "root mean squared error",
	r2: "R squared",
	concordance: "concordance",
	positiveRate: "positive rate",
	truePositiveRate: "true-positive rate",
	falsePositiveRate: "false-positive rate",
	outputDistance: "distance to the other model",
	disagreement: "disagreement with it",
	accuracyLost: "accuracy lost against it",
} as const;

const SHARED_PERSONS =
	"The intervals treat a person who has records at several participants as several persons, so they can understate the sampling error.";

const BASIC_COMPARISONS =
	"The comparisons do not include AUC or R², because the job asked for basic ones. If a class is rare, equal accuracies are not informative.";

type Name = keyof typeof LABELS;
type Metric = { readonly value: number; readonly interval: readonly number[] };
type Metrics = { readonly [One in Name]?: Metric | undefined };

interface Comparison {
	readonly each: readonly { readonly name: string; readonly records: number; readonly measures: Metrics }[];
	readonly gaps: Metrics;
}

type Counted = "records" | "persons";

interface Evaluation {
	readonly measures: Metrics;
	readonly distance?: Metrics | undefined;
	readonly groups?: Comparison | undefined;
	readonly comparison?: SideBySide | undefined;
	readonly testedFit?: true | undefined;
}

interface EvaluationKeys extends Pick<Evaluation, "testedFit"> {
	readonly comparisons?: string | undefined;
}

export function presentEvaluation(
	{
		model,
		evaluation,
	}: {
		readonly model: { readonly job: string };
		readonly evaluation: EvaluationKeys;
	},
	outcome: JobOutcome,
): Presentation {
	return {
		subject: "evaluation",
		settings: [{ label: "evaluates", value: `the model of job ${model.job}` }],
		result: outcome.answer && federatedResult(outcome.answer as NoisedMetrics, outcome, evaluation),
	};
}

/** Presents the metrics of a local or a federated evaluation. */
export function evaluationResult(
	{ measures, distance, groups, comparison: two, testedFit }: Evaluation,
	counted: Counted = "records",
): ResultView {
	const all = { ...measures, ...distance };
	const rows = namesIn(all).map((name) => {
		const { value, interval } = rounded(all[name]!);
		// An error that the noise has pushed to 0 would read as a perfect model.
		const isHidden = /^(meanAbsolute|rootMeanSquared)Error$/.test(name) && value === 0 && interval[1] > 0;
		return [LABELS[name], isHidden ? null : value, { interval }];
	});
	const title = counted === "persons" ? { title: "Metrics in which each person counts once" } : {};
	return {
		tables: [
			...(rows.length === 0 ? [] : [{ ...title, columns: ["measure", "value", "95 % interval"], rows }]),
			...(groups === undefined ? [] : [comparison("group", groups, counted)]),
			...(two === undefined ? [] : sideBySideTable(two, [], roundRow)),
		],
		summary: [
			...(rows.length === 0 ? [`There are too few ${counted} to report any metric.`] : []),
			...(mayBeRare(measures) ? [HIGH_ACCURACY] : []),
			...(groups !== undefined && counted === "persons"
				? [
						"A person with rows in several groups is weighted in each group by the proportion of their rows in that group.",
					]
				: []),
			...(two === undefined ? [] : [two.summary, ...(two.notes ?? [])]),
			...(testedFit ? [TESTED_FIT_NOTE] : []),
		],
	};
}

const HIGH_ACCURACY =
	"If the outcome is rare, a high accuracy says little. Judge the model by its discrimination and calibration.";

/** These metrics lack the outcome's share, but a rare outcome gives almost any model a high accuracy. */
function mayBeRare({ accuracy }: Metrics): boolean {
	return accuracy !== undefined && accuracy.value > 0.5 && isRareOutcome(accuracy.value);
}

const CLAMPED_LABELS =
	"Labels and predictions are clamped to the schema's bounds in this evaluation, so these metrics can differ from those that the training job reported.";

const FIXED_THRESHOLDS =
	"The thresholds are probabilities of the second class, at the edges of this job's fixed bins. An edge is omitted if less than 1% of the records lie on one side of it, or if the noise is too large to measure it. The bins are too wide for a calibration intercept or slope.";

function federatedResult(
	answer: NoisedMetrics,
	{ contributors, nameOf }: JobOutcome,
	{ comparisons, testedFit }: EvaluationKeys,
): ResultView {
	const isFull = comparisons === "full";
	const { thresholds, decisionCurve, ...metrics } = answer;
	const { sites, records, noiseRecords, person } = metrics;
	const counted = person === undefined ? "records" : "persons";
	const { tables = [], summary = [] } = evaluationResult({ ...answer, testedFit }, counted);
	const named = sites && { ...sites, each: sites.each.map((one) => ({ ...one, name: nameOf(one.name) })) };
	return {
		warnings: warningsIn(answer),
		tables: [
			...tables,
			...(named === undefined ? [] : [comparison("organization", named, counted)]),
			...tabulatePerformance({ measures: {}, thresholds, decisionCurve }),
		],
		summary: [
			...summary,
			...(thresholds?.length ? [FIXED_THRESHOLDS] : []),
			...(testedFit && answer.measures.meanAbsoluteError ? [CLAMPED_LABELS] : []),
			...(!isFull && (answer.distance ?? answer.groups ?? sites) ? [BASIC_COMPARISONS] : []),
			`The metrics are based on about ${records} held-out ${counted} from ${contributors} organizations, with noise equivalent to ${Number(noiseRecords.toPrecision(2))} ${counted} in each sum.`,
			`Metrics are omitted if they are based on too few ${counted} for this amount of noise.`,
			...(person === undefined
				? []
				: [
						`Each person counts once, using the mean over their rows, or over ${person.rowsPerPerson} randomly drawn rows if they have more.`,
						personUnitText(person),
						...(person.sitesPerPerson > 1 ? [SHARED_PERSONS] : []),
					]),
		],
		details: answerDetails(metrics),
	};
}

function comparison(heading: string, { each, gaps }: Comparison, counted: Counted): ResultTable {
	const names = namesIn(...each.map(({ measures }) => measures));
	const cells = (metrics: Metrics) => names.map((name) => (metrics[name] ? rounded(metrics[name]) : null));
	return {
		columns: [heading, counted, ...names.map((name) => LABELS[name])],
		rows: [
			...each.map(({ name, records, measures }) => [name, records, ...cells(measures)]),
			["largest gap", null, ...cells(gaps)],
		],
	};
}

function namesIn(...all: readonly Metrics[]): Name[] {
	return (Object.keys(LABELS) as Name[]).filter((name) => all.some((one) => one[name] !== undefined));
}

function rounded({ value, interval: [low, high] }: Metric): { value: number; interval: Interval } {
	const interval = [low!, high!] as const;
	return { value: roundedValue({ value, interval }), interval: roundedInterval(interval) };
}
