import { createRefusal } from "../findings/shared.ts";
import type { StudyRefusal } from "../findings/table.ts";

/** A column is collinear if the earlier ones leave less than this share of its spread unexplained. */
const MIN_RESIDUAL = 2e-7;

/** Compares the basis that whitens the information with the one that whitens each column alone. */
export function refuseCollinear(terms: readonly string[], start: Float64Array, basis: Float64Array): void {
	const growth = (i: number, j: number) =>
		Math.abs(basis[i * terms.length + j]! / start[i * terms.length + i]!);
	const last = terms.findIndex((_, j) => growth(j, j) > 1 / MIN_RESIDUAL);
	if (last < 0) return;
	const involved = terms.filter((_, i) => growth(i, last) > 1e-4 * growth(last, last));
	throw createRefusal("study.collinear/terms", { terms: involved });
}

/** Names the terms that the step moves most, in units of `scales`. */
export function separation(terms: readonly string[], step: Float64Array, scales: Float64Array): StudyRefusal {
	const moves = scales.map((scale, j) => (terms[j] === "(Intercept)" ? 0 : Math.abs(step[j]!) * scale));
	const involved = terms.filter((_, j) => moves[j]! >= 0.1 * Math.max(...moves));
	return createRefusal("study.separation/terms", { terms: involved });
}

export function notConverged(): StudyRefusal {
	return createRefusal("study.not_converged/fit");
}
