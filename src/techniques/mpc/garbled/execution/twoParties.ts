/**
 * Yao's two-party protocol. One organization garbles. The other obtains its input labels by oblivious
 * transfer and evaluates. This is secure against semi-honest parties only: detecting a modified circuit
 * requires a third organization.
 */

import { hasCode } from "#crypto/error.ts";
import { differenceFrom, Evaluation, Garbling, pieceLengths } from "#crypto/mpc/circuits/garbling.ts";
import { LABEL_BYTES, LabelHash } from "#crypto/mpc/circuits/labelHash.ts";
import {
	COLUMNS,
	choicesBytes,
	receiveLabels,
	sendLabels,
} from "#crypto/mpc/circuits/transfer/correlatedTransfer.ts";
import { hashFields, sha256 } from "#crypto/primitives/hash.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { ELEMENT_BYTES } from "#crypto/primitives/ristretto255.ts";
import { chooseKeys, KeyOffer } from "#crypto/transfer/baseTransfer.ts";
import type { Exchange } from "../../execution/openings.ts";
import type { WrittenCircuit } from "../programCircuit.ts";
import { unpacked } from "./bits.ts";
import {
	cheating,
	DIGEST_BYTES,
	type Finished,
	fillFrom,
	type HeldNumbers,
	hashKeyOf,
	heldNumbers,
	joined,
	lanesIn,
	NOTHING,
	type OwnNumbers,
	outputHashes,
	outputLabels,
	ownBits,
	sized,
} from "./messages.ts";

const [GARBLER, EVALUATOR] = [0, 1];
const SILENCE = [NOTHING, NOTHING];

/**
 * @param context 32 bytes that identify this attempt, and that no party could choose
 * @throws AlthingError `mpc.*`
 */
export function* garbleForOne(
	written: WrittenCircuit,
	context: Uint8Array,
	own: OwnNumbers,
): Exchange<Finished> {
	const { circuit } = written;
	const [ownNumbers, theirs] = numbersByParty(written);
	const difference = differenceFrom(randomBytes(LABEL_BYTES));

	const offer = sized(yield SILENCE, EVALUATOR, ELEMENT_BYTES);
	const bits = unpacked(difference, COLUMNS);
	const { answer, keys } = transferring(EVALUATOR, () => chooseKeys(context, offer, bits));
	const seed = randomBytes(DIGEST_BYTES);
	yield [NOTHING, joined([answer, seed])];
	const count = lanesIn(theirs);
	const choices = sized(yield SILENCE, EVALUATOR, choicesBytes(count));
	const zeros = transferring(EVALUATOR, () =>
		sendLabels(context, new Int32Array(difference.buffer), keys, choices, count),
	);

	const garbling = new Garbling(circuit, hashKeyOf(context), difference);
	setInputs(garbling, theirs, zeros);
	// The evaluator derives the same labels from the seed. They represent this party's bits.
	setFrom(seed, garbling, ownNumbers);
	for (const held of ownNumbers) garbling.fixInputs(held.first, ownBits(held, own));
	const transcript = [context];
	for (const piece of garbling.pieces()) {
		transcript.push(sha256(piece));
		yield [NOTHING, piece];
	}
	const outputs = outputHashes(garbling, new LabelHash(hashKeyOf(context)), circuit);
	return { outputs, common: sha256(...transcript) };
}

/**
 * @param context see {@link garbleForOne}
 * @throws AlthingError `mpc.*`
 */
export function* evaluateFromOne(
	written: WrittenCircuit,
	context: Uint8Array,
	own: OwnNumbers,
): Exchange<Finished> {
	const { circuit } = written;
	const [theirs, ownNumbers] = numbersByParty(written);
	const offer = new KeyOffer();
	yield [offer.message, NOTHING];
	const answered = sized(yield SILENCE, GARBLER, COLUMNS * ELEMENT_BYTES + DIGEST_BYTES);
	const [answer, seed] = [answered.subarray(0, -DIGEST_BYTES), answered.subarray(-DIGEST_BYTES)];
	const pairs = transferring(GARBLER, () => offer.pairs(context, answer, COLUMNS));
	const choices = joined(ownNumbers.map((held) => ownBits(held, own)));
	const { message, labels } = receiveLabels(context, pairs, choices);
	yield [message, NOTHING];

	const evaluation = new Evaluation(circuit, hashKeyOf(context));
	setInputs(evaluation, ownNumbers, labels);
	setFrom(seed, evaluation, theirs);
	evaluation.start();
	const transcript = [context];
	for (const length of pieceLengths(circuit)) {
		const piece = sized(yield SILENCE, GARBLER, length);
		transcript.push(sha256(piece));
		evaluation.take(piece);
	}
	return { outputs: outputLabels(evaluation, circuit), common: sha256(...transcript) };
}

function numbersByParty(written: WrittenCircuit): readonly [HeldNumbers[], HeldNumbers[]] {
	const numbers = heldNumbers(written);
	return [
		numbers.filter(({ party }) => party === GARBLER),
		numbers.filter(({ party }) => party === EVALUATOR),
	];
}

/** @param labels the labels of all these numbers' lanes, in order */
function setInputs(
	{ inputs }: Garbling | Evaluation,
	numbers: readonly HeldNumbers[],
	{ buffer, byteOffset }: Uint8Array | Int32Array,
): void {
	let at = byteOffset;
	for (const { first, count } of numbers) {
		inputs.set(new Uint8Array(buffer, at, count * LABEL_BYTES), first * LABEL_BYTES);
		at += count * LABEL_BYTES;
	}
}

function setFrom(seed: Uint8Array, { inputs }: Garbling | Evaluation, numbers: readonly HeldNumbers[]): void {
	for (const { first, count } of numbers)
		fillFrom(
			hashFields("althing/labels-of-numbers/1", seed, first),
			inputs.subarray(first * LABEL_BYTES, (first + count) * LABEL_BYTES),
		);
}

/** Blames the sender for an inconsistent oblivious transfer. */
function transferring<Result>(from: number, transfer: () => Result): Result {
	try {
		return transfer();
	} catch (error) {
		if (!hasCode(error, "circuits.wrong_transfer")) throw error;
		throw cheating(
			"wrong_transfer",
			"sent an inconsistent oblivious transfer, which could reveal the other party's inputs",
			from,
		);
	}
}
