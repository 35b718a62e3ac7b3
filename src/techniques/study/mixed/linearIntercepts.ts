/** The linear model with random intercepts of revisions 1 to 4. Later ones use componentSearch.ts. */
import { log, log1p } from "#src/statistics/elementary.ts";
import {
	addOuterProduct,
	invertLower,
	multiply,
	packedLength,
	sandwich,
	transpose,
	unpackUpper,
} from "#src/statistics/matrices.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import { createRefusal } from "../findings/shared.ts";
import type { GlmModel } from "../regression/glmModel.ts";
import { flooredCholesky, type Solution, whiten } from "../regression/newton.ts";
import { preciseSum } from "../regression/preciseSum.ts";
import { contributionOf, overClusters, type Passes, type Rows, sumsAt } from "./clusters.ts";
import type { Cluster } from "./clusterTerm.ts";
import {
	HEADROOM,
	type Profile,
	type RandomFit,
	RESOLVED_PIVOT,
	searchDeviation,
} from "./deviationSearch.ts";
import { findFirstBasis, readEstimates } from "./leastSquares.ts";

const MAX_RELATIVE_DEVIATION = 1e5;

export interface LinearProblem {
	readonly model: GlmModel;
	/** The fit without random intercepts, from which the residuals are taken. */
	readonly pooled: Solution;
	readonly cluster: Cluster;
	readonly clusters: number;
	readonly isRestricted: boolean;
}

/** Returns the number of values in a sum. */
export function linearLength(terms: number): number {
	return 3 + 3 * packedLength(terms + 1);
}

/** @throws AlthingError `study.collinear`, `study.not_converged` */
export function* fitLinear(problem: LinearProblem): Steps<ExactSum, RandomFit> {
	return yield* searchDeviation(
		yield* evaluate(problem, 1, findFirstBasis(problem.pooled), "intercepts start"),
		MAX_RELATIVE_DEVIATION,
	);
}

/** @param basis upper triangular, and whitens the previous A */
function* evaluate(
	problem: LinearProblem,
	deviation: number,
	basis: Float64Array,
	name: string,
): Steps<ExactSum, Profile> {
	const { model, pooled, cluster, clusters, isRestricted } = problem;
	const { records, organizations } = model.data;
	const terms = pooled.beta.length;
	const ratio = deviation * deviation;
	// The sums hold λ times this unit, which is about 1.
	const unit = ratio + clusters / records;
	const length = linearLength(terms);
	const span = new Float64Array(length).fill(HEADROOM).fill(64 * clusters, 0, 3);
	const packed = packedLength(terms + 1);
	// The clusters' means hold only this share of the residual sum of squares.
	for (const order of [1, 2]) span[2 + (order + 1) * packed] = (HEADROOM * clusters) / records;
	const values = overClusters(model, pooled.beta, { cluster, length }, (totals) =>
		addCluster(model, { ratio, unit, basis }, totals),
	);
	const { total, rounding } = yield* preciseSum({ name, length, span, ...values }, organizations);

	const matrixAt = (index: number) => unpackUpper(total.slice(3 + index * packed, 3 + (index + 1) * packed));
	const { lower, leastPivot } = flooredCholesky(matrixAt(0));
	const whitener = invertLower(lower);
	const next = multiply(basis, transpose(whitener));
	const [first, second] = [sandwich(whitener, matrixAt(1)), sandwich(whitener, matrixAt(2))];
	const ofTerms = logDeterminant(next, first, second, terms);
	const ofAll = logDeterminant(next, first, second, terms + 1);

	// Minus twice the log likelihood and its first two derivatives in γ / unit. The residual sum of squares is a ratio of determinants.
	const degrees = isRestricted ? records - terms : records;
	const [deviance, slope, curvature] = [total[0]!, total[1]!, -total[2]!].map(
		(own, order) => own + degrees * (ofAll[order]! - ofTerms[order]!) + (isRestricted ? ofTerms[order]! : 0),
	) as [number, number, number];
	const isResolved = leastPivot > RESOLVED_PIVOT;
	const unexplained = isRestricted ? 1 + ofTerms[1] / total[1]! : 1;
	if (isResolved && unexplained < 1e-7) throw createRefusal("study.collinear/random");

	const logLikelihood = -(deviance + degrees * (1 + log((2 * Math.PI) / degrees))) / 2;
	return {
		deviation,
		logLikelihood,
		slope: (-deviation * slope) / unit,
		curvature: (slope + (2 * ratio * curvature) / unit) / unit,
		expected: (unexplained * (total[2]! - (total[1]! * total[1]!) / records)) / (2 * unit * unit),
		distance: 0,
		rounding: rounding * HEADROOM * Math.sqrt(records),
		isResolved,
		move: (to, share, nextName) => evaluate(problem, deviation + share * (to - deviation), next, nextName),
		fitAt(at) {
			const { variance, ...estimates } = readEstimates(problem, next, degrees);
			return { ...estimates, standardDeviation: at * Math.sqrt(variance), logLikelihood };
		},
	};
}

function* addCluster(
	model: GlmModel,
	{ ratio, unit, basis }: { readonly ratio: number; readonly unit: number; readonly basis: Float64Array },
	totals: Float64Array,
): Passes<void> {
	const { centers } = model;
	const { variance: weight, residual, terms } = yield* sumsAt(model, 0);
	if (weight === 0) return;

	const means = Float64Array.of(...terms, residual).map((sum) => sum / weight);
	const [centered, z] = [new Float64Array(means.length), new Float64Array(means.length)];
	const add = (rows: Rows, sums: Float64Array) => {
		for (let row = rows.start; row < rows.end; row++) {
			const own = contributionOf(model, rows, row, means[centers.length]!);
			for (let j = 0; j < centers.length; j++)
				centered[j] = rows.frame.x[row * centers.length + j]! - centers[j]! - means[j]!;
			centered[centers.length] = own.residual / own.variance;
			whiten(centered, basis, z);
			addOuterProduct(sums, z, own.variance);
		}
	};
	const scatter = yield { length: packedLength(means.length), add };

	const lambda = weight / (1 + ratio * weight);
	const scaled = lambda * unit;
	totals[0]! += log1p(ratio * weight);
	totals[1]! += scaled;
	totals[2]! += scaled * scaled;
	for (let i = 0; i < scatter.length; i++) totals[3 + i]! += scatter[i]!;
	whiten(means, basis, z);
	addOuterProduct(totals, z, lambda, 3);
	addOuterProduct(totals, z, lambda * scaled, 3 + scatter.length);
	addOuterProduct(totals, z, lambda * scaled * scaled, 3 + 2 * scatter.length);
}

/** Returns the log determinant of A's leading block, with two derivatives, from the matrices that `basis` whitened. */
function logDeterminant(basis: Float64Array, first: Float64Array, second: Float64Array, block: number) {
	const size = Math.sqrt(basis.length);
	const orders: [number, number, number] = [0, 0, 0];
	for (let i = 0; i < block; i++) {
		orders[0] -= 2 * log(basis[i * size + i]!);
		orders[1] -= first[i * size + i]!;
		orders[2] += 2 * second[i * size + i]!;
		for (let j = 0; j < block; j++) orders[2] -= first[i * size + j]! * first[i * size + j]!;
	}
	return orders;
}
