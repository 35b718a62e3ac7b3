/**
 * The Renyi differential privacy (RDP) accountant. An event maps to a curve over orders, and curves compose
 * by addition.
 *
 * This accountant is fast and underlies the privacy filter. It is looser than the privacy loss distribution
 * (`pld/`) where both apply, and `accountant.ts` picks the better bound.
 */

import { BoundedMap } from "#crypto/boundedMap.ts";
import { AlthingError } from "#crypto/error.ts";
import type { BinomialGaussianEvent, PoissonSampledEvent, PrivacyEvent } from "./events.ts";
import { binomialGaussianRdp } from "./rdp/binomialGaussian.ts";
import { type EpsilonBound, epsilonAtOrders, logDeltaAtOrders } from "./rdp/conversion.ts";
import { mechanismRdp } from "./rdp/mechanisms.ts";
import { poissonSampledRdp } from "./rdp/poissonSampling.ts";
import { repeatAndSelectRdp } from "./rdp/repeatAndSelect.ts";

/** Consecutive multiples of `unit`. */
function range(first: number, last: number, unit: number): number[] {
	return Array.from({ length: last - first + 1 }, (_, i) => (first + i) * unit);
}

/**
 * The orders at which curves are evaluated. Orders near 1 suit large epsilons, and high orders suit tiny
 * epsilons and pure DP.
 */
export const RDP_ORDERS: readonly number[] = [
	...[1.005, 1.01, 1.02, 1.03, 1.04, 1.06, 1.08],
	...Array.from({ length: 99 }, (_, i) => (11 + i) / 10),
	...range(11, 64, 1),
	...range(33, 64, 2),
	...range(33, 64, 4),
	...[288, 320, 384, 448, 512, 640, 768, 896, 1024, 1536, 2048, 3072, 4096],
];

/**
 * A bound on the Renyi divergence in both directions at each order, by default those of {@link RDP_ORDERS}.
 */
export type RdpCurve = Float64Array;

/** Rounds up to cover the relative error of the moments, which is below 1e-11. */
const ROUNDING = 1 + 1e-10;

/**
 * Returns the RDP curve of an event. Composition adds curves pointwise (Mironov 2017, Prop. 1).
 * @throws AlthingError `privacy.unsupported_event` if no bound is known
 */
export function rdpOf(event: PrivacyEvent): RdpCurve {
	return curveOf(event, RDP_ORDERS);
}

/** {@link rdpOf} at other orders, ascending, all > 1. */
export function curveOf(event: PrivacyEvent, orders: readonly number[]): RdpCurve {
	switch (event.kind) {
		case "poissonSampled":
		case "binomialGaussian":
			return sampledCurve(event, orders);
		case "selfComposed": {
			if (event.count === 0) return new Float64Array(orders.length);
			return curveOf(event.event, orders).map((value) => value * event.count);
		}
		case "composed": {
			const total = new Float64Array(orders.length);
			for (const part of event.events) {
				const curve = curveOf(part, orders);
				for (let i = 0; i < total.length; i++) total[i]! += curve[i]!;
			}
			return total;
		}
		case "repeatAndSelect":
			return repeatAndSelectRdp(curveOf(event.event, orders), event, orders).map((value) => value * ROUNDING);
		default:
			return Float64Array.from(orders, (order) => mechanismRdp(event, order) * ROUNDING);
	}
}

const CURVE_CACHE_SIZE = 256;
const curveCache = new BoundedMap<string, RdpCurve>(CURVE_CACHE_SIZE);

function sampledCurve(
	event: PoissonSampledEvent | BinomialGaussianEvent,
	orders: readonly number[],
): RdpCurve {
	if (event.kind === "poissonSampled" && event.samplingProbability === 1) return curveOf(event.event, orders);
	const key = orders === RDP_ORDERS ? JSON.stringify(event) : undefined;
	const known = key === undefined ? undefined : curveCache.get(key);
	if (known !== undefined) return known.slice();
	const exact =
		event.kind === "poissonSampled"
			? poissonSampledRdp(event.event, event.samplingProbability, orders)
			: binomialGaussianRdp(event, orders);
	const curve = exact.map((value) => value * ROUNDING);
	if (key !== undefined) curveCache.set(key, curve.slice());
	return curve;
}

/**
 * Returns the smallest epsilon over the orders for which the curve implies (epsilon, delta)-DP. Valid only
 * for parameters fixed in advance.
 * @param delta in (0, 1)
 * @throws AlthingError `privacy.bad_delta` otherwise
 */
export function epsilonFromRdp(
	curve: RdpCurve,
	delta: number,
	orders: readonly number[] = RDP_ORDERS,
): EpsilonBound {
	requireDelta(delta);
	return epsilonAtOrders(curve, Math.log(delta), orders);
}

/** Delta at an epsilon, and the order that gave it. */
export interface DeltaBound {
	readonly delta: number;
	readonly order: number;
}

/**
 * Returns the smallest delta over the orders for which the curve implies (epsilon, delta)-DP, inverting
 * {@link epsilonFromRdp}.
 * @param epsilon >= 0
 * @throws AlthingError `privacy.bad_epsilon` otherwise
 */
export function deltaFromRdp(
	curve: RdpCurve,
	epsilon: number,
	orders: readonly number[] = RDP_ORDERS,
): DeltaBound {
	requireEpsilon(epsilon);
	const { logDelta, order } = logDeltaAtOrders(curve, epsilon, orders);
	return { delta: Math.exp(logDelta), order };
}

/** @throws AlthingError `privacy.bad_delta` unless delta is in (0, 1) */
export function requireDelta(delta: number): void {
	if (!(delta > 0 && delta < 1)) {
		throw new AlthingError("privacy.bad_delta", `Delta must be strictly between 0 and 1, not ${delta}.`, {
			delta,
		});
	}
}

/** @throws AlthingError `privacy.bad_epsilon` unless epsilon is finite and >= 0 */
export function requireEpsilon(epsilon: number): void {
	if (!(epsilon >= 0 && epsilon < Number.POSITIVE_INFINITY)) {
		throw new AlthingError("privacy.bad_epsilon", `Epsilon must be at least 0 and finite, not ${epsilon}.`, {
			epsilon,
		});
	}
}
