/**
 * The coordinate-wise median under MPC, found digit by digit. For each coordinate, participants vote on
 * whether their value reaches a threshold. Only whether enough of them do is opened, never a count or a vote.
 *
 * The opened bits follow from the median itself, so the next digit's thresholds can be public and each
 * participant computes its votes locally. Inconsistent votes move the median no farther than a real value
 * could, because the other votes decide each threshold unless they are split. An inconsistent voter does
 * learn, for each of a coordinate's 12 thresholds, whether the honest votes reach a count that it chooses
 * within f of the majority. Each digit is the output of one stage and is opened once; the disclosure
 * statement lists them.
 *
 * To test whether a sum s of votes reaches t, the parties open (s - t + c) r^2 for a secret random r. This is
 * a random square if s - t + c is a square, and a random non-square otherwise. c is chosen so that the
 * {@link REACH} numbers from c on are squares and as many before it are not (after Feige, Kilian and Naor
 * 1994). A comparison takes one opening, plus two that do not depend on the votes.
 */
import type { Circuit } from "#src/techniques/mpc/circuit.ts";
import { CircuitBuilder } from "#src/techniques/mpc/circuitBuilder.ts";
import { checked } from "./checked.ts";
import { sumMetrics } from "./metricSums.ts";
import type { Opened, SharedRule, SharedShape } from "./sharedRule.ts";
import { CODE_BITS, decodeSmallFloat, encodeSmallFloat } from "./smallFloat.ts";

/** c, modulo 2^61 - 1. */
export const CENTRE = 291_102_698n;
export const REACH = 15;
/** Sums of votes are at most REACH below their threshold, and less than that above it. */
export const MAX_VOTERS = 2 * REACH - 1;

/** The number of bits of a code that one computation determines. */
const DIGIT_BITS = 2;
const THRESHOLDS = 2 ** DIGIT_BITS - 1;
const DIGITS = CODE_BITS / DIGIT_BITS;

const VOTES = "votes";
const REACHED = "reached";

export const coordinateMedianSearch: SharedRule = {
	circuits: (shape) => {
		const [first, later] = [circuitOf(shape), circuitOf({ ...shape, figures: 0 })];
		return Array.from({ length: DIGITS }, (_, digit) => (digit === 0 ? first : later));
	},
	inputs: ({ length }, vector, opened) => {
		const found = foundDigits(length, opened);
		const unit = 2 ** (CODE_BITS - DIGIT_BITS * (opened.length + 1));
		const votes = new Float64Array(length * THRESHOLDS);
		for (let i = 0; i < length; i++) {
			const code = encodeSmallFloat(vector[i]!);
			const base = found[i]! * 2 ** DIGIT_BITS;
			for (let k = 0; k < THRESHOLDS; k++) votes[i * THRESHOLDS + k] = code >= (base + k + 1) * unit ? 1 : 0;
		}
		return { [VOTES]: votes };
	},
	aggregate: ({ length }, opened) => foundDigits(length, opened).map(decodeSmallFloat),
};

function circuitOf(shape: SharedShape): Circuit {
	const { sites, parties, length } = shape;
	const circuit = new CircuitBuilder("p61", parties);
	sumMetrics(circuit, shape);
	const votes = Array.from({ length: sites }, (_, party) =>
		circuit.inputBits(party, VOTES, length * THRESHOLDS),
	);
	// With an even number of values, alternate by coordinate between the upper and the lower median.
	const majority = Math.ceil(sites / 2);
	const sum = circuit.combine(
		votes.map((vote) => [vote, 1n]),
		CENTRE - BigInt(majority),
	);
	const shifted =
		sites % 2 === 1
			? sum
			: circuit.subtract(
					sum,
					circuit.constant(
						Array.from({ length: length * THRESHOLDS }, (_, place) =>
							BigInt(Math.floor(place / THRESHOLDS) % 2),
						),
					),
				);
	const random = circuit.random(length * THRESHOLDS);
	circuit.outputSquares(REACHED, circuit.multiply(shifted, circuit.multiply(random, random)));
	return checked(circuit);
}

/** Returns the known digits of each coordinate's median code. */
function foundDigits(length: number, opened: readonly Opened[]): Float64Array {
	const found = new Float64Array(length);
	for (const { [REACHED]: reached = [] } of opened)
		for (let i = 0; i < length; i++) {
			// Cheaters can make a threshold pass above one that failed. The lower one decides.
			let digit = 0;
			while (digit < THRESHOLDS && reached[i * THRESHOLDS + digit] === 1n) digit++;
			found[i] = found[i]! * 2 ** DIGIT_BITS + digit;
		}
	return found;
}
