/** Inverse-variance pooling of one term's estimates, as `rma` and `predict` of R's metafor define it. */
import { chiSquaredTail } from "#src/statistics/distributions.ts";
import { estimateTauSquared, weighEffects } from "#src/statistics/randomEffects.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { Coefficient, PooledTerm } from "../contract/answer.ts";
import { waldTable } from "../regression/wald.ts";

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
	const tauSquared = degrees === 0 ? 0 : estimateTauSquared(effects);
	const [fixed, random] = [weighEffects(effects, 0), weighEffects(effects, tauSquared)];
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
