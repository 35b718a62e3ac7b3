/**
 * The evaluator of the three-party protocol. It cross-checks the two garblers' messages and evaluates the
 * circuit.
 */

import { equalBytes } from "#crypto/encoding/cbor.ts";
import { Evaluation, pieceLengths } from "#crypto/mpc/circuits/garbling.ts";
import { LABEL_BYTES, LabelHash } from "#crypto/mpc/circuits/labelHash.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import type { Exchange } from "../../execution/openings.ts";
import { EVALUATOR, firstMask, GARBLERS, type Garbler, type WrittenCircuit } from "../programCircuit.ts";
import { packed, packedBytes, unpacked } from "./bits.ts";
import { bitsOf } from "./labels.ts";
import {
	cheating,
	DIGEST_BYTES,
	type Finished,
	type HeldNumbers,
	hashKeyOf,
	heldNumbers,
	joined,
	lanesIn,
	MASK_BYTES,
	NOTHING,
	type OwnNumbers,
	otherGarbling,
	outputLabels,
	ownBits,
	sized,
	VOUCHING_BYTES,
} from "./messages.ts";

const SILENCE = [NOTHING, NOTHING, NOTHING];

/**
 * @param context 32 bytes that identify this attempt, and that no party could choose
 * @throws AlthingError `mpc.*`
 */
export function* evaluate(written: WrittenCircuit, context: Uint8Array, own: OwnNumbers): Exchange<Finished> {
	const { circuit } = written;
	const numbers = heldNumbers(written);
	const halves = halvesOf(numbers, own);
	// Each garbler sums the other's labels with coefficients that the other does not know.
	const keys = GARBLERS.map(() => randomBytes(DIGEST_BYTES)) as [Uint8Array, Uint8Array];
	yield [...GARBLERS.map((garbler) => joined([keys[garbler], packed(halves[garbler])])), NOTHING];

	const evaluation = new Evaluation(circuit, hashKeyOf(context));
	const received = yield SILENCE;
	const vouching = GARBLERS.map((garbler) =>
		takeLabels(
			evaluation,
			numbers.filter(({ by }) => by === garbler),
			{ from: garbler, halves: halves[garbler], received },
		),
	);
	const hash = new LabelHash(hashKeyOf(context));
	for (const garbler of GARBLERS) {
		const held = numbers.filter(({ by }) => by === garbler);
		const other = 1 - garbler;
		const sums = evaluation.inputSums(keys[other] as Uint8Array, held, firstMask(garbler));
		const numbered = { use: "inputs", first: firstMask(garbler) } as const;
		const bits = bitsOf(hash, sums, numbered, vouching[other] as Uint8Array);
		if (bits === undefined || !equalBytes(bits, coloursOf(sums))) throw otherGarbling();
	}
	evaluation.start();

	const lengths = pieceLengths(circuit);
	const transcript = [context];
	for (let i = 0; i < lengths.length; i += 2) {
		const messages = yield SILENCE;
		const pair = GARBLERS.map((garbler) =>
			sized(messages, garbler, DIGEST_BYTES + (lengths[i + garbler] ?? 0)),
		);
		for (const garbler of GARBLERS) {
			const piece = (pair[garbler] as Uint8Array).subarray(DIGEST_BYTES);
			const hash = sha256(piece);
			if (!equalBytes(hash, (pair[1 - garbler] as Uint8Array).subarray(0, DIGEST_BYTES)))
				throw otherGarbling();
			transcript.push(hash);
			if (piece.length > 0) evaluation.take(piece);
		}
	}
	return { outputs: outputLabels(evaluation, circuit), common: sha256(...transcript) };
}

/**
 * Reads a garbler's input labels. For the evaluator's own shares, each label's last bit must equal the share,
 * or a garbler could flip the evaluator's inputs.
 * @param held all inputs that the garbler holds
 * @returns the garbler's hashes of sums of the other garbler's labels
 * @throws AlthingError `mpc.truncated`, `mpc.wrong_label`
 */
function takeLabels(
	evaluation: Evaluation,
	held: readonly HeldNumbers[],
	message: { readonly from: Garbler; readonly halves: Uint8Array; readonly received: readonly Uint8Array[] },
): Uint8Array {
	const { from, halves, received } = message;
	const bytes = sized(received, from, VOUCHING_BYTES + MASK_BYTES + lanesIn(held) * LABEL_BYTES);
	const place = (first: number) => first * LABEL_BYTES;
	evaluation.inputs.set(bytes.subarray(VOUCHING_BYTES, VOUCHING_BYTES + MASK_BYTES), place(firstMask(from)));
	let at = VOUCHING_BYTES + MASK_BYTES;
	let half = 0;
	for (const { first, count, party } of held) {
		const labels = bytes.subarray(at, at + count * LABEL_BYTES);
		at += labels.length;
		evaluation.inputs.set(labels, place(first));
		if (party !== EVALUATOR) continue;
		half += count;
		if (!equalBytes(coloursOf(labels), halves.subarray(half - count, half)))
			throw cheating(
				"wrong_label",
				"sent a label that means a different bit than the one it was given",
				from,
			);
	}
	return bytes.subarray(0, VOUCHING_BYTES);
}

/** Returns the last bit of each label. */
function coloursOf(labels: Uint8Array): Uint8Array {
	const colours = new Uint8Array(labels.length / LABEL_BYTES);
	for (let i = 0; i < colours.length; i++) colours[i] = (labels[i * LABEL_BYTES] as number) & 1;
	return colours;
}

/** Splits the evaluator's input bits into two XOR shares, one per garbler. */
function halvesOf(numbers: readonly HeldNumbers[], own: OwnNumbers): readonly [Uint8Array, Uint8Array] {
	const bits = joined(
		numbers.filter(({ by, party }) => by === 0 && party === EVALUATOR).map((held) => ownBits(held, own)),
	);
	const random = unpacked(randomBytes(packedBytes(bits.length)), bits.length);
	return [random, bits.map((bit, i) => bit ^ (random[i] as number))];
}
