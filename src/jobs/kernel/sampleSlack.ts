/** What the refusal of oversized samples costs in delta. Accounts are charged the looser `sampleTailOver`. */
import { maxSampleSize } from "./recordReach.ts";

/** Covers floating-point error in the exponent, for batches of up to 10^12 units. */
const MARGIN = 1.01;

/**
 * Returns the delta that one sample adds at one participant.
 *
 * Let K be the largest size, and fix which of the other units are sampled. With fewer than K of them, neither neighbor
 * refuses, and the sensitivity holds. With more, both refuse. With exactly K, they differ only if the unit is sampled too.
 * By joint convexity, delta grows by at most q Pr[Binomial(n, q) = K]. That increases with n and q, as K is above the mean.
 * By Stirling's bounds, the probability is at most exp(-n KL(K / n, q)) / sqrt(2 pi K (1 - K / n)).
 * @param expectedBatch at least `rate` times the participant's units
 */
export function sampleSlack(expectedBatch: number, rate: number): number {
	const largest = Math.floor(maxSampleSize(expectedBatch));
	const units = Math.min(Math.ceil(expectedBatch / rate), Number.MAX_SAFE_INTEGER);
	if (units <= largest) return 0;

	const share = largest / units;
	const divergence =
		largest * Math.log(share / rate) + (units - largest) * (Math.log1p(-share) - Math.log1p(-rate));
	return (MARGIN * rate * Math.exp(-divergence)) / Math.sqrt(2 * Math.PI * largest * (1 - share));
}
