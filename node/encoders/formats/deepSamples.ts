/** Reduces samples of 16 bits to 8. Each rule depends on the image alone, and predict.py has the same. */
import type { RulesVersion } from "#src/data/features/embeddedColumns.ts";

export type Range = readonly [low: number, high: number];

const FULL_RANGE: Range = [0, 0xffff];

/** Returns the byte of a value, from 0 at the low end of a range to 255 at its high end. */
export function byteWithin(value: number, [low, high]: Range): number {
	if (value <= low) return 0;
	return value >= high ? 255 : Math.floor(((value - low) * 255) / (high - low) + 0.5);
}

/**
 * Version 1 keeps the upper byte. Version 2 stretches the range of the visible pixels, over all colors together, because
 * scanners and microscopes often fill only the lower bits. Alpha always keeps its upper byte.
 * @param rgba [height, width, 4]
 */
export function reducedToBytes(rgba: ArrayLike<number>, version: RulesVersion): Uint8Array {
	const range = version === 1 ? undefined : visibleRangeOf(rgba);
	const byteOf = new Uint8Array(2 ** 16).map((_, sample) =>
		range ? byteWithin(sample, range) : sample >> 8,
	);
	return new Uint8Array(rgba.length).map((_, at) => (at % 4 === 3 ? rgba[at]! >> 8 : byteOf[rgba[at]!]!));
}

/** An image of one value has nothing to stretch, and keeps its brightness. */
function visibleRangeOf(rgba: ArrayLike<number>): Range {
	let [high, low] = FULL_RANGE;
	for (let at = 0; at < rgba.length; at += 4) {
		if (rgba[at + 3]! >> 8 === 0) continue;
		low = Math.min(low, rgba[at]!, rgba[at + 1]!, rgba[at + 2]!);
		high = Math.max(high, rgba[at]!, rgba[at + 1]!, rgba[at + 2]!);
	}
	return low < high ? [low, high] : FULL_RANGE;
}
