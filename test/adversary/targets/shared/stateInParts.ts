/** A stand-in for the daemon's sender of a large state. */
import { sha256 } from "#crypto/primitives/hash.ts";
import type { Collector } from "#protocols/training/contract.ts";
import { resultHash, type TrainingOutput } from "#protocols/training/index.ts";
import { partCount, partOf } from "#protocols/training/stateParts.ts";

/** Runs may share a state, whose parts are then hashed once. */
const partHashes = new WeakMap<Uint8Array, Uint8Array[]>();

/** Sends an offer of the state, or the part that is wanted. */
export function answerInParts(
	out: Collector,
	{ to, content, part }: Extract<TrainingOutput, { kind: "state_wanted" }>,
	state: Uint8Array,
): void {
	const length = partCount(state.length);
	const parts = partHashes.get(state) ?? Array.from({ length }, (_, index) => sha256(partOf(state, index)));
	partHashes.set(state, parts);
	if (part === undefined) out.send(to, { kind: "state_offer", content, sizeBytes: state.length, parts });
	else if (part < length)
		out.send(to, { kind: "state_part", hash: resultHash(content), index: part }, partOf(state, part));
}
