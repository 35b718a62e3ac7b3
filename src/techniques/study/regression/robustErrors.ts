/** The sandwich covariance of a fit (White, 1980; Liang and Zeger, 1986). Only `cluster()` has a small-sample factor. */

import {
	addOuterProduct,
	identity,
	invertLower,
	multiply,
	multiplyVector,
	packedLength,
	sandwich,
	sizeOf,
	unpackUpper,
} from "#src/statistics/matrices.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import { type LocalValues, type Scans, valuesFrom } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Frame } from "../formula/types.ts";
import { type GlmModel, rowReader, valuesAt } from "./glmModel.ts";
import type { Guarded } from "./guards.ts";
import { indexClusters, sumByCluster, sumSquares } from "./localClusters.ts";
import { flooredCholesky, type Point, type Solution, whiten } from "./newton.ts";
import { preciseSum } from "./preciseSum.ts";

export const MAX_ROBUST_SUMS = 3;
const SPAN = 64;

/** Returns a table's complete rows, and a function that adds one row's score to a unit's or a cluster's. */
export type ScoreReader = (table: StudyTable) => {
	readonly frame: Frame;
	addScore(row: number, score: Float64Array): void;
};

/** Returns the result of {@link sumSandwich} for a GLM. */
export function robustCovariance(model: GlmModel, solution: Solution, bread: Float64Array) {
	const { beta, basis } = solution;
	const scatter = Math.sqrt((2 * Math.abs(solution.logLikelihood)) / model.data.records);
	const productsIn = (whitener: Float64Array) =>
		model.data.errorClusters
			? valuesFrom(() => clusterProducts(model, solution, whitener))
			: valuesAt(model, beta, packedLength(beta.length), (own, table) =>
					sumUnitScores(readScores(own, beta), table, basis, whitener),
				);
	return sumSandwich(
		productsIn,
		bread,
		model.family ? Math.max(1, scatter) : scatter,
		model.data.organizations,
	);
}

/**
 * Sums the outer products of the units' scores. If rounding could move a variance by more than 1e-6 of its size, the sum
 * is repeated in coordinates that whiten it.
 * @param productsIn returns a participant's packed products of the scores, each multiplied by the whitener
 * @param bread maps the solution's whitened coordinates to the reported coefficients
 * @param scale the expected ratio of the robust errors to those of the information matrix
 * @returns the covariance, and a bound on the relative rounding error of its diagonal
 */
export function* sumSandwich(
	productsIn: (whitener: Float64Array) => LocalValues,
	bread: Float64Array,
	scale: number,
	organizations: number,
): Steps<ExactSum, { covariance: Float64Array; error: number }> {
	const size = sizeOf(bread);
	let root: Float64Array = identity(size).map((one) => one * scale);
	for (let pass = 1; ; pass++) {
		const values = productsIn(invertLower(root));
		const sum = { name: `robust errors ${pass}`, length: packedLength(size), span: SPAN, ...values };
		const { total, rounding } = yield* preciseSum(sum, organizations);
		const outer = multiply(bread, root);
		const covariance = sandwich(outer, unpackUpper(total));
		const error = Math.max(
			...Array.from({ length: size }, (_, j) => {
				const reach = outer.subarray(j * size, (j + 1) * size).reduce((all, one) => all + Math.abs(one), 0);
				return (rounding * SPAN * reach ** 2) / Math.abs(covariance[j * size + j]!);
			}),
		);
		if (error <= 1e-6 || pass === MAX_ROBUST_SUMS) return { covariance, error };
		root = multiply(root, flooredCholesky(unpackUpper(total)).lower);
	}
}

/** Returns the packed sum of the outer products of the units' scores, in the coordinates of the basis and the whitener. */
export function sumUnitScores(
	read: ScoreReader,
	table: StudyTable,
	basis: Float64Array,
	whitener: Float64Array,
): Float64Array {
	const { frame, addScore } = read(table);
	const score = new Float64Array(sizeOf(basis));
	const z = new Float64Array(score.length);
	const products = new Float64Array(packedLength(score.length));
	for (let unit = 0; unit + 1 < frame.unitStarts.length; unit++) {
		score.fill(0);
		for (let row = frame.unitStarts[unit]!; row < frame.unitStarts[unit + 1]!; row++) addScore(row, score);
		whiten(score, basis, z);
		addOuterProduct(products, multiplyVector(whitener, z), 1);
	}
	return products;
}

/** Like {@link sumUnitScores}, for the G clusters of `cluster()`. It includes the factor G / (G − 1). */
export function* sumClusterScores(
	read: ScoreReader,
	data: Guarded,
	basis: Float64Array,
	whitener: Float64Array,
): Scans<Float64Array> {
	const size = sizeOf(basis);
	const index = yield* indexClusters(data, "errorClusters");
	const scores = yield* sumByCluster(index, size, (block, sumsOf) => {
		const { frame, addScore } = read(block);
		for (let row = 0; row < frame.rows; row++) addScore(row, sumsOf(frame.errorClusters![row]!));
	});

	const whitened = scores.map((score) => multiplyVector(whitener, multiply(score, basis)));
	return sumSquares(whitened, size, data.errorClusters!.clusters);
}

function readScores(model: GlmModel, beta: Float64Array): ScoreReader {
	return (table) => {
		const frame = model.data.frameOf(table);
		const read = rowReader(model, frame, beta);
		return {
			frame,
			addScore(row, score) {
				const { x, residual } = read(row);
				for (let j = 0; j < x.length; j++) score[j]! += residual * x[j]!;
			},
		};
	};
}

function* clusterProducts(
	model: GlmModel,
	{ beta, basis }: Point,
	whitener: Float64Array,
): Scans<Float64Array> {
	const own = model.strata ? yield* model.strata.ownModel(model, beta) : model;
	if (own === undefined) return sumSquares([], beta.length, model.data.errorClusters!.clusters);
	return yield* sumClusterScores(readScores(own, beta), model.data, basis, whitener);
}
