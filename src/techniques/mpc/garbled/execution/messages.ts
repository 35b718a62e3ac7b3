/** Message layout, label ownership and errors, shared by all parties of a garbled computation. */

import { AlthingError } from "../../../../../crypto/error.ts";
import { forEachChunk } from "../../../../../crypto/masking/maskStream.ts";
import type { BooleanCircuit } from "../../../../../crypto/mpc/circuits/circuit.ts";
import { type Evaluation, type Garbling, SUMS } from "../../../../../crypto/mpc/circuits/garbling.ts";
import { LABEL_BYTES, type LabelHash } from "../../../../../crypto/mpc/circuits/labelHash.ts";
import { hashFields } from "../../../../../crypto/primitives/hash.ts";
import type { Garbler, WrittenCircuit } from "../programCircuit.ts";
import { bitRows } from "./bits.ts";
import { hashesOf } from "./labels.ts";

export const NOTHING = new Uint8Array();
/** Of a hash of many bytes, and of a seed. */
export const DIGEST_BYTES = 32;
/** Among three parties, the size of a garbler's hashes that vouch for the other garbler's input labels. */
export const VOUCHING_BYTES = 2 * SUMS * LABEL_BYTES;
/** Among three parties, the size of the labels that mask a garbler's label sums. */
export const MASK_BYTES = SUMS * LABEL_BYTES;

/** By name: whole numbers from 0. */
export type OwnNumbers = Readonly<Record<string, Float64Array>>;

/** What a party has at the end. */
export interface Finished {
	/** Of all outputs' lanes, in order: the evaluator's labels, or the hashes of both of them, for 0 and for 1. */
	readonly outputs: Uint8Array;
	/** Hash of what all of them know: the garbled circuit. */
	readonly common: Uint8Array;
}

/** Numbers whose labels a garbler gives out. */
export interface HeldNumbers {
	readonly by: Garbler;
	/** Whose numbers they are. */
	readonly party: number;
	readonly name: string;
	readonly lanes: number;
	readonly bits: number;
	/** First lane among all inputs': the first bit of all numbers, then the second one of all, and so on. */
	readonly first: number;
	/** Lanes of all bits. */
	readonly count: number;
}

export function heldNumbers({ inputs }: WrittenCircuit): HeldNumbers[] {
	return inputs.flatMap(({ held, ...numbers }) =>
		held.map((part) => ({ ...numbers, ...part, count: numbers.bits * numbers.lanes })),
	);
}

export function lanesIn(numbers: readonly HeldNumbers[]): number {
	return numbers.reduce((sum, { count }) => sum + count, 0);
}

/** The bits of a party's own numbers; zeros where it brings none. */
export function ownBits({ name, lanes, bits }: HeldNumbers, own: OwnNumbers): Uint8Array {
	return bitRows(own[name] ?? new Float64Array(lanes), bits);
}

/** Key of the hash of labels: the context has something of everybody. */
export function hashKeyOf(context: Uint8Array): Uint8Array {
	return hashFields("althing/label-hash/1", context).subarray(0, 16);
}

/** Fills labels with what follows from a seed of 32 bytes. */
export function fillFrom(seed: Uint8Array, labels: Uint8Array): void {
	forEachChunk(labels.length / 4, seed, (offset, words) =>
		labels.set(new Uint8Array(words.buffer, words.byteOffset, words.byteLength), 4 * offset),
	);
}

/** Hashes of the labels of all outputs' lanes, that for 0 and that for 1: who has a label learns from them what it means. */
export function outputHashes(garbling: Garbling, hash: LabelHash, circuit: BooleanCircuit): Uint8Array {
	const labels = ([0, 1] as const).map((bit) =>
		joined([...circuit.outputs.values()].flat().map((row) => garbling.outputLabels(row, bit))),
	) as [Uint8Array, Uint8Array];
	return hashesOf(hash, ...labels, { use: "output", first: 0 });
}

/** The evaluator's labels of all outputs' lanes. */
export function outputLabels(evaluation: Evaluation, circuit: BooleanCircuit): Uint8Array {
	return joined([...circuit.outputs.values()].flat().map((row) => evaluation.outputLabels(row)));
}

export function joined(parts: readonly Uint8Array[]): Uint8Array {
	const all = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
	let at = 0;
	for (const part of parts) {
		all.set(part, at);
		at += part.length;
	}
	return all;
}

export function sized(received: readonly Uint8Array[], from: number, bytes: number): Uint8Array {
	const message = received[from] ?? NOTHING;
	if (message.length === bytes) return message;
	throw cheating("truncated", `sent ${message.length} bytes of a garbled circuit instead of ${bytes}`, from);
}

/** @param from certainly did it */
export function cheating(code: string, what: string, from: number): AlthingError {
	return new AlthingError(`mpc.${code}`, `The garbled computation was aborted: party ${from + 1} ${what}.`, {
		places: [from],
	});
}

/** @param isTold the parties were telling each other the result: who cheats has it */
export function otherGarbling(isTold = false): AlthingError {
	return new AlthingError(
		"mpc.other_garbling",
		`The garbled computation was aborted: the two garblers sent different messages, so one of them is cheating. ${isTold ? "The cheater may have learned the result, which this node did not." : "Nothing was revealed."}`,
		{ places: [] },
	);
}

export function noResult(): AlthingError {
	return new AlthingError(
		"mpc.wrong_label",
		"The garbled computation was aborted: the output labels are invalid, so one of the two organizations broke the protocol. That organization may have learned the result, which this node did not.",
		{ places: [] },
	);
}
