/** What an additive model has measured about typical records. */
import { clamp } from "../../../statistics/clamp.ts";
import { KNOTS } from "../job/additiveChoice.ts";
import type { AdditiveState } from "./additiveState.ts";
import type { Terms } from "./terms.ts";

/** A range reaches this share of its width beyond the outer quantiles. */
const MARGIN = 0.15;

/**
 * Returns a typical value of each input and of a numeric label, and the range of most records by numeric input. All are
 * encoded. Numbers are at their medians and not missing, and other inputs at their means.
 */
export function typicalRecord({ inputs, curves, direct, label }: Terms, state: AdditiveState) {
	const values = new Float32Array(inputs);
	for (const { input, firstTerm, size, factor } of direct)
		for (let i = 0; i < size; i++) values[input + i] = (state.means[firstTerm + i] ?? 0) / factor;

	const ranges = new Map<number, readonly [number, number]>();
	for (const [curve, { input, hasFlag, least, largest }] of curves.entries()) {
		const own = state.quantiles.subarray(curve * KNOTS, (curve + 1) * KNOTS);
		const [first, last] = [own[0]!, own[KNOTS - 1]!];
		const [low, high] = [first - MARGIN * (last - first), last + MARGIN * (last - first)].map((end) =>
			clamp(end, least, largest),
		);
		values[input] = own[KNOTS >> 1]!;
		if (hasFlag) values[input + 1] = 0;
		if (Math.fround(low!) < Math.fround(high!)) ranges.set(input, [low!, high!]);
	}
	return { values, ranges, label: label && state.label.center };
}
