/** Draws the missing values of one number at one participant, or in one block of its records. */
import { Donors } from "./donors.ts";
import type { Draws } from "./draws.ts";
import type { Variable } from "./survey.ts";

/** With fewer donors, in all or for each gap, their own scatter would go unaccounted. */
const [MIN_DONORS, MIN_DONORS_PER_GAP] = [20, 1 / 3];
/** A value that this share of the donors have, and at least this many, is a heap, such as the 0 of nonsmokers. */
const [HEAP_SHARE, MIN_HEAP] = [0.1, 5];
/** A less skewed linear term gets normal residuals. Donors would only add their own noise. */
export const MIN_SKEWNESS = 0.5;
/** Values count as sorted if their squared steps are below this share of a random order's (von Neumann, 1941). */
const MAX_SORTED_STEPS = 0.1;
const MAX_TRIES = 1000;

/** Returns the maps between a number's values and its predictor, which has about the mean 0 and the deviation 1. */
export function standardizer({ scale, mean, spread }: Variable) {
	const center = scale.to(mean);
	const unit = scale.to(mean + spread) - center || 1;
	return {
		to: (value: number) => (scale.to(value) - center) / unit,
		from: (standard: number) => scale.from(center + unit * standard),
	};
}

export class GappyNumber {
	readonly #variable: Variable;
	readonly #values: Float64Array;
	/** The rows that have a value. Empty if the residuals are drawn from a normal distribution. */
	readonly #donorRows: Uint32Array;
	readonly #heaps: ReadonlySet<number>;
	/** The column's bounds, widened to the known values. */
	readonly #range: readonly [number, number];

	/** @param values one for each row, with NaN in the gaps */
	constructor(variable: Variable, values: Float64Array, isBlock: boolean) {
		const rows = Uint32Array.from(values.keys()).filter((row) => !Number.isNaN(values[row]));
		const areEnough = rows.length >= Math.max(MIN_DONORS, MIN_DONORS_PER_GAP * (values.length - rows.length));
		const known = values.filter((value) => !Number.isNaN(value));
		const isNormal =
			variable.scale.isLinear && !(Math.abs(skewnessOf(known.map(standardizer(variable).to))) > MIN_SKEWNESS);
		// A file that is sorted by this column has its gaps next to its most extreme values.
		const isSlice = isBlock && isSorted(known);

		this.#variable = variable;
		this.#values = values;
		this.#donorRows = areEnough && !isNormal && !isSlice ? rows : new Uint32Array(0);
		this.#heaps = variable.scale.isLinear ? new Set() : heapsIn(known);
		const [least, largest] = "bounds" in variable.column ? variable.column.bounds : [0, 1];
		this.#range = [
			known.reduce((min, value) => Math.min(min, value), least),
			known.reduce((max, value) => Math.max(max, value), largest),
		];
	}

	/**
	 * Returns a function that draws a value, given the gap's standardized prediction under the drawn coefficients.
	 * @param predict returns a row's standardized prediction under the fitted coefficients
	 * @param deviation of the standardized residuals
	 */
	sampler(predict: (row: number) => number, deviation: number, draws: Draws): (prediction: number) => number {
		const { to, from } = standardizer(this.#variable);
		if (this.#donorRows.length === 0)
			return (prediction) => {
				for (let tries = 0; tries < MAX_TRIES; tries++) {
					const value = this.#possible(from(prediction + deviation * draws.normal()), draws);
					if (value !== undefined) return value;
				}
				// The prediction is far outside the column's range.
				const { mean, isWhole } = this.#variable;
				return isWhole ? Math.round(mean) : mean;
			};

		const predictions = new Float64Array(this.#values.length);
		for (const row of this.#donorRows) predictions[row] = predict(row);
		// Each copy resamples the donors, so that Rubin's rules see how few serve a tail (Heitjan and Little, 1991).
		const resampled = this.#donorRows.map((_, __, rows) => rows[draws.index(rows.length)]!);
		const donors = new Donors(resampled, predictions);
		return (prediction) => {
			const row = donors.draw(prediction, draws);
			const donated = this.#values[row]!;
			if (this.#heaps.has(donated)) return donated;
			return this.#possible(from(prediction + to(donated) - predictions[row]!), draws) ?? donated;
		};
	}

	/**
	 * Returns the value, rounded at random if the column has integers, or undefined if the column cannot have it. A linear
	 * term takes any value, because rounding and truncation would bias its coefficient (von Hippel, 2013).
	 */
	#possible(drawn: number, draws: Draws): number | undefined {
		const { scale, isWhole, isPositive } = this.#variable;
		if (scale.isLinear) return Number.isFinite(scale.to(drawn)) ? drawn : undefined;

		const [least, largest] = this.#range;
		const value = isWhole ? Math.floor(drawn + draws.uniform()) : drawn;
		const isPossible = value >= least && value <= largest && (value > 0 || !isPositive);
		return isPossible && Number.isFinite(scale.to(value)) ? value : undefined;
	}
}

/** Returns NaN if the values are all the same. */
function skewnessOf(values: Float64Array): number {
	const meanOf = (of: (value: number) => number) =>
		values.reduce((sum, one) => sum + of(one), 0) / values.length;
	const mean = meanOf((value) => value);
	const variance = meanOf((value) => (value - mean) * (value - mean));
	return (
		meanOf((value) => (value - mean) * (value - mean) * (value - mean)) / (variance * Math.sqrt(variance))
	);
}

/** Also true of a few sorted runs, and of equal values. */
function isSorted(values: Float64Array): boolean {
	const square = (value: number) => value * value;
	const mean = values.reduce((sum, value) => sum + value, 0) / values.length;
	const squares = values.reduce((sum, value) => sum + square(value - mean), 0);
	const steps = values.reduce((sum, value, at) => sum + square(value - (values[at - 1] ?? value)), 0);
	return steps <= MAX_SORTED_STEPS * 2 * squares;
}

function heapsIn(values: Float64Array): Set<number> {
	const sorted = values.toSorted();
	const least = Math.max(MIN_HEAP, Math.ceil(HEAP_SHARE * sorted.length));
	return new Set(sorted.filter((value, at) => value === sorted[at + least - 1]));
}
