/** Message layout, label ownership and errors, shared by all parties of a garbled computation. */

import { sizeOf, writtenInto } from "#crypto/encoding/byteParts.ts";
import { AlthingError } from "#crypto/error.ts";
import { forEachChunk } from "#crypto/masking/maskStream.ts";
import type { BooleanCircuit } from "#crypto/mpc/circuits/circuit.ts";
import { type Evaluation, type Garbling, SUMS } from "#crypto/mpc/circuits/garbling.ts";
import { LABEL_BYTES, type LabelHash } from "#crypto/mpc/circuits/labelHash.ts";
import { createPartyError } from "#crypto/partyFault.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { Garbler, WrittenCircuit } from "../programCircuit.ts";
import { bitRows } from "./bits.ts";
import { hashesOf } from "./labels.ts";

export const NOTHING = new Uint8Array();
/** The length of a hash or seed. */
export const DIGEST_BYTES = 32;
/** Among three parties, the size of a garbler's hashes that vouch for the other garbler's input labels. */
export const VOUCHING_BYTES = 2 * SUMS * LABEL_BYTES;
/** Among three parties, the size of the labels that mask a garbler's label sums. */
export const MASK_BYTES = SUMS * LABEL_BYTES;

/** Nonnegative integer inputs, by name. */
export type OwnNumbers = Readonly<Record<string, Float64Array>>;

/** A party's state after the computation. */
export interface Finished {
	/** For each output lane, the evaluator's label or a garbler's hashes of the labels for 0 and 1. */
	readonly outputs: Uint8Array;
	/** The hash of the garbled circuit, which all parties know. */
	readonly common: Uint8Array;
}

/** Inputs whose labels one garbler provides. */
export interface HeldNumbers {
	readonly by: Garbler;
	/** The index of their owner. */
	readonly party: number;
	readonly name: string;
	readonly lanes: number;
	readonly bits: number;
	/**
	 * The index of the first lane among all input lanes. Lanes hold the first bit of every number, then the
	 * second bit, and so on.
	 */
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

/** Returns the bits of a party's own input, or zeros if it has none. */
export function ownBits({ name, lanes, bits }: HeldNumbers, own: OwnNumbers): Uint8Array {
	return bitRows(own[name] ?? new Float64Array(lanes), bits);
}

/** Derives the label hash key from the context, to which every party contributed. */
export function hashKeyOf(context: Uint8Array): Uint8Array {
	return hashFields("althing/label-hash/1", context).subarray(0, 16);
}

/** Fills labels from a 32-byte seed. */
export function fillFrom(seed: Uint8Array, labels: Uint8Array): void {
	forEachChunk(labels.length / 4, seed, (offset, words) =>
		labels.set(new Uint8Array(words.buffer, words.byteOffset, words.byteLength), 4 * offset),
	);
}

/** Returns the hashes of both labels of each output lane, with which a label can be decoded. */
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
	return writtenInto(new Uint8Array(sizeOf(parts)), parts);
}

export function sized(received: readonly Uint8Array[], from: number, bytes: number): Uint8Array {
	const message = received[from] ?? NOTHING;
	if (message.length === bytes) return message;
	throw cheating("truncated", `sent ${message.length} bytes of a garbled circuit instead of ${bytes}`, from);
}

/** @param from the index of the responsible party */
export function cheating(code: string, what: string, from: number): AlthingError {
	const fault = { before: "The garbled computation was aborted:", after: `${what}.` };
	return createPartyError(`mpc.${code}`, [from], fault);
}

/** @param isTold the parties were exchanging outputs, so the cheater may have the result */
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
