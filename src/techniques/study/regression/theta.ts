/**
 * Maximum likelihood for a negative binomial model (Lawless, 1987). From the Poisson fit, Newton's method moves the
 * coefficients and log theta together, with one sum for each step.
 */
import { clamp } from "#src/statistics/clamp.ts";
import { exp } from "#src/statistics/elementary.ts";
import { digammaMinusLog, trigammaMinusInverse } from "#src/statistics/gamma.ts";
import { dot, moveAlong, multiplyVector, transpose } from "#src/statistics/matrices.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { Theta } from "../contract/answer.ts";
import { together } from "../contract/composition.ts";
import { createRefusal } from "../findings/shared.ts";
import { buildNegativeBinomial, compareSaturated, logShiftedRatio } from "./dispersedFamilies.ts";
import { errorUnit, evaluateModel, type GlmModel, rowReader, sumWeights, valuesAt } from "./glmModel.ts";
import { type Evaluation, inverseOf, type Point, type Solution, TOLERANCE, whiten } from "./newton.ts";
import { type PreciseTotal, preciseSum } from "./preciseSum.ts";

const MAX_STEPS = 40;
export const MAX_THETA_SUMS = 1 + MAX_STEPS;
/** The longest step in log theta. */
const MAX_LOG_STEP = 2;
const MIN_START = 0.01;
/** If the variance exceeds the mean by less than this share, theta counts as infinite. */
const MIN_EXCESS = 1e-6;
/** Below this share, the likelihood is almost quadratic in 1 / theta, so that it has no second maximum there. */
const SMALL_EXCESS = 0.1;

export interface ThetaFit {
	readonly model: GlmModel;
	readonly solution: Solution;
	readonly theta: Theta;
}

interface Start {
	/** A moment estimate. It is infinite if the counts vary less than Poisson counts. */
	readonly theta: number;
	/** The fitted means' mean, weighted by themselves. The variance exceeds the mean by about this over theta. */
	readonly typicalMean: number;
	/** Whether the likelihood rises as theta falls from infinity. */
	readonly isRising: boolean;
}

interface Place extends Point {
	readonly theta: number;
}

/** The derivatives at a place, and the step that follows from them. */
interface Visit extends Place {
	readonly coefficients: Evaluation;
	/** The penalized log likelihood, minus that of the saturated Poisson model. */
	readonly objective: number;
	readonly step: Float64Array;
	readonly logStep: number;
	/** The length of the step in standard errors, and a bound on its rounding error. */
	readonly decrement: number;
	readonly rounding: number;
	/** The information about theta at fixed means, times theta². */
	readonly information: number;
}

/** Returns the words that theta adds to a sum of derivatives. */
export function countThetaWords(terms: number): number {
	return 2 * (3 + terms);
}

/**
 * @param poisson the model with an infinite theta, and `fitted` its solution. They are returned if no theta fits better.
 * @throws AlthingError `study.not_converged`
 */
export function* fitTheta(poisson: GlmModel, fitted: Solution): Steps<ExactSum, ThetaFit> {
	const boundary = { model: poisson, solution: fitted, theta: { estimate: null, standardError: null } };
	const start = yield* estimateStart(poisson, fitted);
	const isNegligible = (theta: number) =>
		start.typicalMean / theta < (start.isRising ? MIN_EXCESS : SMALL_EXCESS);
	if (isNegligible(start.theta)) return boundary;

	let sums = 0;
	function* visitNext(place: Place, size: number): Steps<ExactSum, Visit> {
		if (++sums > MAX_STEPS) throw createRefusal("study.not_converged/theta");
		return yield* visit(poisson, place, { size, typicalMean: start.typicalMean, name: `theta step ${sums}` });
	}
	const widening = Math.sqrt(1 + poisson.data.response.mean / start.theta);
	const first = { beta: fitted.beta, basis: fitted.basis.map((one) => one * widening), theta: start.theta };
	let here = yield* visitNext(first, 1 + Math.abs(fitted.logLikelihood));

	const tolerance = TOLERANCE * errorUnit(poisson, fitted.logLikelihood);
	while (!here.coefficients.isResolved || here.decrement > Math.max(tolerance, 4 * here.rounding)) {
		if (here.logStep > 0 && isNegligible(here.theta)) return boundary;

		const size = here.coefficients.nextSize;
		// Close to the maximum, rounding could pass for a fall.
		const floor = here.decrement < 1e-3 ? Number.NEGATIVE_INFINITY : here.objective - 1e-8 * size;
		let next = yield* visitNext(takeStep(here, 1), size);
		for (let share = 1 / 3; next.objective < floor; share /= 3)
			next = yield* visitNext(takeStep(here, share), size);
		here = next;
	}

	const penalty = fitted.beta.reduce((sum, value, j) => sum + poisson.penalty[j]! * value * value, 0);
	if (!start.isRising && here.objective < fitted.logLikelihood - penalty / 2) return boundary;

	const { beta, basis, theta } = takeStep(here, 1);
	const { logLikelihood } = here.coefficients;
	return {
		model: withTheta(poisson, theta),
		solution: { beta, basis, logLikelihood, error: here.decrement + here.rounding },
		theta: { estimate: theta, standardError: theta / Math.sqrt(poisson.weightUnit * here.information) },
	};
}

function withTheta(model: GlmModel, theta: number): GlmModel {
	const family = buildNegativeBinomial(theta);
	return { ...model, family, loss: family.loss };
}

function takeStep({ beta, theta, step, logStep, coefficients }: Visit, share: number): Place {
	return {
		beta: moveAlong(beta, step, share),
		basis: coefficients.basis,
		theta: theta * exp(share * logStep),
	};
}

/** Regresses (y − μ)² − y on μ², with and without the weights 1 / μ (Cameron and Trivedi, 1990). */
function* estimateStart(model: GlmModel, { beta, logLikelihood }: Solution): Steps<ExactSum, Start> {
	const { mean, spread } = model.data.response;
	const totalWeight = sumWeights(model);
	const squareSpan = 64 * totalWeight * (mean * mean + spread * spread);
	const ratioSpan = 64 * (totalWeight + Math.abs(logLikelihood));
	const values = valuesAt(model, beta, 3, (own, table) => {
		const frame = own.data.frameOf(table);
		const read = rowReader(own, frame, beta);
		const sums = new Float64Array(3);
		for (let row = 0; row < frame.rows; row++) {
			const { variance } = read(row);
			if (variance === 0) continue;
			const [y, weight] = [frame.y[row]!, frame.weight[row]! / own.weightUnit];
			const fitted = variance / weight;
			const excess = weight * ((y - fitted) * (y - fitted) - y);
			sums[0]! += excess;
			sums[1]! += variance * fitted;
			sums[2]! += Math.min(excess / fitted, ratioSpan);
		}
		return sums;
	});
	const span = Float64Array.of(squareSpan, squareSpan, ratioSpan);
	const sum = { name: "theta start", length: 3, span, ...values };
	const [excess = 0, squares = 0, ratios = 0] = (yield* preciseSum(sum, model.data.organizations)).total;

	const inverse = Math.max(0, excess / squares, ratios / (totalWeight * mean));
	return {
		theta: Math.max(MIN_START, 1 / inverse),
		typicalMean: squares / (totalWeight * mean),
		isRising: excess > 0,
	};
}

function* visit(
	poisson: GlmModel,
	place: Place,
	{ size, typicalMean, name }: { readonly size: number; readonly typicalMean: number; readonly name: string },
): Steps<ExactSum, Visit> {
	const model = withTheta(poisson, place.theta);
	// The derivatives vanish as theta grows, so their span follows it.
	const span = 64 * sumWeights(model) * Math.min(1, typicalMean / place.theta);
	const [coefficients, { total, rounding }] = yield* together([
		evaluateModel(model, place, size, name),
		sumThetaDerivatives(model, place, span),
	]);

	const [saturated = 0, score = 0, information = 0] = total;
	const mixed = multiplyVector(transpose(inverseOf(place.basis)), total.subarray(3));
	// The best coefficients move by this much for each unit of log theta.
	const drift = multiplyVector(coefficients.basis, multiplyVector(transpose(coefficients.basis), mixed));
	const slope = score + dot(mixed, coefficients.step);
	const curvature = information - score - dot(mixed, drift);

	const isConcave = curvature > 0;
	const newtonStep = isConcave ? slope / curvature : Math.sign(slope) * MAX_LOG_STEP;
	const logStep = clamp(newtonStep, -MAX_LOG_STEP, MAX_LOG_STEP);
	const squared = coefficients.decrement * coefficients.decrement + slope * newtonStep;
	return {
		...place,
		coefficients,
		objective: coefficients.objective + saturated,
		step: moveAlong(coefficients.step, drift, logStep),
		logStep,
		decrement: isConcave ? Math.sqrt(squared) : Number.POSITIVE_INFINITY,
		rounding: coefficients.rounding + (isConcave ? (rounding * span) / Math.sqrt(curvature) : 0),
		information,
	};
}

/**
 * Sums {@link compareSaturated}, the score of log theta, the information about theta times theta², and the derivative
 * of each whitened coefficient's score by log theta.
 */
function sumThetaDerivatives(
	model: GlmModel,
	{ beta, basis, theta }: Place,
	span: number,
): Steps<ExactSum, PreciseTotal> {
	const length = 3 + beta.length;
	const [digamma, trigamma] = [digammaMinusLog(theta), trigammaMinusInverse(theta)];
	const values = valuesAt(model, beta, length, (own, table) => {
		const frame = own.data.frameOf(table);
		const read = rowReader(own, frame, beta);
		const sums = new Float64Array(length);
		const mixed = new Float64Array(beta.length);
		for (let row = 0; row < frame.rows; row++) {
			const { x, residual, mean = 0 } = read(row);
			const [y, weight] = [frame.y[row]!, frame.weight[row]! / own.weightUnit];
			const excess = (y - mean) / (mean + theta);
			const slope = digammaMinusLog(y + theta) - digamma + (logShiftedRatio(y, mean, theta) - excess);
			const curvature = trigammaMinusInverse(y + theta) - trigamma + (excess * excess) / (y + theta);
			sums[0]! += weight * compareSaturated(y, theta);
			sums[1]! += weight * theta * slope;
			sums[2]! -= weight * theta * theta * curvature;
			for (let j = 0; j < x.length; j++) mixed[j]! += ((residual * mean) / (mean + theta)) * x[j]!;
		}
		whiten(mixed, basis, sums.subarray(3));
		return sums;
	});
	return preciseSum({ name: "theta", length, span, ...values }, model.data.organizations);
}
