/**
 * Poisson sampling with a bounded batch size. Larger batches are truncated at random to `largestBatch`
 * records.
 *
 * With probability 1 - p, the other records do not fill the batch, and the step is an ordinary
 * Poisson-sampled step. Otherwise the record is included with probability q' and displaces another one, so
 * the step is analyzed under replacement (Ganesh et al. 2025, arXiv:2508.15089). The analysis allows it to be
 * known whether the batch is full.
 */
import { AlthingError } from "#crypto/error.ts";
import {
	composedBounds,
	type PldBounds,
	type RepeatedStep,
} from "#src/privacy/accounting/pld/composition.ts";
import { gaussianPair, type LossPair } from "#src/privacy/accounting/pld/lossPair.ts";
import { normalQuantileOfLogTail, normalTail } from "#src/statistics/normal.ts";

export interface TruncatedPoissonSteps {
	/** The number of records in the dataset, >= 1. */
	readonly records: number;
	/** In (0, 1). */
	readonly samplingProbability: number;
	/** Integer >= 1. */
	readonly largestBatch: number;
	/** The noise's standard deviation divided by the clipping norm. */
	readonly noiseMultiplier: number;
	readonly steps: number;
}

/**
 * Bounds epsilon at `delta` for DP-SGD with truncated batches, under add/remove adjacency.
 * @throws AlthingError `privacy.bad_event` for numbers out of range
 */
export function truncatedPoissonEpsilon(run: TruncatedPoissonSteps, delta: number): PldBounds {
	const { records, samplingProbability: q, largestBatch, noiseMultiplier, steps } = run;
	const whole = [records, largestBatch, steps].every((value) => Number.isSafeInteger(value) && value >= 1);
	if (!whole || !(q > 0 && q < 1) || !(noiseMultiplier > 0) || !(delta > 0 && delta < 1)) {
		throw new AlthingError(
			"privacy.bad_event",
			"Truncated Poisson sampling needs whole numbers of records, steps and of records in a batch, a sampling probability and a delta strictly between 0 and 1, and noise.",
		);
	}
	const full = binomialTail(records - 1, q, largestBatch);
	const cut = full === 0 ? 0 : (binomialTail(records, q, largestBatch + 1) / full) * (largestBatch / records);
	const components: RepeatedStep["components"][number][] = [
		{ pair: gaussianPair(noiseMultiplier), samplingProbability: q, weight: 1 - full },
	];
	if (full > 0) {
		const pair = replacedSampledGaussianPair(cut, noiseMultiplier / 2);
		components.push({ pair, samplingProbability: 1, weight: full });
	}
	return composedBounds([{ components, count: steps }], { delta });
}

/**
 * Returns P(Bin(n, p) >= k). Terms are summed from the smallest up, and each is computed from its neighbor.
 */
function binomialTail(n: number, p: number, k: number): number {
	if (k > n) return 0;
	const logOdds = Math.log(p) - Math.log1p(-p);
	let logTerm = n * Math.log1p(-p);
	for (let j = 0; j < k; j++) logTerm += Math.log((n - j) / (j + 1)) + logOdds;
	const terms: number[] = [];
	for (let j = k; j <= n; j++) {
		const term = Math.exp(logTerm);
		terms.push(term);
		if (j > n * p && term < 1e-18 * terms[0]!) break;
		logTerm += Math.log((n - j) / (j + 1)) + logOdds;
	}
	return Math.min(
		1,
		terms.reduceRight((sum, term) => sum + term, 0),
	);
}

/**
 * Returns the pair of a Poisson-subsampled Gaussian under replace-one adjacency: (1-q) N(0, z^2) + q N(1,
 * z^2) against (1-q) N(0, z^2) + q N(-1, z^2), in units of the add/remove sensitivity. The pair already
 * includes the sampling.
 */
function replacedSampledGaussianPair(samplingProbability: number, multiplier: number): LossPair {
	const q = samplingProbability;
	const variance = multiplier * multiplier;
	const c = q * Math.exp(-0.5 / variance);
	/**
	 * Finds the outcome x with this loss by solving c u^2 + (1-q)(1 - e^loss) u - c e^loss = 0 for
	 * u = e^(x / z^2).
	 */
	const outcomeOf = (loss: number): number => {
		if (loss < 0) return -outcomeOf(-loss);
		// Divided by e^loss, so that nothing overflows.
		const middle = -(1 - q) * Math.expm1(-loss);
		const root = Math.sqrt(middle * middle + 4 * c * c * Math.exp(-loss));
		return variance * (loss + Math.log((middle + root) / (2 * c)));
	};
	return {
		symmetric: true,
		atoms: undefined,
		spacing: undefined,
		continuous: {
			tails(loss, into) {
				const x = outcomeOf(loss) / multiplier;
				const shift = 1 / multiplier;
				into.pBelow = (1 - q) * normalTail(-x) + q * normalTail(shift - x);
				into.pAbove = (1 - q) * normalTail(x) + q * normalTail(x - shift);
				into.qBelow = (1 - q) * normalTail(-x) + q * normalTail(-x - shift);
				into.qAbove = (1 - q) * normalTail(x) + q * normalTail(x + shift);
			},
			range(logTail) {
				const x = normalQuantileOfLogTail(logTail) * multiplier + 1;
				const one = Math.log1p(q * Math.expm1((x - 0.5) / variance));
				const other = Math.log1p(q * Math.expm1((-x - 0.5) / variance));
				return { lowest: other - one, highest: one - other };
			},
		},
	};
}
