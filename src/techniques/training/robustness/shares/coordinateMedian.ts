/**
 * The median of every coordinate, found digit by digit: sites vote, coordinate by coordinate, on whether their number
 * reaches a threshold, and opened is whether enough of them do. No count is, and no vote.
 *
 * What is opened tells no more than the median, which says for itself which thresholds it reaches: so the next digit's
 * thresholds can be public, and a site votes in the clear of its own number. Whoever votes as no number would moves the
 * median no farther than by a number: at every threshold the votes of the others decide unless they are divided. It
 * does learn, for each of a coordinate's 12 thresholds, whether the honest votes reach a count that it chooses within f
 * of the majority. Each digit is the output of a stage, which is opened once; the disclosure statement names them.
 *
 * Whether a sum s of votes reaches t: (s - t + c) r^2 is opened, r a random element that nobody knows. It is a random
 * square, or a random one of the others, as s - t + c is a square or not; and c is such that the {@link REACH} numbers
 * from c on are squares, and as many before it are not (after Feige, Kilian and Naor 1994). An opening, and two
 * that need no votes, for a comparison of however many votes.
 */
import type { Circuit } from "../../../mpc/circuit.ts";
import { CircuitBuilder } from "../../../mpc/circuitBuilder.ts";
import { checked } from "./checked.ts";
import { sumFigures } from "./figures.ts";
import type { Opened, SharedRule, SharedShape } from "./sharedRule.ts";
import { CODE_BITS, decodeSmallFloat, encodeSmallFloat } from "./smallFloat.ts";

/** c, modulo 2^61 - 1. */
export const CENTRE = 291_102_698n;
export const REACH = 15;
/** Sums of votes are at most REACH below their threshold, and less than that above it. */
export const MAX_VOTERS = 2 * REACH - 1;

/** Bits of a code that one computation finds. */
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
	sumFigures(circuit, shape);
	const votes = Array.from({ length: sites }, (_, party) =>
		circuit.inputBits(party, VOTES, length * THRESHOLDS),
	);
	// Of an even number of values the larger of the middle two, and for every other coordinate the smaller one.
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

/** By coordinate, the median's code as far as it is known. */
function foundDigits(length: number, opened: readonly Opened[]): Float64Array {
	const found = new Float64Array(length);
	for (const { [REACHED]: reached = [] } of opened)
		for (let i = 0; i < length; i++) {
			// Liars may have a threshold reached above one that is not: then the one below counts.
			let digit = 0;
			while (digit < THRESHOLDS && reached[i * THRESHOLDS + digit] === 1n) digit++;
			found[i] = found[i]! * 2 ** DIGIT_BITS + digit;
		}
	return found;
}
