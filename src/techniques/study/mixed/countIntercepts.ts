/**
 * Logistic and Poisson models with random intercepts, by maximum likelihood. The parameters are the coefficients and
 * then the intercepts' standard deviation. The score and the observed information are posterior moments (Louis, 1982).
 */
import {
	addOuterProduct,
	dot,
	invertLower,
	multiply,
	multiplyVector,
	packedLength,
	transpose,
	unpackUpper,
} from "#src/statistics/matrices.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { GlmModel } from "../regression/glmModel.ts";
import { flooredCholesky, type Point, type Solution, whiten } from "../regression/newton.ts";
import { preciseSum } from "../regression/preciseSum.ts";
import { contributionOf, overClusters, type Passes, type Rows } from "./clusters.ts";
import type { Cluster } from "./clusterTerm.ts";
import {
	HEADROOM,
	type Profile,
	type RandomFit,
	RESOLVED_PIVOT,
	searchDeviation,
} from "./deviationSearch.ts";
import { addLastColumn, approximateCluster, type ClusterTerms, type Coordinates } from "./laplace.ts";
import { integrate } from "./quadrature.ts";

/** On the scale of the linear predictor. The number of nodes grows with it. */
const MAX_DEVIATION = 20;

interface CountProblem {
	/** With the weights as they are. */
	readonly model: GlmModel;
	readonly cluster: Cluster;
	readonly clusters: number;
	readonly isLaplace: boolean;
}

interface Parameters extends Point {
	readonly deviation: number;
}

/**
 * @param pooled the fit without random intercepts
 * @throws AlthingError `study.not_converged`
 */
export function* fitCounts({ model, ...others }: CountProblem, pooled: Solution): Steps<ExactSum, RandomFit> {
	// Here a weight is a number of trials or of copies, so its size matters.
	const { weightUnit, maxExpected } = model;
	const problem = {
		model: { ...model, weightUnit: 1, maxExpected: maxExpected * weightUnit },
		...others,
	};
	const start = {
		beta: pooled.beta,
		basis: pooled.basis.map((one) => one / Math.sqrt(weightUnit)),
		deviation: 1,
	};
	const first = yield* evaluate(problem, start, weightUnit * pooled.logLikelihood, "intercepts start");
	return yield* searchDeviation(first, MAX_DEVIATION);
}

function* evaluate(
	problem: CountProblem,
	point: Parameters,
	lastLogLikelihood: number,
	name: string,
): Steps<ExactSum, Profile> {
	const { model, cluster, clusters, isLaplace } = problem;
	const { records, response, weight, organizations } = model.data;
	const { beta, deviation } = point;
	const terms = beta.length;
	// About the variance of a cluster's own estimate of its intercept, plus that of the intercepts.
	const unit =
		deviation * deviation + clusters / (records * weight.mean * model.family!.variance(response.mean));
	const scale = Math.sqrt(unit / clusters);
	const size = Math.abs(lastLogLikelihood) + 16 * clusters;
	const length = 3 + terms + packedLength(terms + 1);
	const span = new Float64Array(length).fill(HEADROOM).fill(HEADROOM + 8 * Math.sqrt(size), 2, 3 + terms);
	span.set([16 * size, 64 * clusters]);
	const differentiate = isLaplace ? approximateCluster : integrateCluster;
	const values = overClusters(model, beta, { cluster, length }, function* (totals) {
		const own = yield* differentiate(model, { ...point, scale });
		if (own) addCluster(own, deviation, unit, totals);
	});
	const { total, rounding } = yield* preciseSum({ name, length, span, ...values }, organizations);

	// The coefficients' information is positive definite everywhere, and the rest is its Schur complement.
	const information = unpackUpper(total.slice(3 + terms));
	const { lower, leastPivot } = flooredCholesky(
		point.basis.map((_, at) => information[at + Math.floor(at / terms)]!),
	);
	const whitener = invertLower(lower);
	const basis = multiply(point.basis, transpose(whitener));
	const score = multiplyVector(whitener, total.slice(2, 2 + terms));
	const cross = multiplyVector(whitener, information.slice(-terms - 1, -1)).map((one) => one / scale);
	const curvature = information.at(-1)! / (scale * scale) - dot(cross, cross);
	const [step, drift] = [multiplyVector(basis, score), multiplyVector(basis, cross)];
	const betaAt = (to: number, share: number) =>
		beta.map((value, j) => value + share * (step[j]! - (to - deviation) * drift[j]!));

	const logLikelihood = total[0]!;
	return {
		deviation,
		logLikelihood,
		slope: total[2 + terms]! / scale - dot(cross, score),
		curvature,
		expected: total[1]! / (2 * unit * unit),
		distance: Math.sqrt(dot(score, score)),
		// The quadrature's error adds up over the clusters.
		rounding: 4 * rounding * span[2]! + 1e-8 * Math.sqrt(clusters),
		isResolved: leastPivot > RESOLVED_PIVOT,
		move(to, share, nextName) {
			const next = { beta: betaAt(to, share), basis, deviation: deviation + share * (to - deviation) };
			return evaluate(problem, next, logLikelihood, nextName);
		},
		fitAt: (at) => ({
			beta: betaAt(at, 1),
			covariance: multiply(basis, transpose(basis)).map(
				(entry, ij) =>
					entry + (at > 0 ? (drift[Math.floor(ij / terms)]! * drift[ij % terms]!) / curvature : 0),
			),
			standardDeviation: at,
			logLikelihood,
		}),
	};
}

/** Adds a cluster's log likelihood, expected information, score and packed information. */
function addCluster(
	{ logLikelihood, variance, score, information }: ClusterTerms,
	deviation: number,
	unit: number,
	totals: Float64Array,
): void {
	const shrinkage = 1 / (1 + deviation * deviation * variance);
	totals[0]! += logLikelihood;
	totals[1]! += (unit * variance * shrinkage) ** 2;
	for (let j = 0; j < score.length; j++) totals[2 + j]! += score[j]!;
	for (let i = 0; i < information.length; i++) totals[2 + score.length + i]! += information[i]!;
}

/**
 * Returns a cluster's terms by quadrature, or undefined for a cluster without rows.
 *
 * With fixed nodes, the information of a large cluster is the small difference of two huge moments. So the nodes follow
 * the posterior: a change δ of the parameters moves u by -(pull × δβ + grip × u × δσ), which changes no integral.
 */
function* integrateCluster(
	model: GlmModel,
	{ basis, deviation, scale }: Coordinates,
): Passes<ClusterTerms | undefined> {
	const { logLikelihood, mode, nodes, posterior } = yield* integrate(model, deviation);
	if (mode.variance === 0) return undefined;

	const terms = model.centers.length;
	const shrinkage = 1 / (1 + deviation * deviation * mode.variance);
	const grip = scale * deviation * mode.variance * shrinkage;
	const means = mode.terms.map((sum, j) => model.centers[j]! + deviation * deviation * shrinkage * sum);
	const pull = new Float64Array(terms);
	whiten(
		mode.terms.map((sum) => deviation * shrinkage * sum),
		basis,
		pull,
	);
	const sums = yield nodeSums(model, { basis, deviation, means, nodes, posterior, lever: scale * shrinkage });

	const size = terms + 1;
	const information = sums.subarray(nodes.length * size);
	const meanScore = new Float64Array(size);
	const [score, motion] = [new Float64Array(size), new Float64Array(size)];
	motion.set(pull);
	for (const [q, u] of nodes.entries()) {
		const residual = sums[q * size + terms]!;
		motion[terms] = grip * u;
		for (let j = 0; j < terms; j++) score[j] = sums[q * size + j]! + u * pull[j]!;
		score[terms] = u * (residual * scale * shrinkage + grip * u) - grip;
		for (let j = 0; j < size; j++) meanScore[j]! += posterior[q]! * score[j]!;
		addOuterProduct(information, motion, posterior[q]!);
		addOuterProduct(information, score, -posterior[q]!);
		motion[terms]! *= 2;
		addLastColumn(information, motion, size, posterior[q]! * residual * scale);
	}
	addOuterProduct(information, meanScore, 1);
	information[information.length - 1]! += grip * grip;
	return { logLikelihood, variance: mode.variance, score: meanScore, information };
}

interface Nodes {
	readonly basis: Float64Array;
	readonly deviation: number;
	/** Are subtracted from the terms. */
	readonly means: Float64Array;
	readonly nodes: readonly number[];
	readonly posterior: readonly number[];
	/** The derivative of a row's linear predictor in the deviation, per unit of u. */
	readonly lever: number;
}

/** Sums each node's residuals times (terms, 1), and then the posterior mean of the rows' information. */
function nodeSums(model: GlmModel, { basis, deviation, means, nodes, posterior, lever }: Nodes) {
	const terms = means.length;
	const size = terms + 1;
	const [centered, z] = [new Float64Array(terms), new Float64Array(size)];
	const add = (rows: Rows, sums: Float64Array) => {
		const information = sums.subarray(nodes.length * size);
		for (let row = rows.start; row < rows.end; row++) {
			for (let j = 0; j < terms; j++) centered[j] = rows.frame.x[row * terms + j]! - means[j]!;
			whiten(centered, basis, z);
			let [mass, first, second] = [0, 0, 0];
			for (let q = 0; q < nodes.length; q++) {
				const u = nodes[q]!;
				const { residual, variance } = contributionOf(model, rows, row, deviation * u);
				for (let j = 0; j < terms; j++) sums[q * size + j]! += residual * z[j]!;
				sums[q * size + terms]! += residual;
				mass += posterior[q]! * variance;
				first += posterior[q]! * variance * u;
				second += posterior[q]! * variance * u * u;
			}
			addOuterProduct(information, z, mass);
			addLastColumn(information, z, size, lever * first);
			information[information.length - 1]! += lever * lever * second;
		}
	};
	return { length: nodes.length * size + packedLength(size), add };
}
