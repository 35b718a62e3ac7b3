/**
 * The public knots of the quality tally's histograms. A value between two knots is split between them in proportion, so
 * the histogram keeps the exact mean (linear binning; Wand 1994).
 */

/** The distance between score knots, in log-odds. */
export const SCORE_STEP = 0.125;
/** e to the power of {@link SCORE_STEP}. */
const ODDS_RATIO = 1.1331484530668263;
const SCORE_KNOTS_A_SIDE = 96;

const oddsAbove = geometric(ODDS_RATIO, SCORE_KNOTS_A_SIDE + 1).slice(1);

/**
 * Probabilities at log-odds from -12 to 12, which resolve a rare class as well as a common one. With 0 and 1 at the ends,
 * the mean of still smaller risks is exact too.
 */
export const SCORE_KNOTS: readonly number[] = [
	0,
	...oddsAbove.map((odds) => 1 / (1 + odds)).reverse(),
	0.5,
	...oddsAbove.map((odds) => odds / (1 + odds)),
	1,
];

/** The cosine and the sine of 0.05, the angle by which the waves turn from one score knot to the next. */
const TURN = { cosine: 0.9987502603949663, sine: 0.04997916927067833 };
/** Rounding errors must not lengthen the wave beyond 1. */
const WAVE_AMPLITUDE = 1 - 2 ** -20;

/**
 * A cosine and a sine over the score knots, with a period of about 16 in log-odds. Their sums locate the bulk of a few
 * scores with far less noise than a histogram does, wherever that bulk lies.
 */
export const SCORE_WAVES: readonly [cosine: readonly number[], sine: readonly number[]] = traceWaves();

function traceWaves(): [number[], number[]] {
	const [cosines, sines] = [[WAVE_AMPLITUDE], [0]];
	while (cosines.length < SCORE_KNOTS.length) {
		const [cosine, sine] = [cosines.at(-1)!, sines.at(-1)!];
		cosines.push(cosine * TURN.cosine - sine * TURN.sine);
		sines.push(sine * TURN.cosine + cosine * TURN.sine);
	}
	return [cosines, sines];
}

/** 0, and powers of two up to 1, in widths of the label's bounds. Loose bounds only shift the occupied knots. */
export const SIZE_KNOTS: readonly number[] = [0, ...geometric(0.5, 21).reverse()];

function geometric(ratio: number, length: number): number[] {
	const powers = [1];
	while (powers.length < length) powers.push(powers.at(-1)! * ratio);
	return powers;
}

/** Returns the knot below a value, and the share of the way to the next. Values beyond the knots and NaN go to an end. */
export function placeAmong(knots: readonly number[], value: number): { knot: number; share: number } {
	let knot = 0;
	let above = knots.length - 1;
	while (above - knot > 1) {
		const middle = (knot + above) >> 1;
		if (value < knots[middle]!) above = middle;
		else knot = middle;
	}
	const share = (value - knots[knot]!) / (knots[knot + 1]! - knots[knot]!);
	return { knot, share: share < 1 ? Math.max(0, share) : 1 };
}
