/** Which jobs count as one query, for `policy.maximumQueryEpsilon`. */
import type { Specification } from "../jobs/specification.ts";
import { traitsOf } from "./techniques.ts";

/** Programs of secure computations that train a model. Like other training jobs, they are no query. */
const TRAINING_PROGRAMS: ReadonlySet<unknown> = new Set([
	"linear_regression",
	"logistic_regression",
	"perceptron",
]);

/**
 * The epsilon of a job that computes a statistic, by whichever technique; infinite for a query job without noise.
 * @returns undefined for training, and for other jobs without noise, which the rule for exact disclosures governs
 */
export function queryEpsilonOf(spec: Specification): number | undefined {
	const epsilon = traitsOf(spec).promise?.epsilon;
	if (spec.technique === "query") return epsilon ?? Number.POSITIVE_INFINITY;
	const { program } = spec as { readonly program?: { readonly name?: string } };
	const isStatistic =
		spec.technique === "psi" || (program !== undefined && !TRAINING_PROGRAMS.has(program.name));
	return isStatistic ? epsilon : undefined;
}
