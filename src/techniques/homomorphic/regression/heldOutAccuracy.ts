/**
 * The test accuracy of a logistic regression, without revealing any record's score or whether it was
 * classified correctly. The sign of a sum is not a polynomial, so a two-party garbled circuit counts the
 * correct predictions.
 *
 * The submitter garbles. It learns each chunk's count plus a random mask from the other organization, which
 * finally sends the sum of its masks. Only the total is revealed.
 */
import type { Bits, Row } from "#crypto/mpc/circuits/circuit.ts";
import { add, isLess } from "#crypto/mpc/circuits/integers.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import type { Exchange as GarbledExchange } from "../../mpc/execution/openings.ts";
import { readOutputs } from "../../mpc/garbled/execution/outputs.ts";
import { evaluateFromOne, garbleForOne } from "../../mpc/garbled/execution/twoParties.ts";
import { lanesToOrder } from "../../mpc/garbled/order.ts";
import { ProgramCircuit, type WrittenCircuit } from "../../mpc/garbled/programCircuit.ts";
import { bytesByTurn } from "../../mpc/garbled/traffic.ts";
import { type Exchange, exchanged, wrongLength } from "./exchange.ts";
import { MAX_SCORE } from "./gradient.ts";

const [SUBMITTER, OTHER] = [0, 1];
/** Records per circuit, which bounds memory and message sizes. */
const CHUNK_RECORDS = 4096;
/** The fixed-point scale of a score. */
const SCALE = 2 ** 16;
/** Shifted scores are at most 2 MAX_SCORE SCALE = 2^19. */
const SCORE_BITS = 20;
/** Counts and masks are modulo 2^24, well above the 500,000 records that can be held out. */
const COUNT_BITS = 24;
const NOTHING = new Uint8Array();

/**
 * The submitter's side.
 * @param scores its part of each score
 * @param labels 0 or 1
 * @param session 32 bytes that identify this attempt at both organizations
 * @returns the fraction of records whose label is 1 exactly if their whole score is positive
 * @throws AlthingError `encryption.malformed`, `mpc.*`
 */
export async function* measureAccuracy(
	scores: Float64Array,
	labels: Float64Array,
	session: Uint8Array,
): Exchange<number> {
	const negated = scores.map((score) => shifted(-score));
	let total = 0n;
	for (const { written, context, take } of chunksOf(scores.length, session)) {
		// Empty lanes compare 0 < 0 and have the label 1, so they count as wrong.
		const inputs = { negated: take(negated, 0), label: take(labels, 1) };
		const { outputs } = yield* inTurns(garbleForOne(written, context, inputs), OTHER);
		const evaluated = yield NOTHING;
		total += readOutputs(written, context, [outputs, evaluated]).count?.[0] as bigint;
	}
	const { products: masks } = yield* exchanged("masked", { products: new BigUint64Array() });
	if (masks.length !== 1) throw wrongLength();
	return Number(BigInt.asUintN(COUNT_BITS, total - (masks[0] as bigint))) / scores.length;
}

/**
 * The other organization's side. It learns nothing, since it never receives the meaning of the output labels.
 * @throws AlthingError `encryption.malformed`, `mpc.*`
 */
export async function* contributeToAccuracy(scores: Float64Array, session: Uint8Array): Exchange<void> {
	const integers = scores.map(shifted);
	let masks = 0n;
	for (const { written, context, take } of chunksOf(scores.length, session)) {
		const mask = randomBytes(COUNT_BITS / 8).reduce((value, byte) => 256 * value + byte, 0);
		masks += BigInt(mask);
		const inputs = { score: take(integers, 0), mask: Float64Array.of(mask) };
		const { outputs } = yield* inTurns(evaluateFromOne(written, context, inputs), SUBMITTER);
		yield outputs;
	}
	// Reduce the sum, because the number of wrap-arounds would depend on the individual chunks.
	yield* exchanged("masked", { products: BigUint64Array.of(BigInt.asUintN(COUNT_BITS, masks)) });
}

/** Returns the size of the largest message for a test set of this size. */
export function accuracyMessageBytes(records: number): number {
	return Math.max(...bytesByTurn(countingCircuit(lanesFor(records))).flat());
}

interface Chunk {
	readonly written: WrittenCircuit;
	readonly context: Uint8Array;
	/** This chunk's part of a vector over all records, padded to the circuit's lanes. */
	take(values: Float64Array, padding: number): Float64Array;
}

function* chunksOf(records: number, session: Uint8Array): Generator<Chunk> {
	const lanes = lanesFor(records);
	const written = countingCircuit(lanes);
	for (let from = 0; from < records; from += lanes)
		yield {
			written,
			context: hashFields("althing/held-out-accuracy/1", session, from),
			take: (values, padding) => Float64Array.from({ length: lanes }, (_, i) => values[from + i] ?? padding),
		};
}

function lanesFor(records: number): number {
	return Math.min(CHUNK_RECORDS, lanesToOrder(records));
}

function shifted(score: number): number {
	return Math.round((score + MAX_SCORE) * SCALE);
}

/** Counts the lanes in which a + v > 0, that is -a < v, agrees with the label. @param lanes a power of two */
function countingCircuit(lanes: number): WrittenCircuit {
	const circuit = new ProgramCircuit(2, 2);
	const negated = circuit.numbersOf("negated", SUBMITTER, SCORE_BITS, lanes);
	const [label] = circuit.numbersOf("label", SUBMITTER, 1, lanes);
	const score = circuit.numbersOf("score", OTHER, SCORE_BITS, lanes);
	const mask = circuit.numbersOf("mask", OTHER, COUNT_BITS, 1);
	let counts: Bits = [circuit.not(circuit.xor(isLess(circuit, negated, score), label as Row))];
	for (let half = lanes / 2; half >= 1; half /= 2) {
		const [low, high] = [0, half].map((from) => counts.map((bit) => circuit.part(bit, from, half)));
		counts = add(circuit, low as Bits, high as Bits);
	}
	circuit.tell("count", add(circuit, counts, mask).slice(0, COUNT_BITS), mask[0] as Row);
	return circuit.written();
}

/** Runs a garbled circuit party, whose messages are indexed by party, over the channel to one peer. */
async function* inTurns<Result>(party: GarbledExchange<Result>, peer: number): Exchange<Result> {
	let step = party.next();
	while (step.done !== true) {
		const received = yield step.value[peer] as Uint8Array;
		step = party.next(peer === OTHER ? [NOTHING, received] : [received, NOTHING]);
	}
	return step.value;
}
