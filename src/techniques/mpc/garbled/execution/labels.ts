/** Hashes of wire labels, with which a party verifies and decodes a label without learning the other one. */

import { equalBytes } from "#crypto/encoding/cbor.ts";
import { LABEL_BYTES, type LabelHash } from "#crypto/mpc/circuits/labelHash.ts";

/** The domain of a label hash. Labels are numbered within each use. */
export interface Numbered {
	readonly use: "inputs" | "output";
	/** The index of the first label. */
	readonly first: number;
}

/** Returns two hashes per lane: that of the 0 label, then that of the 1 label. */
export function hashesOf(
	hash: LabelHash,
	zeros: Uint8Array,
	ones: Uint8Array,
	{ use, first }: Numbered,
): Uint8Array {
	const hashes = new Uint8Array(2 * zeros.length);
	for (const [bit, of] of [hash.of(zeros, use, first), hash.of(ones, use, first)].entries())
		for (let at = 0; at < of.length; at += LABEL_BYTES)
			hashes.set(of.subarray(at, at + LABEL_BYTES), 2 * at + bit * LABEL_BYTES);
	return hashes;
}

/** Decodes labels with their hashes. Returns undefined if a label matches neither hash. */
export function bitsOf(
	hash: LabelHash,
	labels: Uint8Array,
	{ use, first }: Numbered,
	hashes: Uint8Array,
): Uint8Array | undefined {
	const own = hash.of(labels, use, first);
	const bits = new Uint8Array(labels.length / LABEL_BYTES);
	for (const lane of bits.keys()) {
		const at = lane * LABEL_BYTES;
		const isFor = (bit: number) => {
			const from = 2 * at + bit * LABEL_BYTES;
			return equalBytes(own.subarray(at, at + LABEL_BYTES), hashes.subarray(from, from + LABEL_BYTES));
		};
		if (isFor(1)) bits[lane] = 1;
		else if (!isFor(0)) return undefined;
	}
	return bits;
}
