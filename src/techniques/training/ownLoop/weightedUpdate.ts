/** The fixed-point form in which a loop's weight and weighted update are summed (loopRound.ts). */
import { AlthingError } from "#crypto/error.ts";
import { fromWide, toWide } from "#crypto/masking/wideRing.ts";
import { divided, forEachBlock, part, type Values, type Vector, valueAt } from "#src/privacy/values.ts";
import { LOOP_SCALE } from "../plan/loopLayout.ts";

/** Half of the ring's positive range. */
const MAX_SUM = 2 ** 62;

/** @throws AlthingError `learning.not_finite` if a value is too large for the sum */
export function encodeFixedPoint(values: Values, participants: number, words: Uint32Array): void {
	const largest = findLargestValue(participants);
	forEachBlock(values, (block, from) => {
		if (!roundWithin(block, largest)) throw tooLarge(largest);
		toWide(block, words.subarray(2 * from));
	});
}

/** @throws AlthingError as {@link encodeFixedPoint} would for `weight` x `delta` */
export function requireEncodable(delta: Vector, weight: number, participants: number): void {
	const largest = findLargestValue(participants);
	for (let i = 0; i < delta.length; i++)
		if (!(Math.abs(delta[i]! * weight) <= largest)) throw tooLarge(largest);
}

function findLargestValue(participants: number): number {
	return Math.floor(MAX_SUM / LOOP_SCALE / participants);
}

function tooLarge(largest: number): AlthingError {
	return new AlthingError(
		"learning.not_finite",
		`A parameter update or a metric, multiplied by the number of examples, exceeds ${largest}, so the sum could overflow. Lower the loop's learning rate, or narrow the bounds in training.metrics.`,
	);
}

/** Rounds to integer units in place, as `Math.round` does. @returns false if a value exceeds `largest` or is NaN */
function roundWithin(block: Float64Array, largest: number): boolean {
	for (let i = 0; i < block.length; i++) {
		if (!(Math.abs(block[i]!) <= largest)) return false;
		const units = block[i]! * LOOP_SCALE;
		const below = Math.floor(units);
		// `Math.round` takes a branch here, which the processor cannot predict.
		block[i] = below + Number(units - below >= 0.5);
	}
	return true;
}

/**
 * Returns the total weight, and the weighted mean update if that weight is positive.
 * @param words the sum of [ weight | weight x update ]
 */
export function readMeanUpdate(words: Uint32Array): { readonly weight: number; readonly mean: Values } {
	const sums: Values = {
		length: words.length / 2,
		read: (from, into) => fromWide(words.subarray(2 * from, 2 * (from + into.length)), into),
	};
	const units = valueAt(sums, 0);
	return { weight: units / LOOP_SCALE, mean: divided(part(sums, 1, sums.length - 1), units) };
}
