/** A garbler of the three-party protocol. Both garblers derive the same garbled circuit from a joint seed. */
import { differenceFrom, Garbling, pieceLengths, SUMS } from "#crypto/mpc/circuits/garbling.ts";
import { LABEL_BYTES, LabelHash } from "#crypto/mpc/circuits/labelHash.ts";
import { hashFields, sha256 } from "#crypto/primitives/hash.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import type { Exchange } from "../../execution/openings.ts";
import { EVALUATOR, firstMask, GARBLERS, type Garbler, type WrittenCircuit } from "../programCircuit.ts";
import { packedBytes, unpacked } from "./bits.ts";
import { hashesOf } from "./labels.ts";
import {
	DIGEST_BYTES,
	type Finished,
	fillFrom,
	type HeldNumbers,
	hashKeyOf,
	heldNumbers,
	joined,
	lanesIn,
	MASK_BYTES,
	NOTHING,
	type OwnNumbers,
	outputHashes,
	ownBits,
	sized,
	VOUCHING_BYTES,
} from "./messages.ts";

/**
 * @param context 32 bytes that identify this attempt, and that no party could choose
 * @throws AlthingError `mpc.*`
 */
export function* garble(
	written: WrittenCircuit,
	party: Garbler,
	context: Uint8Array,
	own: OwnNumbers,
): Exchange<Finished> {
	const { circuit } = written;
	const other = (1 - party) as Garbler;
	const numbers = heldNumbers(written);
	const halves = numbers.filter((held) => held.party === EVALUATOR && held.by === party);

	const ownSeed = randomBytes(DIGEST_BYTES);
	const received = yield [ownSeed, ownSeed, NOTHING];
	const otherSeed = sized(received, other, DIGEST_BYTES);
	const seeds = party === 0 ? [ownSeed, otherSeed] : [otherSeed, ownSeed];
	const seed = hashFields("althing/garbling-seed/1", context, ...seeds);
	const fromEvaluator = sized(received, EVALUATOR, DIGEST_BYTES + packedBytes(lanesIn(halves)));

	const hash = new LabelHash(hashKeyOf(context));
	const difference = differenceFrom(hashFields("althing/label-difference/1", seed).subarray(0, LABEL_BYTES));
	const garbling = new Garbling(circuit, hashKeyOf(context), difference);
	fillFrom(seed, garbling.inputs);
	for (const garbler of GARBLERS) garbling.revealInputs(firstMask(garbler), SUMS);
	for (const { party: whose, first, count } of numbers)
		if (whose === EVALUATOR) garbling.revealInputs(first, count);

	yield toEvaluator(inputMessage(garbling, numbers, { party, own, hash, difference, fromEvaluator }));

	// Each garbler sends alternate pieces, and the hashes of the rest.
	const pieces = garbling.pieces();
	const transcript = [context];
	for (let i = 0; i < pieceLengths(circuit).length; i += 2) {
		const pair = GARBLERS.map(() => pieces.next().value ?? NOTHING);
		const pairHashes = pair.map((piece) => sha256(piece));
		transcript.push(...pairHashes);
		yield toEvaluator(joined([pairHashes[other] as Uint8Array, pair[party] as Uint8Array]));
	}
	return { outputs: outputHashes(garbling, hash, circuit), common: sha256(...transcript) };
}

/**
 * Builds the message with the hashes that authenticate the other garbler's labels, and the labels of this
 * garbler's inputs.
 */
function inputMessage(
	garbling: Garbling,
	numbers: readonly HeldNumbers[],
	of: {
		readonly party: Garbler;
		readonly own: OwnNumbers;
		readonly hash: LabelHash;
		readonly difference: Uint8Array;
		/** The key for summing the other garbler's labels, followed by a share of the evaluator's inputs. */
		readonly fromEvaluator: Uint8Array;
	},
): Uint8Array {
	const { party, own, hash, difference, fromEvaluator } = of;
	const other = (1 - party) as Garbler;
	const [held, others] = [party, other].map((garbler) => numbers.filter(({ by }) => by === garbler)) as [
		HeldNumbers[],
		HeldNumbers[],
	];
	const sums = garbling.inputSums(fromEvaluator.subarray(0, DIGEST_BYTES), others, firstMask(other));
	const opposite = sums.map((byte, i) => byte ^ (difference[i % LABEL_BYTES] as number));

	const message = new Uint8Array(VOUCHING_BYTES + MASK_BYTES + lanesIn(held) * LABEL_BYTES);
	message.set(hashesOf(hash, sums, opposite, { use: "inputs", first: firstMask(other) }));
	let at = VOUCHING_BYTES;
	const add = (first: number, bits: Uint8Array) => {
		const labels = message.subarray(at, at + bits.length * LABEL_BYTES);
		at += labels.length;
		garbling.inputLabels(first, bits, labels);
	};
	add(firstMask(party), unpacked(randomBytes(packedBytes(SUMS)), SUMS));
	const halves = unpacked(
		fromEvaluator.subarray(DIGEST_BYTES),
		lanesIn(held.filter((one) => one.party === EVALUATOR)),
	);
	let half = 0;
	for (const one of held) {
		if (one.party === EVALUATOR) half += one.count;
		add(one.first, one.party === EVALUATOR ? halves.subarray(half - one.count, half) : ownBits(one, own));
	}
	return message;
}

function toEvaluator(message: Uint8Array): Uint8Array[] {
	return [NOTHING, NOTHING, message];
}
