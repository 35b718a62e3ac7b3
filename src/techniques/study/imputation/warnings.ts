/** The warnings of an imputed fit. */

import type { Fit } from "../contract/answer.ts";
import type { Finding } from "../contract/finding.ts";
import { createFinding } from "../findings/shared.ts";
import type { Completed } from "./chain.ts";
import { MIN_SKEWNESS } from "./gappyNumber.ts";
import { MAX_SWEEPS } from "./imputeKey.ts";
import type { Survey } from "./survey.ts";

/** Gaps lie apart from the known values if their means differ by this many deviations, and this many standard errors. */
const [MIN_SHIFT, MIN_SHIFT_ERRORS] = [0.25, 2];
/**
 * In simulated Cox models, a coefficient shrinks by about this share, times its column's share of gaps, times the
 * variance of the linear predictor. A bias of half a standard error lowers a 95 % interval's coverage to 92 %.
 */
const [SHRINKAGE, MAX_BIAS_ERRORS] = [0.18, 0.5];

export function unsettledWarnings({ sweeps, unsettled }: Completed): Finding[] {
	if (unsettled.length === 0) return [];
	const more = Math.min(MAX_SWEEPS, Math.max(50, 3 * sweeps));
	return [
		createFinding("study.imputation_unsettled", {
			columns: unsettled,
			sweeps,
			...(sweeps < MAX_SWEEPS && { advisedSweeps: more }),
		}),
	];
}

/** Warns of the terms that the imputation models lack. Those of a complete column bias the imputed ones too. */
export function curvedTermWarnings({ variables, pool }: Survey): Finding[] {
	const interactions = pool.design.terms.filter(
		({ columns, label }) => columns.length > 1 && label.includes(":"),
	);
	const curved = variables.filter(({ column, levels, scale }) =>
		levels ? interactions.some(({ columns }) => columns.includes(column.name)) : !scale.isLinear,
	);
	if (curved.length === 0) return [];
	return [createFinding("study.imputed_curve", { columns: curved.map(({ column }) => column.name) })];
}

/** Warns of skewed numbers whose gaps lie where donors are sparse, so that their values rest on the linear model. */
export function skewWarnings({ shapes }: Completed): Finding[] {
	const skewed = shapes.filter(({ variable: { observed, missing }, skewness, shift }) => {
		const least = Math.max(MIN_SHIFT, MIN_SHIFT_ERRORS * Math.sqrt(1 / observed + 1 / missing));
		return Math.abs(skewness) > MIN_SKEWNESS && Math.abs(shift) > least;
	});
	if (skewed.length === 0) return [];
	return [
		createFinding("study.imputed_skew", { columns: skewed.map(({ variable }) => variable.column.name) }),
	];
}

/**
 * Warns where a hazard or a log link has strong effects. A regression on the outcome then only approximates a column's
 * distribution (White and Royston, 2009).
 * @param coefficients the pooled ones
 */
export function strongEffectWarnings(
	{ variables, pool }: Survey,
	{ ratio }: Fit,
	coefficients: Fit["coefficients"],
): Finding[] {
	if (ratio === undefined || ratio === "odds") return [];

	const effects = pool.design.terms.map(({ label, columns }, at) => {
		const { estimate, standardError } = coefficients.find(({ term }) => term === label) ?? {};
		const gappy = variables.find(({ column, missing }) => missing > 0 && columns.includes(column.name));
		const share = gappy ? gappy.missing / pool.records : 0;
		// The placeholders in the gaps hardly add to a term's spread.
		const variance = ((estimate ?? 0) * pool.terms[at]!.spread) ** 2 / (1 - share);
		return { gappy, share, variance, errors: Math.abs((estimate ?? 0) / (standardError ?? 1)) };
	});
	const variance = effects.reduce((sum, effect) => sum + effect.variance, 0);
	const names = effects.flatMap(({ gappy, share, errors }) =>
		gappy && SHRINKAGE * share * variance * errors > MAX_BIAS_ERRORS ? [gappy.column.name] : [],
	);
	if (names.length === 0) return [];
	return [createFinding("study.imputed_strong_effect", { columns: [...new Set(names)] })];
}
