/**
 * Converts an RDP curve to (epsilon, delta)-DP at the best order. This is valid only for parameters fixed in
 * advance. For adaptive choices, use `filter.ts`.
 *
 * At order a, delta = e^((a-1)(r - epsilon)) (1 - 1/a)^(a-1) / a (Canonne, Kamath, Steinke 2020, Prop. 12).
 * In addition, delta <= sqrt(1 - e^-r) at any epsilon, because the KL divergence is at most r and bounds the
 * total variation (Bretagnolle, Huber 1979).
 */

/** Best epsilon and the order that gave it. */
export interface EpsilonBound {
	readonly epsilon: number;
	readonly order: number;
}

/** Best delta and the order that gave it. */
export interface DeltaBound {
	readonly logDelta: number;
	readonly order: number;
}

/**
 * Returns the smallest epsilon over the orders.
 * @param curve the RDP at each of `orders`
 * @param logDelta the logarithm of a delta in (0, 1)
 */
export function epsilonAtOrders(
	curve: Float64Array,
	logDelta: number,
	orders: readonly number[],
): EpsilonBound {
	let best: EpsilonBound = { epsilon: Number.POSITIVE_INFINITY, order: orders[0]! };
	for (let i = 0; i < orders.length; i++) {
		const order = orders[i]!;
		const rdp = curve[i]!;
		const isFree = 2 * logDelta > Math.log(-Math.expm1(-rdp));
		const epsilon = isFree
			? 0
			: Math.max(0, rdp + Math.log1p(-1 / order) - (logDelta + Math.log(order)) / (order - 1));
		if (epsilon < best.epsilon) best = { epsilon, order };
	}
	return best;
}

/**
 * Returns the smallest delta over the orders, which is at most 1.
 * @param epsilon >= 0
 */
export function logDeltaAtOrders(
	curve: Float64Array,
	epsilon: number,
	orders: readonly number[],
): DeltaBound {
	let best: DeltaBound = { logDelta: 0, order: orders[0]! };
	for (const [i, order] of orders.entries()) {
		const rdp = curve[i]!;
		const logDelta = Math.min(
			0.5 * Math.log(-Math.expm1(-rdp)),
			(order - 1) * (rdp - epsilon + Math.log1p(-1 / order)) - Math.log(order),
		);
		if (logDelta < best.logDelta) best = { logDelta, order };
	}
	return best;
}
