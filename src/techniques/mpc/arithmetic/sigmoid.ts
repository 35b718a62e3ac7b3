/** Polynomial approximations of the sigmoid, for training under MPC. */
import type { Numbers } from "./numbers.ts";

/** The polynomial approximates the sigmoid for |z| up to this value. */
export const SIGMOID_RANGE = 8;
/** The fractional bits of the polynomial's coefficients. */
const COEFFICIENT_BITS = 12;

/**
 * Approximates the sigmoid on [-8, 8] by its least-squares cubic, 1/2 + 1.20096 (z / 8) - 0.81562 (z / 8)^3
 * (Kim et al. 2018). The error is at most 0.115. Outside that interval the cubic turns around and leaves [0,
 * 1]. Rounds: 2. Openings: 2 per element.
 */
export function sigmoid(z: Numbers): Numbers {
	return sigmoidWithSlope(z).value;
}

/**
 * Like {@link sigmoid}, with the derivative at z. That takes 1 more opening, in the round after the square.
 */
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

/** Bounds the polynomial and its derivative for scores up to `magnitude`, which is at least 8. */
export function sigmoidBounds(magnitude: number): { readonly value: number; readonly slope: number } {
	return {
		value: 0.5 + 0.1502 * magnitude + 0.0016 * magnitude ** 3,
		slope: 0.1502 + 0.0048 * magnitude ** 2,
	};
}

/**
 * The successive bounds d to which scores are folded. u - 4/27 u^3 / d^2 is at most d for u up to 2 d, above
 * 0.8 d for u from d to 2 d, and close to u for small u (Cheon, Kim and Park 2022).
 */
const FOLDS = [128, 64, 32, 16, 8, 5];
/** The largest score that the folding handles. */
export const WIDE_RANGE = 256;

/**
 * Approximates the sigmoid to within 0.011 on [-256, 256], at a tenth of the cost of comparisons. Scores are
 * folded into [-5, 5], preserving their sign, and then passed through a quintic. Rounds: 15. Openings: 15 per
 * element.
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
