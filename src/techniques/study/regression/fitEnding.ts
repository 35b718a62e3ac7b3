/** The parts of a result that every regression by Newton's method describes in the same way. */
import type { RowWeights } from "../contract/analysis.ts";
import type { Fit } from "../contract/answer.ts";
import type { Finding } from "../contract/finding.ts";
import type { StudySetting } from "../contract/table.ts";
import { createFinding } from "../findings/shared.ts";
import type { Guarded } from "./guards.ts";
import type { Solution } from "./newton.ts";

/** The numerical error, in standard errors, above which a fit warns. */
export const PRECISION = 1e-5;

interface Covariance {
	/** Square and row-major, like `inverse`. */
	readonly covariance: Float64Array;
	/** The rounding error of a robust covariance. */
	readonly error: number;
}

/** @param inverse the inverse of the information, in whose units the solution states its error */
export function exceedsPrecision(
	solution: Solution,
	inverse: Float64Array,
	{ covariance, error }: Covariance,
): boolean {
	const size = Math.sqrt(inverse.length);
	const shifts = Array.from({ length: size }, (_, j) => {
		const at = j * size + j;
		return solution.error * Math.sqrt(inverse[at]! / covariance[at]!);
	});
	return Math.max(error, ...shifts) > PRECISION;
}

export function describeSample(
	{ design, records, dropped, units }: Guarded,
	{ hasPersons }: StudySetting,
): Pick<Fit, "formula" | "records" | "dropped" | "persons"> {
	return { formula: design.formula, records, dropped, ...(hasPersons && { persons: units }) };
}

export function nameErrors(
	{ errorClusters, units, records }: Pick<Guarded, "errorClusters" | "units" | "records">,
	isRobust: boolean,
): Fit["errors"] {
	if (!isRobust) return "model";
	return units < records || errorClusters ? "clustered" : "robust";
}

/** Warns of model-based errors where robust ones are needed, and of weights that the errors treat as known. */
export function warnOfErrors(
	{ needsRobust, isRobust }: Readonly<Record<"needsRobust" | "isRobust", boolean>>,
	weights: RowWeights | undefined,
): Finding[] {
	return [
		...(needsRobust && !isRobust ? [createFinding("study.model_errors/glm")] : []),
		...(weights === undefined ? [] : [createFinding("study.known_weights")]),
	];
}
