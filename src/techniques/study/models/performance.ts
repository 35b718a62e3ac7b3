/** Measures a fit's model on all of one organization's records. The figures are exact, and must stay there. */
import { AlthingError } from "../../../../crypto/error.ts";
import type { RecordSource } from "../../../data/columns.ts";
import { type Estimated, withinUnit } from "../../../learning/measures/shares.ts";
import { Tally } from "../../../learning/measures/tally.ts";
import { type Measures, testMetricsOf } from "../../../learning/measures/testMetrics.ts";
import { refineMeasures } from "../../../learning/measures/wholeTestSet.ts";
import { studentQuantile } from "../../../statistics/distributions.ts";
import { dot } from "../../../statistics/matrices.ts";
import { sumOf } from "../../../statistics/sumOf.ts";
import type { Frame } from "../formula/types.ts";
import { kindOf, studyOf } from "../job/analyses.ts";
import { blocksOf, type Reading } from "../passes/blocks.ts";
import { concordantPairs } from "../survival/concordance.ts";
import { ownRiskSets } from "../survival/riskSets.ts";
import { censored } from "../survival/timeGrid.ts";
import { buildFitModel, type FitModel, type StudyFit } from "./fitModel.ts";
import { applyInverseLink } from "./outputs.ts";

/** The scores are kept in memory, to be sorted. */
const MAX_ROWS = 2_000_000;
const SCORE_BINS = 2048;
const JACKKNIFE_GROUPS = 20;

export interface FitPerformance {
	/** The complete records, or their persons if the schema names one. */
	readonly records: number;
	readonly measures: Measures<Estimated> & { readonly concordance?: Estimated | undefined };
}

/** Complete rows whose only term is their score. Each has the weight 1. */
type Scored = Frame;

/**
 * @param source the records under the schema of the fit's job, with its cluster columns
 * @throws AlthingError `data.*`, `evaluation.no_records`, `evaluation.too_large`, `model.not_finite`
 */
export async function measureFit(
	fit: StudyFit,
	source: RecordSource,
	reading: Reading,
): Promise<FitPerformance> {
	const model = buildFitModel(fit);
	const scored = await scoreRecords(fit, model, source, reading);
	const records = scored.unitStarts.length - 1;
	if (records === 0)
		throw new AlthingError(
			"evaluation.no_records",
			"The dataset has no complete record in the model's cohort. Evaluate on another dataset.",
		);

	const { outcome } = model;
	if (outcome.link !== "hazard") return { records, measures: measureMeans(model, scored) };
	return { records, measures: { concordance: measureConcordance(censored(scored, outcome.horizon)) } };
}

async function scoreRecords(
	fit: StudyFit,
	model: FitModel,
	source: RecordSource,
	reading: Reading,
): Promise<Scored> {
	const { design, setting } = model;
	const spec = fit.job.analyses[fit.index]!;
	const { view } = kindOf(spec).cohort(spec, setting).selection;
	const organization = Math.max(0, setting.organizations.indexOf(fit.organization));
	const beta = Float64Array.from(model.coefficients);

	const [scores, y, stratum]: [number[], number[], number[]] = [[], [], []];
	const [time, start]: [number[], number[]] = [[], []];
	const unitStarts = [0];
	for await (const block of blocksOf(source, studyOf(fit.job), organization, reading)) {
		const frame = design.frame(view(block));
		if (scores.length + frame.rows > MAX_ROWS)
			throw new AlthingError(
				"evaluation.too_large",
				`A fit can be evaluated on at most ${MAX_ROWS.toLocaleString("en")} records. Select fewer with \`where\`.`,
			);

		for (const end of frame.unitStarts.subarray(1)) unitStarts.push(scores.length + end);
		for (let row = 0; row < frame.rows; row++) {
			scores.push(
				dot(frame.x.subarray(row * beta.length, (row + 1) * beta.length), beta) + frame.offset[row]!,
			);
			y.push(frame.y[row]!);
			time.push(frame.time[row]!);
			start.push(frame.start?.[row] ?? 0);
			stratum.push(frame.stratum[row]!);
		}
	}

	const rows = scores.length;
	return {
		rows,
		dropped: 0,
		x: Float64Array.from(scores),
		y: Float64Array.from(y),
		time: Float64Array.from(time),
		...(design.start && { start: Float64Array.from(start) }),
		offset: new Float64Array(rows),
		weight: new Float64Array(rows).fill(1),
		stratum: Uint32Array.from(stratum),
		levels: [],
		sourceRows: Uint32Array.from(scores.keys()),
		unitStarts: Uint32Array.from(unitStarts),
		tableUnitStarts: Uint32Array.from(unitStarts),
	};
}

function measureMeans(model: FitModel, { x, y, rows, unitStarts }: Scored): Measures<Estimated> {
	const outputs = x.map((score) => applyInverseLink(model, score));
	if (!outputs.every(Number.isFinite))
		throw new AlthingError(
			"model.not_finite",
			"The model's prediction overflows for some records. Leave out those with extreme values, with `where`.",
		);

	// A tally caps each error at the width of its bounds, so they must hold every outcome and prediction.
	let [low, high] = [y[0]!, y[0]! + Number.EPSILON * (1 + Math.abs(y[0]!))];
	for (const values of [y, outputs])
		for (const value of values) [low, high] = [Math.min(low, value), Math.max(high, value)];
	const isBinary = model.outcome.link === "logit" && y.every((value) => value === 0 || value === 1);
	const classes = isBinary ? 2 : 0;
	const tally = new Tally({
		classes,
		bounds: isBinary ? [0, 1] : [low, high],
		scoreBins: SCORE_BINS,
		groups: 0,
		sites: 0,
		hasReference: false,
	});

	const predictions = { classes, outputs, labels: y };
	const hasRepeatedPersons = unitStarts.length <= rows;
	tally.add({ predictions, personStarts: hasRepeatedPersons ? unitStarts : undefined });
	const { measures } = testMetricsOf(tally, 0, { groups: [], sites: [] });
	return hasRepeatedPersons ? measures : refineMeasures(measures, predictions, tally.width);
}

/** Returns Harrell's C over the pairs within a stratum, with the interval of a jackknife over groups of units. */
function measureConcordance(scored: Scored): Estimated | undefined {
	const sets = ownRiskSets(scored, 1);
	const groups = Math.min(JACKKNIFE_GROUPS, sets.units);
	const measureWithout = (group: number) => {
		const weight = sets.weight.map((own, row) => (sets.unit[row]! % groups === group ? 0 : own));
		const [concordant, comparable] = concordantPairs({ ...sets, weight }, sets.x);
		return concordant / comparable;
	};

	const value = measureWithout(-1);
	const partial = Array.from({ length: groups }, (_, group) => measureWithout(group));
	const mean = sumOf(partial) / groups;
	const variance = ((groups - 1) / groups) * sumOf(partial.map((one) => (one - mean) ** 2));
	if (!Number.isFinite(variance)) return undefined;
	const reach = studentQuantile(0.975, groups - 1) * Math.sqrt(variance);
	return withinUnit(value, value - reach, value + reach);
}
