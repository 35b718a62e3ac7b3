/**
 * The penalties of the smooth model. Each group of coefficients has a Gaussian prior, whose variance is estimated from
 * the marginal likelihood with the updates of MacKay (1992). A column without signal is thus shrunk away, and a category
 * becomes a random effect.
 */
import { clamp } from "#src/statistics/clamp.ts";
import { exp, log } from "#src/statistics/elementary.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { Group, Layout } from "./layout.ts";

const START_VARIANCES: Readonly<Record<Group["kind"], number>> = {
	slope: 0.05,
	wiggle: 0.05,
	level: 0.1,
	code: 0.1,
	baseline: 25,
};
const MIN_VARIANCE = 1e-8;
/** It keeps the coefficients finite if a column separates the classes. */
const MAX_VARIANCE = 25;
/** The degrees of freedom with which a variance is drawn toward the typical one of its kind. */
const POOLING = 0.5;
/** The single values of a number keep their scores only if at least this share of their variation is signal. */
const MIN_CODE_RELIABILITY = 0.4;

export function startVariances({ groups }: Layout): Float64Array {
	return Float64Array.from(groups, ({ kind }) => START_VARIANCES[kind]);
}

/**
 * Limits the variances of single values to the median of the pilots'. The pilots end the fit, and a lane that lags behind
 * them would leave part of a curve in those values' scores, which a rare value does not get.
 */
export function limitCodeVariances(
	{ groups }: Layout,
	variances: Float64Array,
	pilots: readonly Float64Array[],
): Float64Array {
	return variances.map((variance, g) => {
		const theirs = Float64Array.from(pilots, (one) => one[g]!).sort();
		return groups[g]!.kind === "code" ? Math.min(variance, theirs[theirs.length >> 1] ?? variance) : variance;
	});
}

/** Returns the penalty of each coefficient. The intercept has none. */
export function listPenalties(layout: Layout, variances: Float64Array, dispersion: number): Float64Array {
	const penalties = new Float64Array(layout.coefficients);
	for (const [g, { first, length }] of layout.groups.entries())
		penalties.fill(dispersion / variances[g]!, first, first + length);
	return penalties;
}

/**
 * @param coefficients [coefficients, outputs], as fitted with the present variances
 * @param freedom the effective degrees of freedom of each coefficient
 */
export function updateVariances(
	{ groups }: Layout,
	variances: Float64Array,
	coefficients: Float64Array,
	freedom: Float64Array,
): Float64Array {
	const outputs = coefficients.length / freedom.length;
	const measured = groups.map(({ first, length }) => ({
		squares: coefficients
			.subarray(first * outputs, (first + length) * outputs)
			.reduce((sum, one) => sum + one * one, 0),
		degrees: freedom.subarray(first, first + length).reduce((sum, one) => sum + one, 0),
	}));
	const typical = new Map<Group["kind"], number>();
	for (const [kind, members] of Map.groupBy(groups.keys(), (g) => groups[g]!.kind)) {
		const logarithms = members.filter((g) => measured[g]!.squares > 0).map((g) => log(variances[g]!));
		typical.set(kind, exp((sumOf(logarithms) + log(START_VARIANCES[kind])) / (logarithms.length + 1)));
	}
	return variances.map((variance, g) => {
		const { kind, length } = groups[g]!;
		const { squares, degrees } = measured[g]!;
		// The updates approach zero too slowly, so a measurement's curve would zigzag from one value to the next.
		const isNoise = degrees < MIN_CODE_RELIABILITY * length * outputs && squares <= variance * degrees;
		if (kind === "code" && (isNoise || variance === MIN_VARIANCE)) return MIN_VARIANCE;

		const updated = (squares + POOLING * typical.get(kind)!) / (degrees + POOLING);
		return kind === "baseline" || Number.isNaN(updated)
			? variance
			: clamp(updated, MIN_VARIANCE, MAX_VARIANCE);
	});
}
