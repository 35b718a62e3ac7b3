/**
 * Reproduces the reference library's RDP of the Poisson-subsampled Gaussian at fractional orders.
 *
 * dp_accounting evaluates a series from Mironov, Talwar and Zhang (2019, sec. 3.3) whose binomial
 * coefficients alternate in sign beyond the order, but it adds their absolute values. Its result therefore
 * exceeds the true divergence (by 57% at q = 0.1, sigma = 2, order 1.1), or is missing if the sum does not
 * converge. Evaluating the same sum lets the check distinguish such a reference value from a real
 * disagreement. Budgets are never charged with it.
 */

import { logAdd } from "../../src/privacy/accounting/rdp/mechanisms.ts";
import { logNormalTail } from "../../src/statistics/normal.ts";

const MAX_TERM_COUNT = 1000;

/** Returns the library's value at a non-integer order, or Infinity if its series does not converge. */
export function libraryFractionalRdp(q: number, sigma: number, order: number): number {
	const boundary = sigma * sigma * Math.log(1 / q - 1) + 0.5;
	const variance = 2 * sigma * sigma;
	let total = Number.NEGATIVE_INFINITY;
	let last: readonly [number, number] = [Number.NEGATIVE_INFINITY, Number.NEGATIVE_INFINITY];
	let logChoose = 0;
	for (let i = 0; i < MAX_TERM_COUNT; i++) {
		if (i > 0) logChoose += Math.log(Math.abs(order - i + 1) / i);
		const j = order - i;
		const below =
			logChoose +
			i * Math.log(q) +
			j * Math.log1p(-q) +
			(i * i - i) / variance +
			logNormalTail((i - boundary) / sigma);
		const above =
			logChoose +
			j * Math.log(q) +
			i * Math.log1p(-q) +
			(j * j - j) / variance +
			logNormalTail((boundary - j) / sigma);
		total = logAdd(total, logAdd(below, above));
		if (below < last[0] && above < last[1] && Math.max(below, above) < total - 30) return total / (order - 1);
		last = [below, above];
	}
	return Number.POSITIVE_INFINITY;
}
