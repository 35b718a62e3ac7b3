/**
 * Stochastic rounding to one of the two nearest integers. It is unbiased, so coarse grids do not lose small
 * updates, and errors average out across participants and rounds.
 *
 * Theorem (sensitivity). Let u and v be real vectors with |u - v|_2 <= c, rounded with the same random words.
 * With probability at least 1 - beta over the words,
 *
 *     |round(u) - round(v)|_2^2 <= c^2 + d/4 + sqrt(2 ln(1/beta)) (c + sqrt(d)/2) + 2^-31 (2 c sqrt(d) + d).
 *
 * Proof. A coordinate x becomes g(x) = floor(x) + [w < 2^32 (x - floor(x))] for a uniform 32-bit w. For every
 * w, g is nondecreasing and g(x + 1) = g(x) + 1. With e = v_i - u_i, the difference Z_i = g(v_i) - g(u_i) is
 * therefore floor(e) or ceil(e). Its mean is within 2^-31 of e, allowing for the 32-bit word and the computed
 * fraction. With E_i = Z_i - e, the square Z_i^2 = e^2 + 2 e E_i + E_i^2 takes two values at most 2|e| + 1
 * apart, and its mean is at most e^2 + 1/4 + 2^-31 (2|e| + 1). The coordinates are independent, so
 * Hoeffding's inequality with sum (2|e_i| + 1)^2 <= (2c + sqrt(d))^2 gives the claim. Clamping afterward does
 * not increase distances. QED. Kairouz, Liu and Steinke (2021, arXiv:2102.06387) bound the norm of one
 * rounded vector in the same way.
 *
 * The words are independent of the data. Conditioned on them, a mechanism calibrated to this sensitivity
 * keeps its guarantee, except with probability beta. By joint convexity of the hockey-stick divergence, beta
 * adds directly to delta. Rounding is never retried, and the words need not be secret.
 */
import { type FillWords, systemWords } from "./samplers/randomWords.ts";

/** The theorem's beta, which is charged to delta for each released vector. */
export const ROUNDING_TAIL = 1e-13;
/** sqrt(2 ln(1 / beta)), rounded up. */
const TAIL_FACTOR = 7.74;

const BLOCK = 2 ** 14;

/**
 * Scales the values and rounds them stochastically, in place.
 * @param scale integer units per real unit, > 0
 */
export function roundStochastically(
	values: Float64Array,
	scale: number,
	fill: FillWords = systemWords,
): void {
	const words = new Uint32Array(Math.min(BLOCK, values.length));
	for (let start = 0; start < values.length; start += BLOCK) {
		const end = Math.min(values.length, start + BLOCK);
		fill(words);
		for (let i = start; i < end; i++) {
			const scaled = values[i]! * scale;
			const below = Math.floor(scaled);
			values[i] = words[i - start]! < (scaled - below) * 2 ** 32 ? below + 1 : below;
		}
	}
}

/**
 * Returns the theorem's L2 bound in integer units, or the worst-case bound c + sqrt(d) if that is smaller.
 * @param reach c, in integer units
 * @param length d
 */
export function roundedReach(reach: number, length: number): number {
	const root = Math.sqrt(length);
	const square =
		reach * reach + length / 4 + TAIL_FACTOR * (reach + root / 2) + 2 ** -31 * (2 * reach * root + length);
	return Math.min(reach + root, Math.sqrt(square));
}
