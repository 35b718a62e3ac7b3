/** The interval of the difference between two models, and the sums over independent units that it needs. */
import { student95 } from "../../measures/seeds.ts";
import type { Measured } from "../intervals.ts";
import { type AddRow, type Statistic, sumRows } from "../passes.ts";
import type { Compared, Estimate } from "../report.ts";
import { sumUnits } from "../units.ts";

/** With fewer units, or fewer of a class, an interval understates the error. There is none then. */
export const MIN_UNITS = 20;
export const MIN_CLASS_UNITS = 5;
/** Beyond this, Student's quantile hardly changes, and takes long to find. */
const MAX_FREEDOM = 2000;

export interface SampleSize {
	readonly units: number;
	/** The units that the variance rests on, such as those of the rarer class. */
	readonly informative: number;
}

/** Returns Student's interval. @param widening is added to the variance for the interval only */
export function buildGainInterval(
	{ value, variance }: Measured,
	{ units, informative }: SampleSize,
	widening = 0,
): Estimate | undefined {
	if (units < MIN_UNITS || informative < MIN_CLASS_UNITS || !Number.isFinite(variance)) return undefined;
	const reach = student95(Math.min(MAX_FREEDOM, informative - 1)) * Math.sqrt(variance + widening);
	return { value, interval: [value - reach, value + reach], standardError: Math.sqrt(variance) };
}

/** A measure of both models that is a smooth function of some totals. */
export interface Contrast {
	measure(totals: Float64Array, model: 0 | 1): number;
	readonly isLoss: boolean;
}

/**
 * Compares two models in two passes, with the jackknife that leaves out one unit at a time. For a mean, this gives the
 * paired t interval. For a ratio, it is wide if one extreme row decides the difference.
 * @param add adds a row to the `width` totals
 */
export function* compareByJackknife(
	width: number,
	add: AddRow,
	contrasts: readonly Contrast[],
	size: SampleSize,
): Statistic<Compared[]> {
	const computeGain = ({ measure, isLoss }: Contrast, totals: Float64Array) =>
		isLoss ? measure(totals, 1) - measure(totals, 0) : measure(totals, 0) - measure(totals, 1);
	const totals = yield* sumRows(width, add);
	const gains = contrasts.map((contrast) => computeGain(contrast, totals));

	const without = new Float64Array(width);
	const changes = yield* sumUnits(2 * contrasts.length, width, add, (sums, ofUnit) => {
		for (let i = 0; i < width; i++) without[i] = totals[i]! - ofUnit[i]!;
		for (let i = 0; i < contrasts.length; i++) {
			const change = computeGain(contrasts[i]!, without) - gains[i]!;
			sums[2 * i]! += change;
			sums[2 * i + 1]! += change * change;
		}
	});

	const { units } = size;
	return contrasts.map(({ measure }, i) => {
		const spread = changes[2 * i + 1]! - (changes[2 * i]! * changes[2 * i]!) / units;
		const variance = (Math.max(0, spread) * (units - 1)) / units;
		const gain = buildGainInterval({ value: gains[i]!, variance }, size);
		return { model: measure(totals, 0), other: measure(totals, 1), gain };
	});
}

/** Returns the contrast of the two totals from index `first` on, each divided by the total weight at index 0. */
export function contrastMeanLoss(first: number): Contrast {
	return { measure: (totals, model) => totals[first + model]! / totals[0]!, isLoss: true };
}
