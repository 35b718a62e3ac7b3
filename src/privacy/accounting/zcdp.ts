/**
 * Zero-concentrated differential privacy (zCDP): the Renyi divergence of every order a > 1 is at most rho a,
 * and rho adds under composition. Conversion uses the best real order (Canonne, Kamath, Steinke 2020, Prop. 7
 * and 12). Any order gives a valid bound, so an inexact minimum affects only tightness.
 */
import { lowestPoint } from "./numerics/goldenSection.ts";
import { requireDelta, requireEpsilon } from "./rdp.ts";

/** The search tolerance in log(a - 1). The error in the minimum is quadratic in it. */
const SETTLED = 1e-12;

/**
 * Returns the smallest epsilon for which rho-zCDP implies (epsilon, delta)-DP.
 * @param rho >= 0
 * @param delta in (0, 1)
 */
export function zcdpEpsilon(rho: number, delta: number): number {
	requireDelta(delta);
	if (rho === 0 || 2 * Math.log(delta) > Math.log(-Math.expm1(-rho))) return 0;
	return Math.max(
		0,
		minimizeOverOrders((a) => rho * a + atOrder(a, -Math.log(delta))),
	);
}

/**
 * Returns the smallest delta for which rho-zCDP implies (epsilon, delta)-DP, or 0 on underflow.
 * @param rho >= 0
 * @param epsilon >= 0
 */
export function zcdpDelta(rho: number, epsilon: number): number {
	requireEpsilon(epsilon);
	if (rho === 0) return 0;
	const logDelta = minimizeOverOrders((a) => (a - 1) * (rho * a - epsilon + atOrder(a, 0)));
	return Math.min(Math.sqrt(-Math.expm1(-rho)), Math.exp(Math.min(0, logDelta)));
}

/**
 * Returns the term that conversion at order a adds to the divergence:
 * (log(1/delta) + (a-1) log(1 - 1/a) - log a) / (a-1).
 */
function atOrder(a: number, logInverseDelta: number): number {
	return Math.log1p(-1 / a) + (logInverseDelta - Math.log(a)) / (a - 1);
}

/** Minimizes over the orders a > 1. The functions above are unimodal in log(a - 1). */
function minimizeOverOrders(value: (order: number) => number): number {
	return lowestPoint((logDown) => value(1 + Math.exp(logDown)), Math.log(1e-10), Math.log(1e15), SETTLED)
		.value;
}
