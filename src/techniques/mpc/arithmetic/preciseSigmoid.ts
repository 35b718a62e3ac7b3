/**
 * A sigmoid that needs no comparisons and is accurate in its tails.
 *
 * A probability is kept as a pair (a, b) that represents a / (a + b). Squaring both doubles the log-odds
 * exactly, and a common factor changes nothing. So the score is scaled down to where a cubic is accurate, and
 * the pair is squared back up. Steps of Goldschmidt's division keep a + b near 1 on the way, and make it 1 at
 * the end.
 */
import { Numbers } from "./numbers.ts";

/** The fractional bits of a probability. */
export const PROBABILITY_BITS = 30;
/** Up to this bound, the cubic preserves the sign and most of the magnitude of the log-odds. */
const CUBIC_RANGE = 1.5;
/** Leaves room for rounding errors in ranges. */
const SLACK = 1.05;

/** The pair, and public bounds of its sum. */
interface Odds {
	readonly a: Numbers;
	readonly b: Numbers;
	readonly least: number;
	readonly largest: number;
}

/**
 * Returns the smallest score range that {@link preciseSigmoid} supports and that covers `magnitude`: 192,
 * 384, 768, ...
 */
export function sigmoidRange(magnitude: number): number {
	return CUBIC_RANGE * 2 ** Math.max(7, Math.ceil(Math.log2(magnitude / CUBIC_RANGE)));
}

/**
 * Computes 1 / (1 + exp(-z)). Among three parties the error is below 10^-6, and below 10^-7 in the tails.
 * Rounds: 22 for the smallest range, plus 2 for each doubling. Openings: twice as many per element.
 * @param range from {@link sigmoidRange}; no score exceeds it by more than 1%
 */
export function preciseSigmoid(z: Numbers, range: number): Numbers {
	const halvings = Math.round(Math.log2(range / CUBIC_RANGE));
	const y = z.asFraction(z.fraction + halvings);
	// tanh y = y - y^3 / 3 to fourth order.
	const third = y.timesPublic(-1 / 3, PROBABILITY_BITS).withFraction(PROBABILITY_BITS);
	const tanh = y.times(y.times(third, PROBABILITY_BITS, 1).plus(1), PROBABILITY_BITS - 1, 1);
	const half = tanh.asFraction(PROBABILITY_BITS);
	let odds: Odds = { a: half.plus(0.5), b: half.negated().plus(0.5), least: 1, largest: 1 };
	// The pair's log-odds are 2 y, so one halving is undone already.
	for (let left = halvings - 1; left > 0; left--) {
		odds = normalized(squared(odds));
		if (odds.largest > 2 * odds.least) odds = normalized(odds);
	}
	while (odds.largest > odds.least * (1 + 2 ** -22)) odds = normalized(odds);
	return odds.a.timesPublic(2 / (odds.least + odds.largest), PROBABILITY_BITS).withFraction(PROBABILITY_BITS);
}

function squared({ a, b, least, largest }: Odds): Odds {
	const square = (x: Numbers) => x.times(x, PROBABILITY_BITS, SLACK);
	return { a: square(a), b: square(b), least: least ** 2 / 2, largest: largest ** 2 };
}

/**
 * Multiplies both values by least + largest - (a + b), and by the power of two that scales the largest sum
 * into (1/2, 1].
 */
function normalized({ a, b, least, largest }: Odds): Odds {
	const { circuit } = a;
	const ends = BigInt(Math.round((least + largest) * 2 ** PROBABILITY_BITS));
	const difference = circuit.combine(
		[
			[a.vector, -1n],
			[b.vector, -1n],
		],
		ends,
	);
	const peak = ((least + largest) / 2) ** 2;
	const doublings = Math.floor(-Math.log2(peak));
	const factor = new Numbers(circuit, difference, PROBABILITY_BITS - doublings, { least: 0n, largest: ends });
	return {
		a: a.times(factor, PROBABILITY_BITS, SLACK),
		b: b.times(factor, PROBABILITY_BITS, SLACK),
		least: least * largest * 2 ** doublings,
		largest: peak * 2 ** doublings,
	};
}
