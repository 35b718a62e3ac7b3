/**
 * Gaussian differential privacy (Dong, Roth, Su 2022) for empirical privacy audits: conversion between mu and
 * epsilon.
 */
import { AlthingError } from "#crypto/error.ts";
import { gaussianEpsilon, gaussianNoiseMultiplier } from "./gaussian.ts";

/**
 * Returns the largest mu for which mu-GDP implies (epsilon, delta)-DP.
 * @throws AlthingError `audit.bad_argument` unless epsilon >= 0 and 0 < delta < 1
 */
export function gaussianMu(epsilon: number, delta: number): number {
	if (!(epsilon >= 0 && epsilon < Number.POSITIVE_INFINITY && delta > 0 && delta < 1)) {
		throw new AlthingError(
			"audit.bad_argument",
			`No Gaussian mechanism has epsilon ${epsilon} and delta ${delta}. Epsilon must be at least 0, and delta strictly between 0 and 1.`,
		);
	}
	return 1 / gaussianNoiseMultiplier(epsilon, delta);
}

/** Returns the epsilon of mu-GDP at `delta`, or 0 for mu <= 0. */
export function epsilonOfMu(mu: number, delta: number): number {
	return mu > 0 ? gaussianEpsilon(1 / mu, delta) : 0;
}
