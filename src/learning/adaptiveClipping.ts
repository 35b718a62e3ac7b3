/**
 * Adaptive clipping (Andrew, Thakkar, McMahan, Ramaswamy 2021, arXiv:1905.03871). After each round, the
 * clipping norm moves geometrically toward the `targetQuantile` quantile of the per-example gradient norms.
 * The update uses only the released noisy count, so the norm is public and has no further privacy cost.
 *
 * Only exactly rounded operations are used, because every node must compute the same bits.
 */

export interface AdaptiveClippingSettings {
	/** The target fraction of examples within the clipping norm, in (0, 1). */
	readonly targetQuantile: number;
	/** eta, largest |change| of log C in one round, in (0, 1]. */
	readonly rate: number;
	readonly initialNorm: number;
}

/** The norm stays within this factor of the initial one. */
const MAX_CHANGE = 2 ** 20;

/**
 * Returns the next clipping norm, C exp(-eta (b - gamma)), with b clamped to [0, 1].
 * @param norm C, > 0
 * @param withinShare b, the noisy estimate of the fraction of examples within C
 */
export function nextClippingNorm(
	settings: AdaptiveClippingSettings,
	norm: number,
	withinShare: number,
): number {
	const { targetQuantile, rate, initialNorm } = settings;
	const share = Math.min(1, Math.max(0, withinShare));
	const next = norm * exponential(-rate * (share - targetQuantile));
	return Math.min(initialNorm * MAX_CHANGE, Math.max(initialNorm / MAX_CHANGE, next));
}

/** exp on [-1, 1] to 1e-15 by its series: Math.exp is not exactly rounded, and engines differ in its last bits. */
function exponential(x: number): number {
	let sum = 1;
	for (let k = 20; k >= 1; k--) sum = 1 + (x / k) * sum;
	return sum;
}
