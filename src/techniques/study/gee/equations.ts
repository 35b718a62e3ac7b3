/**
 * Generalized estimating equations with an exchangeable working correlation α (Liang and Zeger, 1986).
 *
 * A row has the Pearson residual r, and z = √variance × x. Up to a common factor, a cluster of n rows has the score
 * Σ z r − c (Σ z)(Σ r) and the information Σ z zᵀ − c (Σ z)(Σ z)ᵀ, where c = α / (1 + (n − 1) α).
 */
import {
	addOuterProduct,
	dot,
	invertLower,
	moveAlong,
	multiply,
	multiplyVector,
	packedLength,
	transpose,
	unpackUpper,
} from "#src/statistics/matrices.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import { contributionOf, overClusters, type Passes, type Rows } from "../mixed/clusters.ts";
import type { Cluster } from "../mixed/clusterTerm.ts";
import type { GlmModel } from "../regression/glmModel.ts";
import { flooredCholesky, type Point, type Solution, TOLERANCE, whiten } from "../regression/newton.ts";
import { preciseSum } from "../regression/preciseSum.ts";
import { sumSandwich } from "../regression/robustErrors.ts";
import { geeFindings } from "./findings.ts";

export const MAX_GEE_SUMS = 80;
/**
 * The least value of 1 + (n − 1) α, which is an eigenvalue of a cluster's correlation matrix. Nearer to 0, the largest
 * cluster would dominate the sums.
 */
const MIN_EIGENVALUE = 0.01;
/** With clusters of unequal sizes, a moment estimate can exceed 1, also in a step on the way to a valid one. */
const MAX_CORRELATION = 0.999;
/** Keeps a Pearson residual finite if its variance underflows. */
const MIN_VARIANCE = 1e-30;
/** The squared residuals, their products within clusters, the pairs of rows, and the clusters below the least eigenvalue. */
const MOMENTS = 4;

export interface GeeProblem {
	readonly model: GlmModel;
	readonly cluster: Cluster;
}

/** Its basis whitens the information. */
interface GeePoint extends Point {
	readonly correlation: number;
}

interface GeeSolution extends GeePoint {
	/** The mean of the squared Pearson residuals, under the model's scaled weights. */
	readonly scale: number;
}

/** Returns the words of one sum of {@link solveEquations}. */
export function countGeeWords(terms: number): number {
	return 2 * (MOMENTS + terms + packedLength(terms));
}

/**
 * Starts from the fit without correlation. Each sum gives a step of Fisher scoring, and the moment estimates of the scale
 * and the correlation for the next sum. As in geepack, those have no correction for degrees of freedom.
 * @throws AlthingError `study.not_converged`, `study.too_few_records`
 */
export function* solveEquations(problem: GeeProblem, independent: Solution): Steps<ExactSum, GeeSolution> {
	const { records, organizations } = problem.model.data;
	const size = independent.beta.length;
	const length = MOMENTS + size + packedLength(size);
	let point: GeePoint = { beta: independent.beta, basis: independent.basis, correlation: 0 };
	let scale = (2 * Math.abs(independent.logLikelihood)) / records;
	if (!(scale > 0)) throw geeFindings.refuse("study.not_converged/gee_correlation");
	let pairs = records * records;

	for (let pass = 1; pass <= MAX_GEE_SUMS; pass++) {
		const span = new Float64Array(length)
			.fill(16)
			.fill(8 * Math.sqrt(scale * records), MOMENTS, MOMENTS + size);
		span.set([16 * scale * records, 16 * scale * pairs, pairs, records]);
		const sum = {
			name: `estimating equations ${pass}`,
			length,
			span,
			...sumEquations(problem, point, length),
		};
		const { total, rounding } = yield* preciseSum(sum, organizations);

		const [squares = 0, products = 0, counted = 0, invalid = 0] = total;
		if (counted < 0.5) throw geeFindings.refuse("study.too_few_records/gee");
		[scale, pairs] = [squares / records, Math.round(counted)];
		const correlation = Math.min(products / (pairs * scale), MAX_CORRELATION);
		if (invalid > 0.5 || !(scale > 0)) throw geeFindings.refuse("study.not_converged/gee_correlation");

		const { lower, leastPivot } = flooredCholesky(unpackUpper(total.slice(MOMENTS + size)));
		const whitener = invertLower(lower);
		const score = multiplyVector(whitener, total.slice(MOMENTS, MOMENTS + size));
		const basis = multiply(point.basis, transpose(whitener));
		const beta = moveAlong(point.beta, multiplyVector(basis, score), 1);

		// The change of α is relative to the distance at which it changes the weights of the clusters.
		const reach = Math.min(1 - correlation, Math.abs(correlation) + records / (2 * pairs));
		const errorUnit = Math.sqrt(scale * (1 - correlation));
		const isSettled =
			Math.abs(correlation - point.correlation) <= TOLERANCE * reach + 64 * rounding &&
			Math.sqrt(dot(score, score)) <= TOLERANCE * errorUnit + 4 * rounding * span[MOMENTS]!;
		if (isSettled && correlation === MAX_CORRELATION)
			throw geeFindings.refuse("study.not_converged/gee_correlation");
		if (isSettled && leastPivot > 0.5) return { beta, basis, correlation: point.correlation, scale };
		point = { beta, basis, correlation };
	}
	throw geeFindings.refuse("study.not_converged/gee");
}

function sumEquations({ model, cluster }: GeeProblem, point: GeePoint, length: number) {
	return overClusters(model, point.beta, { cluster, length }, function* (totals) {
		const { rows, residuals, squares, score, information } = yield* sumCluster(model, point);
		const pairs = (rows * (rows - 1)) / 2;
		const moments = [squares, pairs > 0 ? (residuals * residuals - squares) / 2 : 0, pairs];
		const own = information ? [...moments, 0, ...score, ...information] : [...moments, 1];
		for (const [at, value] of own.entries()) totals[at]! += value;
	});
}

/** Returns the sandwich covariance, without a small-sample factor, as `sumSandwich` does. */
export function sumCovariance({ model, cluster }: GeeProblem, solution: GeeSolution, bread: Float64Array) {
	const { beta, scale, correlation } = solution;
	const productsIn = (whitener: Float64Array) =>
		overClusters(model, beta, { cluster, length: packedLength(beta.length) }, function* (totals) {
			const { score } = yield* sumCluster(model, solution);
			addOuterProduct(totals, multiplyVector(whitener, score), 1);
		});
	return sumSandwich(productsIn, bread, Math.sqrt(scale * (1 - correlation)), model.data.organizations);
}

/** Returns one cluster's totals, in the coordinates of the basis. It has no `information` if α is not valid for its size. */
function* sumCluster(model: GlmModel, { basis, correlation }: GeePoint): Passes<ClusterTotals> {
	const { centers } = model;
	const size = centers.length;
	const add = (rows: Rows, sums: Float64Array) => {
		const [x, z] = [new Float64Array(size), new Float64Array(size)];
		for (let row = rows.start; row < rows.end; row++) {
			const { residual, variance } = contributionOf(model, rows, row, 0);
			const root = Math.sqrt(Math.max(variance, MIN_VARIANCE));
			for (let j = 0; j < size; j++) x[j] = rows.frame.x[row * size + j]! - centers[j]!;
			whiten(x, basis, z);
			sums[0]!++;
			sums[1]! += residual / root;
			sums[2]! += (residual * residual) / (root * root);
			for (let j = 0; j < size; j++) {
				sums[3 + j]! += root * z[j]!;
				sums[3 + size + j]! += residual * z[j]!;
			}
			addOuterProduct(sums, z, variance, 3 + 2 * size);
		}
	};
	const sums = yield { length: 3 + 2 * size + packedLength(size), add };

	const [rows = 0, residuals = 0, squares = 0] = sums;
	const [terms, score] = [sums.subarray(3, 3 + size), sums.subarray(3 + size, 3 + 2 * size)];
	const eigenvalue = 1 + (rows - 1) * correlation;
	if (rows > 0 && eigenvalue < MIN_EIGENVALUE) return { rows, residuals, squares, score };

	const shrinkage = correlation / eigenvalue;
	const information = sums.slice(3 + 2 * size);
	addOuterProduct(information, terms, -shrinkage);
	return { rows, residuals, squares, score: moveAlong(score, terms, -shrinkage * residuals), information };
}

interface ClusterTotals {
	readonly rows: number;
	/** The sum of the Pearson residuals, and that of their squares. */
	readonly residuals: number;
	readonly squares: number;
	readonly score: Float64Array;
	/** Packed. */
	readonly information?: Float64Array;
}
