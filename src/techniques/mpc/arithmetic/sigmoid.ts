/** Polynomial approximations of the sigmoid, for training under MPC. */
import type { Numbers } from "./numbers.ts";

/** Where the polynomial stands for the sigmoid. */
export const SIGMOID_RANGE = 8;
/** Of the polynomial's coefficients. */
const COEFFICIENT_BITS = 12;

/**
 * 1 / (1 + exp(-z)) for z in [-8, 8], by the polynomial of degree 3 that is nearest to it there in the mean square,
 * which differs by 0.115 at most (Kim et al. 2018 train with it on encrypted records):
 * 1/2 + 1.20096 (z / 8) - 0.81562 (z / 8)^3. Beyond [-8, 8] it turns around and leaves [0, 1].
 * Rounds: 2. Openings: 2 an element.
 */
export function sigmoid(z: Numbers): Numbers {
	return sigmoidWithSlope(z).value;
}

/** The same, with its derivative at z: 1 opening more, 1 round later than the square. */
export function sigmoidWithSlope(z: Numbers): { readonly value: Numbers; readonly slope: () => Numbers } {
	const { fraction } = z;
	const share = z.asFraction(fraction + 3);
	const square = share.times(share, fraction);
	const ratio = square.timesPublic(-0.81562, COEFFICIENT_BITS).plus(1.20096);
	return {
		value: share.times(ratio, fraction).plus(0.5),
		slope: () =>
			square
				.timesPublic(-3 * 0.81562, COEFFICIENT_BITS)
				.plus(1.20096)
				.asFraction(fraction + COEFFICIENT_BITS + 3)
				.withFraction(fraction),
	};
}

/** What the polynomial and its derivative are at most for scores up to a magnitude of at least 8. */
export function sigmoidBounds(magnitude: number): { readonly value: number; readonly slope: number } {
	return {
		value: 0.5 + 0.1502 * magnitude + 0.0016 * magnitude ** 3,
		slope: 0.1502 + 0.0048 * magnitude ** 2,
	};
}

/**
 * Lengths that scores are folded to, one after the other: u - 4/27 u^3 / d^2 is at most d for u up to 2 d, above 0.8 d for
 * u from d on, and nearly u where that is small (Cheon, Kim and Park 2022).
 */
const FOLDS = [128, 64, 32, 16, 8, 5];
/** Scores that are folded whole. */
export const WIDE_RANGE = 256;

/**
 * The sigmoid for scores of any size that training comes to, within 0.011 for z in [-256, 256]: scores are folded into
 * [-5, 5], where they stay on their side, and a polynomial of degree 5 does the rest. A tenth of what comparisons cost.
 * Rounds: 15. Openings: 15 an element.
 */
export function wideSigmoid(z: Numbers): Numbers {
	const { fraction } = z;
	let folded = z;
	for (const length of FOLDS) {
		const doublings = Math.ceil(Math.log2(length));
		const share = folded.asFraction(fraction + doublings);
		const ratio = share
			.times(share, fraction, 4)
			.timesPublic((-4 / 27) * (2 ** doublings / length) ** 2, COEFFICIENT_BITS)
			.plus(1);
		folded = folded.times(ratio, fraction, 1.01 * length);
	}
	const share = folded.asFraction(fraction + 3);
	const square = share.times(share, fraction, 1);
	const higher = square.times(square.timesPublic(6.24832, COEFFICIENT_BITS).plus(-5.11123), fraction, 8);
	return share.times(higher.plus(1.85955), fraction, 2).plus(0.5);
}
