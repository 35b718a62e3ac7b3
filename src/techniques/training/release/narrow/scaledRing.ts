/**
 * The narrow ring of a job without noise. Its vector is [ rotated segments | exact values | checksums | overflow ].
 *
 * Nothing is clamped, and a participant's values may wrap. Only their sum must fit, and the checksums show whether it does.
 */
import { hashFields } from "#crypto/primitives/hash.ts";
import {
	CHECKSUMS,
	padToBlocks,
	restoreRotated,
	rotateAndRound,
} from "#src/learning/compression/rotatedRounding.ts";
import { type FillWords, systemWords } from "#src/privacy/samplers/randomWords.ts";
import { divided, part, type Values, valuesOf } from "#src/privacy/values.ts";
import { countLimbs } from "../../plan/narrowPlan.ts";
import type { ScaledRing } from "../../plan/trainingPlan.ts";
import { joinLimbs, splitIntoLimbs } from "./limbs.ts";

/** The public encoding of one round. */
export interface ScaledRound {
	readonly ring: ScaledRing;
	readonly round: number;
	/** Integer units per real unit, for each segment. */
	readonly scales: readonly number[];
}

export interface ScaledSum {
	/** The sum of each segment, in real units. */
	readonly segments: readonly Values[];
	/** Their L2 norms. */
	readonly norms: readonly number[];
	/** The sum of the other values, as the full ring would have it. */
	readonly exact: Uint32Array;
}

/**
 * Writes a participant's vector.
 * @param update has the ring's segments
 * @param exact the words of all other values, in the full ring; not a view of `target`
 */
export function encodeScaled(
	{ ring, round, scales }: ScaledRound,
	update: Values,
	exact: Uint32Array,
	target: Uint32Array,
	fill: FillWords = systemWords,
): void {
	const checksums = new Uint32Array(CHECKSUMS);
	let [at, overflows] = [0, false];
	for (const [index, { offset, length }] of ring.segments.entries()) {
		const grid = { seed: deriveSeed(round, index), modulusBits: ring.modulusBits, scale: scales[index]! };
		const room = target.subarray(at, at + padToBlocks(length));
		const own = rotateAndRound(part(update, offset, length), grid, room, fill);
		if (own === undefined) overflows = true;
		else foldChecksums(checksums, own);
		at += room.length;
	}

	at += splitIntoLimbs(exact, ring, target.subarray(at));
	at += splitIntoLimbs(checksums, { ...ring, fullBits: 32 }, target.subarray(at));
	target[at] = Number(overflows);
}

/**
 * Decodes a sum. It overwrites `sum`, and the segments are views of it.
 * @returns undefined if the sum does not fit the ring
 */
export function decodeScaled({ ring, round, scales }: ScaledRound, sum: Uint32Array): ScaledSum | undefined {
	const checksums = new Uint32Array(CHECKSUMS);
	const segments: Values[] = [];
	const norms: number[] = [];
	let at = 0;
	for (const [index, { length }] of ring.segments.entries()) {
		const grid = { seed: deriveSeed(round, index), modulusBits: ring.modulusBits };
		const restored = restoreRotated(sum.subarray(at, at + padToBlocks(length)), grid);
		foldChecksums(checksums, restored.checksums);
		segments.push(divided(valuesOf(restored.values.subarray(0, length)), scales[index]!));
		norms.push(restored.norm / scales[index]!);
		at += restored.values.length;
	}

	const end = at + ring.exactValues * countLimbs(ring.fullBits, ring.limbBits);
	const stated = joinLimbs(sum.subarray(end, -1), { ...ring, fullBits: 32 });
	if (sum.at(-1) !== 0 || stated.some((word, i) => word !== checksums[i])) return undefined;
	return { segments, norms, exact: joinLimbs(sum.subarray(at, end), ring) };
}

/** The signs change with every round, so that an unlucky rotation does not recur. */
function deriveSeed(round: number, segment: number): Uint8Array {
	return hashFields("althing/narrow-rotation/1", round, segment);
}

/** Stays linear in the integers. The odd factor keeps equal wraps in two segments from canceling. */
function foldChecksums(total: Uint32Array, next: Uint32Array): void {
	for (let i = 0; i < total.length; i++) total[i] = Math.imul(total[i]!, 0x85ebca6b) + next[i]!;
}
