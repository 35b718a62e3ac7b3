/**
 * Input validation in circuits. The mask of a rounding or comparison is sized for a range, and it fails to
 * hide a value outside that range. Each party's inputs are therefore validated before they are combined with
 * any other party's. A verdict then depends only on the accused party: an honest party passes whatever the
 * others share, and a cheater learns nothing from it.
 */
import { AlthingError } from "#crypto/error.ts";
import type { Range } from "../circuit.ts";
import type { CircuitBuilder, Vector } from "../circuitBuilder.ts";
import type { StageCircuit } from "../stageCircuit.ts";
import { bitsToHold, overflowOf } from "./comparison.ts";
import { Numbers, requireRoom } from "./numbers.ts";

/**
 * Returns one input per contributor, by party index. Each value is shared bit by bit, which proves that it is
 * in range.
 * @param range in units of 2^-fraction
 */
export function boundedInputs(
	circuit: StageCircuit,
	name: string,
	length: number,
	range: Range,
	fraction = 0,
): Numbers[] {
	return circuit.inputs(name, length, range).map((vector) => new Numbers(circuit, vector, fraction, range));
}

/** The element-wise sum of all organizations' vectors. */
export function addVectors(vectors: readonly Numbers[]): Numbers {
	return vectors.reduce((sum, one) => sum.plus(one));
}

/**
 * A party's inputs, released only if an equation among them holds. Otherwise the computation ends and names the party.
 * Rounds: 1. Two parties skip the check.
 * @param zeros computed from that party's inputs alone, and 0 throughout if it is honest
 */
export function heldToZeros(inputs: readonly Numbers[], zeros: Vector, party: number): readonly Numbers[] {
	const { circuit } = inputs[0]!;
	if (!circuit.checksInputs) return inputs;
	const verdict = circuit.open(zeros);
	return inputs.map(
		({ vector, fraction, range }) =>
			new Numbers(circuit, circuit.require(vector, verdict, party), fraction, range),
	);
}

/**
 * The sum of all organizations' counts of records. No count is negative, and each organization's counts add up to its input
 * `total`, which is at most `largest`. So any sum of different counts is in the range of the result, too.
 */
export function sumOfCounts(
	circuit: StageCircuit,
	name: string,
	length: number,
	largest: number,
	total = "records",
): Numbers {
	const range = { least: 0n, largest: BigInt(largest) };
	const counts = boundedInputs(circuit, name, length, range);
	const totals = boundedInputs(circuit, total, 1, range);
	return addVectors(
		counts.flatMap((own, party) => heldToZeros([own], own.sum().minus(totals[party]!).vector, party)),
	);
}

/** The inputs that {@link sumOfCounts} asks an organization for. */
export function countInputs(
	name: string,
	counts: Float64Array,
	total = "records",
): Record<string, Float64Array> {
	return { [name]: counts, [total]: Float64Array.of(counts.reduce((sum, count) => sum + count, 0)) };
}

/** Each random projection misses a value that is too large with probability 1/2 at most. */
const PROJECTIONS = 48;
/** A projection of a vector exceeds this many times its length with probability 2 exp(-64) at most (Hoeffding). */
const PROJECTION_FACTOR = 8n;

/**
 * Vectors that are too long to share bit by bit, each released only if its Euclidean length is at most `range.largest`.
 * Otherwise the computation ends and names its owner.
 *
 * This is the test of PINE (Rothblum, Omri, Chen, Talwar 2024), with comparisons under MPC in place of its proofs.
 * Projections on random vectors of -1, 0 and 1 must be small. That bounds every element, so that the sum of squares cannot
 * wrap around the modulus and is compared exactly. A longer vector passes with probability 2^-48 at most, and an honest
 * one fails with less than 2^-85.
 *
 * Rounds: of a comparison, and 1. Openings: of 49 comparisons per vector.
 * @param inputs one for each party from `firstParty` on; all of one length, with a range that is symmetric around 0
 * @throws AlthingError `mpc.number_too_large`; `mpc.malformed_program` for another range, or another field than p127
 */
export function heldToLength(inputs: readonly Numbers[], firstParty = 0): readonly Numbers[] {
	const { circuit, length } = inputs[0]!;
	if (circuit.field !== "p127" || inputs.some(({ range }) => range.least !== -range.largest))
		throw new AlthingError(
			"mpc.malformed_program",
			"A length check needs the field p127 and a symmetric range.",
		);
	const directions = randomDirections(circuit, length);
	return inputs.map(({ vector, fraction, range }, index) => {
		const bits = bitsToHold(2n * PROJECTION_FACTOR * range.largest);
		const half = 1n << BigInt(bits - 1);
		const projections = circuit.matmul(vector, directions, { rows: 1, inner: length, columns: PROJECTIONS });
		// The elements of a vector whose projections pass are below 2^bits.
		const squares = new Numbers(
			circuit,
			circuit.matmul(vector, vector, { rows: 1, inner: length, columns: 1 }),
			0,
			{ least: 0n, largest: BigInt(length) << BigInt(2 * bits) },
		);
		const limit = range.largest ** 2n;
		requireRoom({ least: 0n, largest: limit });
		const errors = circuit.join([
			overflowOf(circuit, circuit.combine([[projections, 1n]], half), bits),
			overflowOf(circuit, circuit.combine([[squares.vector, -1n]], limit), bitsToHold(limit)),
		]);
		const bounded = circuit.requireBounded(vector, circuit.open(errors), firstParty + index);
		return new Numbers(circuit, bounded, fraction, range);
	});
}

/** A public matrix, length x PROJECTIONS, of -1, 0 and 1 with probabilities 1/4, 1/2 and 1/4, drawn after the inputs. */
function randomDirections(circuit: CircuitBuilder, length: number): Vector {
	const coins = circuit.coins(length);
	return circuit.subtract(
		circuit.bitsOf(coins, 0, PROJECTIONS),
		circuit.bitsOf(coins, PROJECTIONS, PROJECTIONS),
	);
}
