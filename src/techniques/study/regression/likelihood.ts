/** The sums and the table of coefficients of a model that supplies each record's log likelihood and its derivatives. */
import { addOuterProduct, multiply, packedLength, transpose } from "#src/statistics/matrices.ts";
import type { ExactSum, RowWeights, Steps } from "../contract/analysis.ts";
import type { Fit } from "../contract/answer.ts";
import { valuesFrom } from "../contract/scan.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { createFinding } from "../findings/shared.ts";
import type { Frame } from "../formula/types.ts";
import { describeSample, exceedsPrecision, nameErrors, warnOfErrors } from "./fitEnding.ts";
import { errorsOf } from "./glmFit.ts";
import type { Guarded } from "./guards.ts";
import type { GlmSpec } from "./keys.ts";
import { type Point, type Solution, whiten } from "./newton.ts";
import { type ScoreReader, sumClusterScores, sumSandwich, sumUnitScores } from "./robustErrors.ts";
import { waldTable } from "./wald.ts";

/** Adds residual × direction to a record's score, and variance × direction × directionᵀ to its information matrix. */
export type AddPiece = (direction: Float64Array, residual: number, variance: number) => void;

/** The sums divide the weights by their mean. */
export interface RowModel {
	readonly data: Guarded;
	/** Returns a function that gives one row's unweighted log likelihood, and passes its derivatives to `add`. */
	readRows(frame: Frame, parameters: Float64Array): (row: number, add: AddPiece) => number;
}

/** The coefficients that a fit reports, as a function of the solver's parameters. */
interface Reported {
	readonly names: readonly string[];
	readonly estimates: Float64Array;
	/** The square matrix of their derivatives by the parameters. */
	readonly jacobian: Float64Array;
}

/** Returns the log likelihood, the score and the packed information matrix, in the coordinates of the point's basis. */
export function sumDerivatives(
	{ data, readRows }: RowModel,
	{ beta, basis }: Point,
	table: StudyTable,
): Float64Array {
	const frame = data.frameOf(table);
	const evaluate = readRows(frame, beta);
	const sums = new Float64Array(1 + beta.length + packedLength(beta.length));
	const z = new Float64Array(beta.length);
	let weight = 0;
	const add: AddPiece = (direction, residual, variance) => {
		whiten(direction, basis, z);
		for (let j = 0; j < z.length; j++) sums[1 + j]! += weight * residual * z[j]!;
		addOuterProduct(sums, z, weight * variance, 1 + z.length);
	};

	for (let row = 0; row < frame.rows; row++) {
		weight = frame.weight[row]! / data.weight.mean;
		const logLikelihood = evaluate(row, add);
		sums[0]! += weight * logLikelihood;
	}
	return sums;
}

/** Sums the robust errors if the fit needs them. Every coefficient of the result has a `ratio`. */
export function* describeSolution(
	model: RowModel,
	solution: Solution,
	{ names, estimates, jacobian }: Reported,
	{
		spec,
		setting,
		weights,
	}: { spec: Pick<GlmSpec, "errors">; setting: StudySetting; weights?: RowWeights | undefined },
): Steps<ExactSum, Fit & { readonly aic?: number }> {
	const { data } = model;
	const { design, errorClusters } = data;
	const { needsRobust, isRobust } = errorsOf(spec, data, weights);
	const bread = multiply(jacobian, solution.basis);
	const inverse = multiply(bread, transpose(bread));
	const { covariance, error } = isRobust
		? yield* sumRobustCovariance(model, solution, bread)
		: { covariance: inverse.map((entry) => entry / data.weight.mean), error: 0 };

	const isImprecise = exceedsPrecision(solution, inverse, { covariance, error });
	const degreesOfFreedom = errorClusters && errorClusters.clusters - 1;
	const logLikelihood = data.weight.mean * solution.logLikelihood;
	return {
		...describeSample(data, setting),
		...waldTable(names, estimates, covariance, { degreesOfFreedom, hasRatio: true }),
		errors: nameErrors(data, isRobust),
		...(errorClusters && { errorClusters, degreesOfFreedom: degreesOfFreedom! }),
		references: design.references,
		...(weights === undefined && { logLikelihood, aic: 2 * (names.length - logLikelihood) }),
		warnings: [
			...data.warnings,
			...(isImprecise ? [createFinding("study.imprecise")] : []),
			...warnOfErrors({ needsRobust, isRobust }, weights),
		],
	};
}

function sumRobustCovariance({ data, readRows }: RowModel, { beta, basis }: Solution, bread: Float64Array) {
	const read: ScoreReader = (table) => {
		const frame = data.frameOf(table);
		const evaluate = readRows(frame, beta);
		return {
			frame,
			addScore(row, score) {
				const weight = frame.weight[row]! / data.weight.mean;
				evaluate(row, (direction, residual) => {
					for (let j = 0; j < score.length; j++) score[j]! += weight * residual * direction[j]!;
				});
			},
		};
	};
	const productsIn = (whitener: Float64Array) =>
		data.errorClusters
			? valuesFrom(() => sumClusterScores(read, data, basis, whitener))
			: { local: (table: StudyTable) => sumUnitScores(read, table, basis, whitener) };
	return sumSandwich(productsIn, bread, 1, data.organizations);
}
