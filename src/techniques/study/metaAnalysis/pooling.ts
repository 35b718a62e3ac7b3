/** Inverse-variance pooling of one term's estimates, as `rma` and `predict` of R's metafor define it. */
import { chiSquaredTail } from "../../../statistics/distributions.ts";
import { log } from "../../../statistics/elementary.ts";
import { sumOf } from "../../../statistics/sumOf.ts";
import type { Coefficient, PooledTerm } from "../contract/answer.ts";
import { waldTable } from "../regression/wald.ts";

/** The search for tau² descends from its bound in these steps, over 24 orders of magnitude. */
const GRID_RATIO = 0.8;
const GRID_STEPS = 250;
const BISECTIONS = 60;

export interface Effect {
	readonly site: string;
	readonly estimate: number;
	/** Positive. */
	readonly variance: number;
	readonly notAdjustedFor?: readonly string[] | undefined;
}

export interface PoolingOptions {
	readonly hasRatio: boolean;
	readonly knappHartung: boolean;
}

/** @param effects at least one */
export function poolTerm(term: string, effects: readonly Effect[], options: PoolingOptions): PooledTerm {
	const all = poolEffects(term, effects, options);
	const adjusted = effects.filter(({ notAdjustedFor }) => notAdjustedFor === undefined);
	if (adjusted.length === 0 || adjusted.length === effects.length) return all;

	const { fixed, random, heterogeneity } = poolEffects(term, adjusted, options);
	return { ...all, fullyAdjusted: { fixed, random, ...(heterogeneity && { heterogeneity }) } };
}

function poolEffects(term: string, effects: readonly Effect[], options: PoolingOptions): PooledTerm {
	const { hasRatio, knappHartung } = options;
	const wald = (estimate: number, variance: number, degreesOfFreedom?: number): Coefficient =>
		waldTable([term], [estimate], [variance], { hasRatio, degreesOfFreedom }).coefficients[0]!;
	const degrees = effects.length - 1;
	const tauSquared = degrees === 0 ? 0 : remlVariance(effects);
	const [fixed, random] = [weighted(effects, 0), weighted(effects, tauSquared)];
	const studentDegrees = knappHartung && degrees > 0 ? degrees : undefined;
	const variance = (studentDegrees ? random.q / studentDegrees : 1) / random.total;
	const pooled = {
		term,
		sites: effects.map((effect, i) => ({
			site: effect.site,
			...wald(effect.estimate, effect.variance),
			fixedWeight: fixed.shares[i]!,
			randomWeight: random.shares[i]!,
			...(effect.notAdjustedFor && { notAdjustedFor: effect.notAdjustedFor }),
		})),
		fixed: wald(fixed.mean, 1 / fixed.total),
		random: wald(random.mean, variance, studentDegrees),
	};
	if (degrees === 0) return pooled;

	// Higgins and Thompson's (2002) typical variance within a site.
	const typical = degrees / (fixed.total * sumOf(fixed.shares.map((share) => share * (1 - share))));
	const { estimate, lower, upper, ratio } = wald(random.mean, variance + tauSquared, studentDegrees);
	const heterogeneity = {
		q: fixed.q,
		degreesOfFreedom: degrees,
		pValue: chiSquaredTail(fixed.q, degrees),
		tauSquared,
		iSquared: tauSquared / (tauSquared + typical),
		prediction: { estimate, lower, upper, ...(ratio && { ratio }) },
	};
	return { ...pooled, heterogeneity };
}

/** Returns the weighted mean at a variance between sites, with the restricted log likelihood and its slope, both doubled. */
function weighted(effects: readonly Effect[], tauSquared: number) {
	const weights = effects.map(({ variance }) => 1 / (variance + tauSquared));
	const total = sumOf(weights);
	const shares = weights.map((weight) => weight / total);
	const mean = sumOf(effects.map(({ estimate }, i) => shares[i]! * estimate));
	const squares = effects.map(({ estimate }, i) => weights[i]! * (estimate - mean) * (estimate - mean));
	const q = sumOf(squares);
	const likelihood = sumOf(weights.map(log)) - log(total) - q;
	const slope = sumOf(weights.map((weight, i) => weight * (squares[i]! - 1 + shares[i]!)));
	return { total, shares, mean, q, likelihood, slope };
}

/** The restricted likelihood can have several maxima, so this bisects each one on a grid, and takes the highest. */
function remlVariance(effects: readonly Effect[]): number {
	const estimates = effects.map(({ estimate }) => estimate);
	const range = Math.max(...estimates) - Math.min(...estimates);
	const isRising = (tauSquared: number) => weighted(effects, tauSquared).slope > 0;

	let best = 0;
	// The likelihood falls from here on.
	let above = 4 * range * range + Math.max(...effects.map(({ variance }) => variance));
	for (let step = 0; step < GRID_STEPS; step++, above *= GRID_RATIO) {
		let [low, high] = [above * GRID_RATIO, above];
		if (!isRising(low) || isRising(high)) continue;
		for (let halving = 0; halving < BISECTIONS; halving++) {
			const middle = (low + high) / 2;
			[low, high] = isRising(middle) ? [middle, high] : [low, middle];
		}
		if (weighted(effects, low).likelihood > weighted(effects, best).likelihood) best = low;
	}
	return best;
}
