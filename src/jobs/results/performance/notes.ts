/** The sentences that go above and below the tables of a model's performance. */
import { remarkOnAccuracy } from "#src/learning/performance/rareOutcome.ts";
import type { ShownMeasures, ShownPart, ShownPerformance } from "./shown.ts";
import { listSpreads, tabulatePerformance } from "./tables.ts";

export const RANKS_ONLY = "The score is not a probability, so it has no calibration and no decision curve.";

/** Says how to read the tables, and why a subgroup or a site has no figures. */
export function explainPerformance(shown: ShownPerformance): string[] {
	const { measures, horizons = [], classes = [], groups = [], sites = [], isNoised } = shown;
	const withheld = [...explainWithheld(groups), ...explainWithheld(sites), ...(shown.notes ?? [])];
	if (tabulatePerformance(shown).length === 0)
		return ["There are too few records for any metric.", ...withheld];

	const hasCalibration = [measures, ...[...horizons, ...classes].map((one) => one.measures)].some(
		({ calibrationIntercept, calibrationSlope }) => calibrationIntercept ?? calibrationSlope,
	);
	return [
		hasCalibration &&
			"A calibrated model has an intercept of 0 and a slope of 1. A positive intercept means that its predictions are too low.",
		explainAccuracy(measures),
		isNoised &&
			(shown.thresholds ?? []).length > 0 &&
			"Unless the job requested its own thresholds, the table lists only the round thresholds at which a bin of predictions begins. Other thresholds are omitted, because more bins would add more noise.",
		...withheld,
		listSpreads(shown).length > 0 &&
			"The mean over the sites comes from a random-effects meta-analysis. Tau is the standard deviation between sites, on the logit scale for the AUC and the concordance. I squared is the share of the variation between sites that chance does not explain. The prediction interval is the range to expect at a new site; it needs three sites, and is wide unless there are many.",
		isNoised
			? "The metrics are computed from noisy sums. Their 95% intervals cover both the sampling error and the noise. A metric is omitted if the noise is too large to determine it."
			: "The intervals are 95% confidence intervals.",
	].filter((sentence) => typeof sentence === "string");
}

/** Returns the sentence on the weights that opens a result, or none if the rows name no person. */
export function describeWeights({
	weights,
	isNoised,
}: Pick<ShownPerformance, "weights" | "isNoised">): string[] {
	if (weights === undefined) return [];
	if (weights === "rows") return ["Every row counts equally, and the intervals are clustered by person."];
	const once = "Each person counts once: each of a person's k rows has the weight 1/k";
	return [
		isNoised
			? `${once}, and the intervals treat those rows as fully dependent. The counts are sums of these weights.`
			: `${once}, and the intervals are clustered by person. Counts of records and events are not weighted.`,
	];
}

interface ValidatedRows extends Pick<ShownPerformance, "weights"> {
	readonly model: string;
	readonly rows: number;
	readonly records: number;
	readonly persons?: number | undefined;
	readonly events?: number | undefined;
	readonly positiveClass?: string | undefined;
}

/** Says which rows of a file or a dataset were evaluated, and how they are weighted. */
export function describeValidatedRows({
	model,
	rows,
	records,
	persons,
	events,
	positiveClass,
	weights,
}: ValidatedRows): string {
	const evaluated = records === rows ? `all ${rows} rows` : `${records} of ${rows} rows`;
	const ofPersons = persons === undefined ? "" : ` (${persons} persons)`;
	const outcome = positiveClass === undefined ? "the event" : `the label "${positiveClass}"`;
	const ofEvents = events === undefined ? "" : `, of which ${events} have ${outcome}`;
	return [`Model ${model} on ${evaluated}${ofPersons}${ofEvents}.`, ...describeWeights({ weights })].join(
		" ",
	);
}

function explainAccuracy({ accuracy, meanObserved }: ShownMeasures): string | undefined {
	return accuracy && meanObserved && remarkOnAccuracy(meanObserved.value);
}

function explainWithheld(parts: readonly ShownPart[]): string[] {
	return parts.flatMap(({ name, withheld }) =>
		withheld === undefined ? [] : [`Metrics for ${name} are withheld: ${withheld.replace(/\.$/, "")}.`],
	);
}
