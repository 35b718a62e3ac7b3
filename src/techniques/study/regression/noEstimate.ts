/** The refusals of a model that has no unique, finite estimate. */
import { AlthingError } from "../../../../crypto/error.ts";

/** A column is collinear if the earlier ones leave less than this share of its spread unexplained. */
const MIN_RESIDUAL = 2e-7;

/** Compares the basis that whitens the information with the one that whitens each column alone. */
export function refuseCollinear(terms: readonly string[], start: Float64Array, basis: Float64Array): void {
	const growth = (i: number, j: number) =>
		Math.abs(basis[i * terms.length + j]! / start[i * terms.length + i]!);
	const last = terms.findIndex((_, j) => growth(j, j) > 1 / MIN_RESIDUAL);
	if (last < 0) return;
	const involved = terms.filter((_, i) => growth(i, last) > 1e-4 * growth(last, last));
	const problem =
		involved.length === 1
			? `The term ${quoted(involved)} does not vary. Remove it`
			: `The terms ${quoted(involved)} are collinear. Remove one of them`;
	throw new AlthingError("study.collinear", `${problem} from the formula, or set \`ridge\`.`, {
		terms: involved,
	});
}

/** Names the terms that the step moves most, in units of `scales`. */
export function separation(terms: readonly string[], step: Float64Array, scales: Float64Array): AlthingError {
	const moves = scales.map((scale, j) => (terms[j] === "(Intercept)" ? 0 : Math.abs(step[j]!) * scale));
	const involved = terms.filter((_, j) => moves[j]! >= 0.1 * Math.max(...moves));
	return new AlthingError(
		"study.separation",
		`There is no finite estimate for ${quoted(involved)}, because the outcome is predicted perfectly for some records. Merge levels, remove a term, or set a larger \`ridge\`.`,
		{ terms: involved },
	);
}

export function notConverged(): AlthingError {
	return new AlthingError(
		"study.not_converged",
		`The fit did not converge. Look for extreme values and for terms that almost separate the outcomes, or set \`ridge\`.`,
	);
}

function quoted(terms: readonly string[]): string {
	return terms.map((term) => `"${term}"`).join(", ");
}
