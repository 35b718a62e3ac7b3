/** The sums from which a fit's mean predictions and their delta-method variances follow. README.md has the method. */
import { dot } from "#src/statistics/matrices.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import { afterScans, cachedView } from "../contract/composition.ts";
import type { Standardized } from "../contract/contrasts.ts";
import type { Finding } from "../contract/finding.ts";
import { type Scans, scanTable, sumOverBlocks } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Bounds, Design, Frame } from "../formula/types.ts";
import { momentsOf, type Sample } from "../regression/moments.ts";
import { preciseSum } from "../regression/preciseSum.ts";
import type { Pool } from "../regression/valueGuards.ts";
import { standardizationFindings } from "./findings.ts";
import { countLeverageWords, findSafeWeights, LEVERAGE_SUMS, type SafeWeights } from "./leverageGuard.ts";
import { applyScenario, type Scenario } from "./scenarios.ts";

const MAX_MOMENT_SUMS = 8;
export const MAX_AVERAGE_SUMS = MAX_MOMENT_SUMS + LEVERAGE_SUMS + 1;
/** The span of a gradient, as a multiple of the total slope times the term's root mean square. */
const SPAN = 256;
/** The largest {@link SafeWeights.error} that gives intervals. It about bounds the relative error of a standard error. */
const MAX_SLOPE_ERROR = 0.02;

/** A fit, with the rows that it was fitted to. */
export interface Averaged extends Pool {
	/** Without its empty levels. */
	readonly design: Design;
	readonly units: number;
	readonly beta: Float64Array;
	readonly covariance: Float64Array;
	readonly scenarios: readonly Scenario[];
}

export type AveragedResult = Omit<Standardized, "scenarios"> & { readonly warnings: readonly Finding[] };

/** How one participant turns linear predictors into predictions. */
export interface Predictor {
	/** Returns the fitted rows, with the strata that `predict` takes. */
	frameOf(table: StudyTable): Frame;
	readonly strata: number;
	/** Returns a prediction, and its derivative by the linear predictor. */
	predict(eta: number, stratum: number, time: number): readonly [value: number, slope: number];
}

/** Everything is computed for each estimate, which is a pair of a time and a scenario. The scenario changes fastest. */
export interface Method<Own extends Predictor> {
	/** The number of times, or 1. */
	readonly times: number;
	/** Those of the predictions and the slopes, as far as they are known. */
	readonly bounds: Bounds;
	prepare(isStreamed: boolean): Scans<Own>;
	/** Returns the spans of the values that `finish` appends, given each estimate's total slope. */
	spanFurther(slopes: readonly number[]): number[];
	/**
	 * Returns a participant's gradients, and then any further values.
	 * @param gradients shape [estimates, terms]: the sums of weight × slope × term
	 * @param slopes shape [estimates, strata]: the sums of weight × slope
	 */
	finish(own: Own, gradients: Float64Array, slopes: Float64Array): ArrayLike<number>;
}

export interface Averages {
	/** By estimate: the weighted mean of the predictions, and its derivatives by the coefficients. */
	readonly means: readonly number[];
	readonly gradients: readonly Float64Array[];
	/** The totals of the values that `finish` appended. */
	readonly further: Float64Array;
	/** There is one if the exact gradients would single out a unit. They are then approximate, or NaN. */
	readonly warnings: readonly Finding[];
}

/** Prepares a predictor that needs no scan of the records. */
// biome-ignore lint/correctness/useYield: a computation without scans is still a generator of them.
export function* provide<Own>(own: Own): Scans<Own> {
	return own;
}

/** Returns the words of the longest sum, with at most `further` values from `finish` for each estimate. */
export function countAverageWords(terms: number, estimates: number, further: number): number {
	const words = 2 * Math.max(2 * (terms + 1 + 2 * estimates), estimates * (terms + further));
	return Math.max(words, countLeverageWords(estimates));
}

/** @throws StudyRefusal `study.not_standardized` */
export function* average<Own extends Predictor>(
	fit: Averaged,
	method: Method<Own>,
): Steps<ExactSum, Averages> {
	const { design, scenarios, records, units, organizations } = fit;
	const p = design.terms.length;
	const streamed = new WeakMap<StudyTable, Own>();
	const inMemory = cachedView((table) => scanTable(method.prepare(false), table));
	const readPredictor = (table: StudyTable) => streamed.get(table) ?? inMemory(table);

	function* prepareBlocks(): Scans<(block: StudyTable) => void> {
		const own = yield* method.prepare(true);
		return (block) => streamed.set(block, own);
	}

	const weighted = createWeighting(fit, readPredictor);
	const measuring = momentsOf(listSamples(fit, method, weighted), organizations, MAX_MOMENT_SUMS);
	const moments = yield* afterScans(measuring, prepareBlocks);
	const count = method.times * scenarios.length;
	const [values, slopes] = [moments.slice(0, count), moments.slice(count, 2 * count)];
	for (const [at, { mean, spread, isFinal }] of slopes.entries()) {
		const scenario = scenarios[at % scenarios.length]!.group;
		if (!isFinal || !(mean > 0))
			throw standardizationFindings.refuse("study.not_standardized/no_prediction", { scenario });
		// Kish's effective number of units, with the slopes as their weights.
		if (units * mean * mean * (1 + 1e-9) < fit.smallestCell * (mean * mean + spread * spread))
			throw standardizationFindings.refuse("study.not_standardized/concentrated", {
				scenario,
				smallestCell: fit.smallestCell,
			});
	}

	const weightings = slopes.map(({ mean, spread }, at) => ({
		norm: Math.sqrt(units * (mean * mean + spread * spread)),
		values: (table: StudyTable) => weighted(table, at, 1),
	}));
	const safe = yield* afterScans(findSafeWeights(fit, weightings), prepareBlocks);
	const isWithheld = safe === undefined || !(safe.error <= MAX_SLOPE_ERROR);
	const sumOwn = (own: Own, table: StudyTable) => sumSlopes(fit, method.times, own, table, safe);

	const totalSlopes = slopes.map(({ mean }) => units * mean);
	const sizes = moments
		.slice(2 * count, -1)
		.map(({ mean, spread }) => Math.sqrt(mean * mean + spread * spread));
	const span = Float64Array.from([
		...totalSlopes.flatMap((slope) => sizes.map((size) => SPAN * slope * size)),
		...method.spanFurther(totalSlopes),
	]);
	const finish = (own: Own, sums: Float64Array) => {
		const all = Float64Array.from(method.finish(own, sums.subarray(0, count * p), sums.subarray(count * p)));
		return isWithheld ? all.fill(0, 0, count * p) : all;
	};
	const local = (table: StudyTable) => finish(inMemory(table), sumOwn(inMemory(table), table));
	function* scans(): Scans<Float64Array> {
		const own = yield* method.prepare(true);
		const length = count * (p + own.strata);
		return finish(own, yield* sumOverBlocks(length, (block) => sumOwn(own, block)));
	}
	const sum = { name: "gradients of mean predictions", length: span.length, span, local, scans };
	const { total } = yield* preciseSum(sum, organizations);

	const meanWeight = moments.at(-1)!.mean;
	return {
		means: values.map(({ mean }) => mean / meanWeight),
		gradients: values.map((_, at) =>
			total
				.slice(at * p, (at + 1) * p)
				.map((one) => (isWithheld ? Number.NaN : one / (records * meanWeight))),
		),
		further: total.slice(count * p),
		warnings: isWithheld
			? [standardizationFindings.create("study.no_standardized_intervals")]
			: warnOfError(safe),
	};
}

function warnOfError({ error }: SafeWeights): Finding[] {
	if (error === 0) return [];
	return [standardizationFindings.create("study.approximate_intervals", { percent: Math.ceil(100 * error) })];
}

/** Returns each fitted row's weight times its prediction (part 0) or its slope (part 1). */
type Weighting = (table: StudyTable, estimate: number, part: 0 | 1) => Float64Array;

function createWeighting(fit: Averaged, readPredictor: (table: StudyTable) => Predictor): Weighting {
	const { scenarios } = fit;
	const readEtas = cachedView((table) => scenarios.map((one) => readScenarioRows(fit, one, table).etas));
	return (table, estimate, part) => {
		const own = readPredictor(table);
		const { weight, stratum } = own.frameOf(table);
		const time = Math.floor(estimate / scenarios.length);
		return readEtas(table)[estimate % scenarios.length]!.map((eta, row) =>
			Number.isNaN(eta) ? 0 : weight[row]! * own.predict(eta, stratum[row]!, time)[part],
		);
	};
}

/** Lists each estimate's weighted predictions, then each one's slopes by unit, then the terms, and last the weights. */
function listSamples<Own extends Predictor>(
	fit: Averaged,
	{ times, bounds }: Method<Own>,
	weighted: Weighting,
): Sample[] {
	const { design, scenarios, records, frameOf } = fit;
	const estimates = Array.from({ length: times * scenarios.length }, (_, at) => at);
	const ofRows = (own: Bounds, values: Sample["values"]): Sample => ({ count: records, bounds: own, values });
	return [
		...estimates.map((at) => ofRows(bounds, (table) => weighted(table, at, 0))),
		...estimates.map((at) => ({
			count: fit.units,
			bounds,
			values: (table: StudyTable) => sumByUnit(weighted(table, at, 1), frameOf(table)),
		})),
		...design.terms.map((term, j) =>
			ofRows(term.bounds, (table) => {
				const { x, y } = frameOf(table);
				return y.map((_, row) => x[row * design.terms.length + j]!);
			}),
		),
		ofRows(design.weights?.bounds ?? [0, 2], (table) => frameOf(table).weight),
	];
}

function sumByUnit(values: Float64Array, { unitStarts }: Frame): Float64Array {
	const sums = new Float64Array(unitStarts.length - 1);
	for (let unit = 0; unit < sums.length; unit++)
		for (let row = unitStarts[unit]!; row < unitStarts[unit + 1]!; row++) sums[unit]! += values[row]!;
	return sums;
}

/**
 * Returns the terms and the linear predictor of each fitted row under a scenario. What a scenario sets is the same in all
 * rows, so either all have a linear predictor or none does, and then it is NaN.
 */
function readScenarioRows({ design, beta, frameOf }: Averaged, scenario: Scenario, table: StudyTable) {
	const changed = design.frame(applyScenario(table, scenario));
	const { sourceRows } = frameOf(table);
	const p = beta.length;
	const [x, etas] = [
		new Float64Array(sourceRows.length * p),
		new Float64Array(sourceRows.length).fill(Number.NaN),
	];
	// A row that lacks only a column that is set is complete now, but was not fitted.
	for (let row = 0, at = 0; row < sourceRows.length; row++) {
		while (changed.sourceRows[at]! < sourceRows[row]!) at++;
		if (changed.sourceRows[at] !== sourceRows[row]) continue;
		const terms = changed.x.subarray(at * p, (at + 1) * p);
		x.set(terms, row * p);
		etas[row] = dot(terms, beta) + changed.offset[at]!;
	}
	return { x, etas };
}

/** Returns the arguments `gradients` and `slopes` of {@link Method.finish}, one after the other. */
function sumSlopes(
	fit: Averaged,
	times: number,
	own: Predictor,
	table: StudyTable,
	safe: SafeWeights | undefined,
): Float64Array {
	const { weight, stratum } = own.frameOf(table);
	const [p, scenarios] = [fit.beta.length, fit.scenarios.length];
	const exact: Float64Array[] = [];
	// Each scenario's terms are read twice, because those of all scenarios together could fill the memory.
	for (const [index, scenario] of fit.scenarios.entries()) {
		const { etas } = readScenarioRows(fit, scenario, table);
		for (let time = 0; time < times; time++)
			exact[time * scenarios + index] = etas.map(
				(eta, row) => weight[row]! * own.predict(eta, stratum[row]!, time)[1],
			);
	}
	const slopes = safe?.replace(exact) ?? exact;

	const count = times * scenarios;
	const sums = new Float64Array(count * (p + own.strata));
	for (const [index, scenario] of fit.scenarios.entries()) {
		const { x } = readScenarioRows(fit, scenario, table);
		for (let estimate = index; estimate < count; estimate += scenarios)
			for (const [row, slope] of slopes[estimate]!.entries()) {
				for (let j = 0; j < p; j++) sums[estimate * p + j]! += slope * x[row * p + j]!;
				sums[count * p + estimate * own.strata + stratum[row]!]! += slope;
			}
	}
	return sums;
}
