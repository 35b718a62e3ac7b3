/**
 * Projects a vector over Z/2^m onto a public real-valued direction, which is stochastically rounded to
 * integers under a public seed. The projection is linear.
 *
 * The seed must be drawn after the vector is fixed, or a participant could align its vector with the rounding
 * error. The error is then at most t |x| for all but a fraction 2 exp(-2 t^2) of the seeds (Hoeffding's
 * inequality).
 */
import { AlthingError } from "../error.ts";
import { forEachChunk } from "./maskStream.ts";
import type { ModulusBits } from "./ringPacking.ts";

/** The rounding error of a projection of x exceeds this multiple of |x| with probability at most 2^-45. */
export const DIRECTION_ROUNDING = 4;

/**
 * Rounds a direction stochastically, without bias. The result is identical on every platform.
 * @param seed32 32 public bytes
 * @param direction finite numbers of magnitude below 2^30
 * @param before the offset of a slice within the whole direction, a multiple of 4
 * @throws AlthingError `crypto.bad_key`
 */
export function roundedDirection(seed32: Uint8Array, direction: Float64Array, before = 0): Int32Array {
	if (seed32.length !== 32)
		throw new AlthingError("crypto.bad_key", `A projection seed has 32 bytes, not ${seed32.length}.`);
	const row = new Int32Array(direction.length);
	const round = (offset: number, words: Uint32Array) => {
		for (let i = 0; i < words.length; i++) {
			const value = direction[offset + i] as number;
			const below = Math.floor(value);
			row[offset + i] = below + ((words[i] as number) < (value - below) * 2 ** 32 ? 1 : 0);
		}
	};
	forEachChunk(direction.length, seed32, round, before);
	return row;
}

/** @returns <row, values> mod 2^modulusBits; only the low `modulusBits` bits of the values matter */
export function projectOnDirection(row: Int32Array, values: Uint32Array, modulusBits: ModulusBits): number {
	let sum = 0;
	for (let i = 0; i < row.length; i++) sum = (sum + Math.imul(row[i] as number, values[i] as number)) | 0;
	return modulusBits === 32 ? sum >>> 0 : sum & (2 ** modulusBits - 1);
}
