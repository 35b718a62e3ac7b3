/** Generated rows, and their pooled evaluation at three organizations with the rounding of the 64-bit ring. */
import { selectRows, weighUnitsEqually } from "#src/learning/performance/localRows.ts";
import { boundPooledSums, measurePooled } from "#src/learning/performance/pooled/index.ts";
import type { PooledPerformance } from "#src/learning/performance/pooled/result.ts";
import type { PooledQuestion, PooledSettings } from "#src/learning/performance/pooled/settings.ts";
import type { GroupedRows, PooledSum } from "#src/learning/performance/pooled/sums.ts";
import { createDraws } from "../../survival/cohorts.ts";

const SITES = 3;
const STEPS = 2 ** 50;

export const BINARY = { task: "classification", outputs: 1 } as const;

export function filterRows(rows: GroupedRows, keep: (row: number) => boolean): GroupedRows {
	const kept = Uint32Array.from(rows.outcomes.keys()).filter(keep);
	return {
		...selectRows(rows, kept),
		groups: rows.groups && Int32Array.from(kept, (row) => rows.groups![row]!),
	};
}

/**
 * @param falsify may change a total. Without it, a value beyond its span is an error.
 * @throws if a sum exceeds the stated bounds
 */
export function runPooled(
	rows: GroupedRows,
	settings: PooledSettings,
	falsify?: (totals: Float64Array, sum: PooledSum, index: number) => void,
) {
	const sites = Array.from({ length: SITES }, (_, site) =>
		filterRows(rows, (row) => (rows.units?.[row] ?? row) % SITES === site),
	);
	const { maxSums, maxLength } = boundPooledSums(settings);
	const steps = measurePooled(settings);
	let step = steps.next();
	for (let index = 0; !step.done; index++) {
		const { name, length, spans, local } = step.value;
		if (index >= maxSums || length > maxLength)
			throw new Error(`${name} has ${length} values, as sum ${index}`);
		const totals = new Float64Array(length);
		for (const site of sites) {
			const values = local(site);
			for (let at = 0; at < length; at++) {
				if (!falsify && !(Math.abs(values[at]!) <= spans[at]!))
					throw new Error(`${name} exceeds its span at ${at}`);
				totals[at]! += (Math.round((values[at]! / spans[at]!) * STEPS) / STEPS) * spans[at]! || 0;
			}
		}
		falsify?.(totals, step.value, index);
		step = steps.next(totals);
	}
	return step.value;
}

export function pool(rows: GroupedRows, question: PooledQuestion, groups?: number): PooledPerformance {
	const result = runPooled(rows, { question, smallestCell: 10, groups });
	if ("refused" in result) throw new Error(result.refused);
	return result;
}

export function drawNormals(count: number, seed: number): Float64Array {
	const { normal } = createDraws(seed);
	return Float64Array.from({ length: count }, normal);
}

export function drawUniforms(count: number, seed: number): Float64Array {
	const { uniform } = createDraws(seed);
	return Float64Array.from({ length: count }, uniform);
}

const logistic = (logit: number) => 1 / (1 + Math.exp(-logit));

/** A model that is somewhat overfitted. The intercept -1 gives 30% of cases, and -5.2 gives 1%. */
export function drawBinary(
	count: number,
	seed: number,
	intercept = -1,
	shape = (x: number) => x,
): GroupedRows {
	const [xs, chances] = [drawNormals(count, seed).map(shape), drawUniforms(count, seed + 1000)];
	return {
		predictions: [xs.map((x) => logistic(intercept - 0.2 + 1.4 * x))],
		outcomes: xs.map((x, row) => Number(chances[row]! < logistic(intercept + 1.2 * x))),
	};
}

export function drawClasses(count: number, seed: number, intercepts = [0, 0.3, -0.4]): GroupedRows {
	const odds = intercepts.map((intercept, at) =>
		drawNormals(count, seed + 100 * at).map((x) => Math.exp(x + intercept)),
	);
	const predictions = odds.map((own) =>
		own.map((value, row) => value / odds.reduce((sum, one) => sum + one[row]!, 0)),
	);
	const outcomes = drawUniforms(count, seed + 1000).map((chance, row) => {
		let left = chance;
		return predictions.findIndex((own, at) => {
			left -= own[row]!;
			return left < 0 || at === predictions.length - 1;
		});
	});
	return { predictions, outcomes };
}

export function drawRegression(count: number, seed: number, shift = 0, unit = 1): GroupedRows {
	const [xs, errors] = [drawNormals(count, seed), drawNormals(count, seed + 1000)];
	return {
		predictions: [xs.map((x) => shift + unit * (0.1 + 1.1 * x))],
		outcomes: xs.map((x, row) => shift + unit * (x + 0.7 * errors[row]!)),
	};
}

export interface Cohort {
	readonly horizons: readonly number[];
	readonly hazard?: number;
	/** The mean time to censoring. */
	readonly followUp?: number;
	/** Times are rounded up to multiples of this. */
	readonly step?: number;
	shape?(x: number): number;
}

export function drawSurvival(
	count: number,
	seed: number,
	{ horizons, hazard = 0.2, followUp = 6, step, shape = (x) => x }: Cohort,
): GroupedRows {
	const scores = drawNormals(count, seed).map(shape);
	const round = (time: number) => (step ? step * Math.ceil(time / step) : time);
	const ends = drawUniforms(count, seed + 1000).map((u, row) =>
		round(-Math.log(1 - u) / (hazard * Math.exp(scores[row]!))),
	);
	const losses = drawUniforms(count, seed + 2000).map((u) => round(2 * followUp * (1 - u)));
	return {
		predictions: horizons.map((time) =>
			scores.map((score) => 1 - Math.exp(-hazard * time * Math.exp(1.1 * score))),
		),
		outcomes: ends.map((end, row) => Number(end <= losses[row]!)),
		times: ends.map((end, row) => Math.min(end, losses[row]!)),
		scores,
	};
}

/** Gives each person `size` consecutive rows. */
export function groupIntoPersons(rows: GroupedRows, size: number): GroupedRows {
	const units = rows.outcomes.map((_, row) => Math.floor(row / size));
	return { ...rows, units, weights: weighUnitsEqually(units) };
}
