/**
 * The schedule of split learning, which assigns each round its task. Batches are public, so no amplification
 * by sampling is claimed. Each record is used once per epoch.
 */

import { forEachChunk } from "#crypto/masking/maskStream.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { VerticalJob } from "./verticalSpec.ts";

export type RoundPurpose =
	/** Checks that all participants have the same records in the same order. */
	| { readonly kind: "align" }
	/** Sums the bottom models' outputs for a batch of training records or a chunk of test records. */
	| {
			readonly kind: "forward";
			readonly epoch: number;
			readonly part: "train" | "heldOut";
			/** The zero-based index of the chunk. */
			readonly chunk: number;
	  }
	/** Distributes the label holder's errors for the batch. `step` counts these rounds over the whole job. */
	| { readonly kind: "backward"; readonly epoch: number; readonly chunk: number; readonly step: number }
	/** The label holder reports the test loss and accuracy. */
	| { readonly kind: "score"; readonly epoch: number };

const HELD_OUT_SHARE = 0.2;

export interface Schedule {
	readonly rounds: number;
	readonly trainRecords: number;
	readonly heldOutRecords: number;
	readonly batch: number;
	readonly trainChunks: number;
	readonly heldOutChunks: number;
}

export function scheduleOf({ data, training }: Pick<VerticalJob, "data" | "training">): Schedule {
	const heldOutRecords = Math.floor(data.records * HELD_OUT_SHARE);
	const trainRecords = data.records - heldOutRecords;
	const { batch, epochs } = training;
	const trainChunks = Math.ceil(trainRecords / batch);
	const heldOutChunks = Math.ceil(heldOutRecords / batch);
	const rounds = 1 + epochs * (2 * trainChunks + heldOutChunks + 1);
	return { rounds, trainRecords, heldOutRecords, batch, trainChunks, heldOutChunks };
}

/** @param round in [0, schedule.rounds) */
export function purposeOf(schedule: Schedule, round: number): RoundPurpose {
	if (round === 0) return { kind: "align" };
	const { trainChunks, heldOutChunks } = schedule;
	const perEpoch = 2 * trainChunks + heldOutChunks + 1;
	const epoch = Math.floor((round - 1) / perEpoch);
	const place = (round - 1) % perEpoch;
	if (place < 2 * trainChunks) {
		const chunk = place >> 1;
		return place % 2 === 0
			? { kind: "forward", epoch, part: "train", chunk }
			: { kind: "backward", epoch, chunk, step: epoch * trainChunks + chunk };
	}
	const chunk = place - 2 * trainChunks;
	return chunk < heldOutChunks
		? { kind: "forward", epoch, part: "heldOut", chunk }
		: { kind: "score", epoch };
}

/** Returns the number of batches whose errors were returned before a round. */
export function errorsBefore(schedule: Schedule, round: number): number {
	const step = purposeOf(schedule, round);
	switch (step.kind) {
		case "align":
			return 0;
		case "backward":
			return step.step;
		case "score":
			return (step.epoch + 1) * schedule.trainChunks;
		case "forward":
			return step.part === "train"
				? step.epoch * schedule.trainChunks + step.chunk
				: (step.epoch + 1) * schedule.trainChunks;
	}
}

/**
 * Returns a chunk's records as indices into the aligned order. The test records come last. The training
 * records are reshuffled for each epoch with the job's public seed, so they take turns if there are more than
 * an epoch uses.
 * @param common the size of the intersection, at least the number of records that the schedule was planned
 *   for
 */
export function recordsOf(
	{ trainRecords, heldOutRecords, batch }: Schedule,
	seed: Uint8Array,
	{ epoch, part, chunk }: Extract<RoundPurpose, { kind: "forward" }>,
	common = trainRecords + heldOutRecords,
): Int32Array {
	const trained = common - heldOutRecords;
	if (part === "heldOut") {
		const first = trained + chunk * batch;
		return Int32Array.from({ length: Math.min(batch, common - first) }, (_, i) => first + i);
	}
	const order = publicPermutation(hashFields("althing/vertical-batches/1", seed, epoch), trained);
	return order.subarray(chunk * batch, Math.min((chunk + 1) * batch, trainRecords));
}

/** Permutes 0 to count - 1 by sorting on 64 bits per index from a public key stream. */
function publicPermutation(seed: Uint8Array, count: number): Int32Array {
	const words = new Uint32Array(2 * count);
	forEachChunk(words.length, seed, (offset, chunk) => words.set(chunk, offset));
	return Int32Array.from({ length: count }, (_, i) => i).sort(
		(a, b) => words[2 * a]! - words[2 * b]! || words[2 * a + 1]! - words[2 * b + 1]! || a - b,
	);
}
