/** Exact confidence bounds on a probability from a count (Clopper, Pearson 1934). */
import { AlthingError } from "#crypto/error.ts";
import { logBinomialLowerTail } from "./binomial.ts";

/**
 * Returns the upper bound p at which k or fewer successes out of n have probability `significance`. The true
 * probability exceeds the bound with probability at most `significance`.
 * @param k successes, an integer in [0, n]
 * @param n trials, an integer >= 1
 * @param significance in (0, 1)
 * @throws AlthingError `audit.bad_argument` for a value out of range
 */
export function clopperPearsonUpper(k: number, n: number, significance: number): number {
	if (!Number.isSafeInteger(n) || n < 1 || !Number.isSafeInteger(k) || k < 0 || k > n) {
		throw new AlthingError("audit.bad_argument", `${k} successes out of ${n} trials is not a valid count.`);
	}
	requireSignificance(significance);
	if (k === n) return 1;
	const logSignificance = Math.log(significance);
	// The tail decreases as the odds increase. Log odds of +-750 give probabilities at the limits of double
	// precision.
	let inside = -750;
	let outside = 750;
	for (let i = 0; i < 80; i++) {
		const middle = (inside + outside) / 2;
		if (logBinomialLowerTail(k, n, middle) > logSignificance) inside = middle;
		else outside = middle;
	}
	return 1 / (1 + Math.exp(-outside));
}

/** @throws AlthingError `audit.bad_argument` unless 0 < significance < 1 */
export function requireSignificance(significance: number): void {
	if (significance > 0 && significance < 1) return;
	throw new AlthingError(
		"audit.bad_argument",
		`The significance must be strictly between 0 and 1, not ${significance}.`,
	);
}
