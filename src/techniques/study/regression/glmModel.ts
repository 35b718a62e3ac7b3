/** A GLM on centered columns and weights of mean 1, and its maximum likelihood estimate. */
import { addOuterProduct, packedLength } from "#src/statistics/matrices.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import { type LocalValues, type Scans, sumOverBlocks, valuesFrom } from "../contract/scan.ts";
import type { StudyTable } from "../contract/table.ts";
import type { Frame } from "../formula/types.ts";
import { type Contribution, type GlmFamily, type Loss, logCountLoss, squaredLoss } from "./families.ts";
import type { Guarded } from "./guards.ts";
import {
	diagonalBasis,
	type Evaluation,
	evaluate,
	firstStep,
	type NewtonProblem,
	newton,
	type Point,
	type Solution,
	whiten,
} from "./newton.ts";

const LARGE_COUNT = 10;
const FEW_EVENTS = 10;

export interface GlmModel {
	readonly name: string;
	readonly data: Guarded;
	/** Undefined for the gaussian family. */
	readonly family: GlmFamily | undefined;
	readonly loss: Loss;
	/** One for each fitted term. These are the first terms of the design. */
	readonly centers: Float64Array;
	/** Is subtracted from a gaussian outcome. */
	readonly shift: number;
	/** Divides the weights, and with them the penalty and the deviance. */
	readonly weightUnit: number;
	/** No record's weighted mean comes near this at a Poisson model's estimate. */
	readonly maxExpected: number;
	readonly penalty: Float64Array;
	/** Present if each organization or cluster has an intercept of its own, which is not among the terms. */
	readonly strata?: {
		readonly count: number;
		/** Returns the model of this organization's records, or undefined if they say nothing about the terms. */
		ownModel(model: GlmModel, beta: Float64Array): Scans<GlmModel | undefined>;
	};
}

/** Is overwritten for each record. Its contribution is weighted. */
interface Row extends Contribution {
	readonly x: Float64Array;
	eta: number;
}

export function glmModel(data: Guarded, family: GlmFamily | undefined, ridge = 0): GlmModel {
	const { design, records, response, weight } = data;
	const shift = design.hasIntercept && !family ? response.mean : 0;
	// Newton's test for separation assumes that the outcomes add up to at least a few events.
	const hasEvents = family !== undefined && !family.isPositive;
	const weightUnit = weight.mean * (hasEvents ? Math.min(1, (records * response.mean) / FEW_EVENTS) : 1);
	// A Gamma model with the log link limits the ratios of outcomes to their means, which are about 1.
	const outcomeSize = family?.ratio === "mean" ? 1 : rootMeanSquare(response);
	const outcomesBound = (records * rootMeanSquare(weight) * outcomeSize) / weightUnit;
	return {
		name: "fit",
		data,
		family,
		loss: family?.loss ?? squaredLoss((y) => y - shift),
		centers: Float64Array.from(data.terms, ({ mean }, j) => (design.hasIntercept && j > 0 ? mean : 0)),
		shift,
		weightUnit,
		maxExpected: 1e3 * (outcomesBound + records),
		penalty: Float64Array.from(data.terms, ({ spread }) => (ridge * spread ** 2) / weightUnit),
	};
}

/** Returns the model with only its intercept. */
export function nullModel(model: GlmModel): GlmModel {
	return { ...model, name: "null fit", centers: new Float64Array(1), penalty: new Float64Array(1) };
}

/** Returns a function that evaluates one row of the frame. */
export function rowReader(model: GlmModel, frame: Frame, beta: Float64Array): (row: number) => Row {
	const { centers, loss, weightUnit, maxExpected } = model;
	const width = model.data.design.terms.length;
	const read: Row = { x: new Float64Array(centers.length), eta: 0, loss: 0, residual: 0, variance: 0 };
	return (row) => {
		read.eta = frame.offset[row]!;
		for (let j = 0; j < centers.length; j++) {
			read.x[j] = frame.x[row * width + j]! - centers[j]!;
			read.eta += read.x[j]! * beta[j]!;
		}
		const weight = frame.weight[row]! / weightUnit;
		loss(read.eta, frame.y[row]!, read, maxExpected / weight);
		read.loss *= weight;
		read.residual *= weight;
		read.variance *= weight;
		return read;
	};
}

/** Returns a participant's values at some coefficients. They must add up over blocks of records. */
export function valuesAt(
	model: GlmModel,
	beta: Float64Array,
	length: number,
	valuesOf: (own: GlmModel, table: StudyTable) => Float64Array,
): LocalValues {
	const { strata } = model;
	if (strata === undefined) return { local: (table) => valuesOf(model, table) };
	return valuesFrom(function* () {
		const own = yield* strata.ownModel(model, beta);
		if (own === undefined) return new Float64Array(length);
		return yield* sumOverBlocks(length, (block) => valuesOf(own, block));
	});
}

/** Returns the coefficients that predict the unweighted mean outcome, or zeros without a shared intercept. */
export function meanOnly({ data, family, centers, strata }: GlmModel): Float64Array {
	const beta = new Float64Array(centers.length);
	if (data.design.hasIntercept && !strata)
		beta[0] = (family?.link(data.response.mean) ?? 0) - data.offset.mean;
	return beta;
}

/** Returns the expected magnitude of the loss at {@link meanOnly}. */
export function lossSize(model: GlmModel): number {
	const { data, family, weightUnit } = model;
	const { design, response, offset } = data;
	const totalWeight = (data.records * rootMeanSquare(data.weight)) / weightUnit;
	const spreadOf = design.hasIntercept ? ({ spread }: typeof offset) => spread : rootMeanSquare;
	if (!family) return totalWeight * (spreadOf(response) ** 2 + spreadOf(offset) ** 2);
	const variance = family.variance(response.mean);
	const misfit = spreadOf(offset) + (design.hasIntercept ? 0 : 1 + Math.abs(family.link(response.mean)));
	if (family.isPositive) return totalWeight * (family.isInverse ? 1 : 1 + misfit);
	return totalWeight * (1 + response.spread ** 2 / variance + variance * misfit);
}

/** Returns the size of a standard error in the coordinates that whiten the information. */
export function errorUnit({ data, family, weightUnit }: GlmModel, logLikelihood: number): number {
	const scatter = Math.sqrt((2 * Math.abs(logLikelihood)) / data.records);
	if (!family) return scatter;
	return Math.min(1, 1 / Math.sqrt(weightUnit), family.scale === "pearson" ? scatter : 1);
}

/** Returns the sum of the weights, as the model scales them. */
export function sumWeights({ data, weightUnit }: GlmModel): number {
	return (data.records * data.weight.mean) / weightUnit;
}

/** Returns the shift of the linear predictor that changes a typical mean by about its own size. */
function findLinkUnit({ data, family }: GlmModel): number {
	return family?.isInverse ? 1 / data.response.mean : 1;
}

/** The solution's log likelihood is minus the loss. */
export function* solve(model: GlmModel): Steps<ExactSum, Solution> {
	const { data, family } = model;
	const problem = buildProblem(model);
	if (!family || (data.design.hasIntercept && data.offset.spread === 0)) return yield* newton(problem);
	return yield* newton({ ...problem, start: yield* projectedStart(model, family, problem) });
}

/** Takes one sum of the model's derivatives, as {@link evaluate} does. */
export function evaluateModel(
	model: GlmModel,
	point: Point,
	size: number,
	name: string,
): Steps<ExactSum, Evaluation> {
	return evaluate(buildProblem(model), point, size, name);
}

function buildProblem(model: GlmModel): NewtonProblem {
	const { data, family } = model;
	const mass = sumWeights(model) * (family?.variance(data.response.mean) ?? 1);
	const unit = findLinkUnit(model);
	const spreads = Array.from(model.centers, (center, j) => {
		const { mean, spread } = data.terms[j]!;
		return rootMeanSquare({ mean: mean - center, spread }) || Math.abs(mean);
	});
	return {
		name: model.name,
		terms: data.design.terms.slice(0, spreads.length).map(({ name }) => name),
		// The limit on the steps of rare levels assumes a logarithmic scale.
		moments: family?.isInverse ? [] : data.terms,
		organizations: data.organizations,
		start: { beta: meanOnly(model), basis: diagonalBasis(spreads, mass / (unit * unit)) },
		mass,
		size: lossSize(model),
		penalty: model.penalty,
		isQuadratic: !family,
		mayEndAtOnce: !family,
		hasDomain: family?.isInverse ?? false,
		standardError: (logLikelihood) => errorUnit(model, logLikelihood),
		derivatives: (point) => derivativesAt(model, point),
	};
}

/**
 * Returns the coefficients whose linear predictor, with the offset, comes closest to that of the mean outcome.
 * Large counts are fitted one by one instead, because Newton's method lowers too high a mean only by a factor of e per step.
 */
function projectedStart(model: GlmModel, family: GlmFamily, problem: NewtonProblem): Steps<ExactSum, Point> {
	const { response, offset } = model.data;
	const level = family.link(response.mean);
	const unit = findLinkUnit(model);
	const weightUnit = (model.weightUnit * unit * unit) / family.variance(response.mean);
	const hasLargeCounts = response.mean > LARGE_COUNT && family.ratio === "rate" && !family.expectedLoss;
	const squares = hasLargeCounts
		? { ...model, loss: logCountLoss }
		: { ...model, weightUnit, loss: squaredLoss(() => level) };
	return firstStep({
		...problem,
		name: `${model.name} projection`,
		size: problem.mass * ((level ** 2 + rootMeanSquare(offset) ** 2) / (unit * unit) + 1),
		derivatives: (point) => derivativesAt(squares, point),
	});
}

function countDerivatives({ family }: GlmModel, terms: number): number {
	return 1 + terms + packedLength(terms) + (family?.isInverse ? 1 : 0);
}

function derivativesAt(model: GlmModel, point: Point): LocalValues {
	const length = countDerivatives(model, point.beta.length);
	return valuesAt(model, point.beta, length, (own, table) => derivatives(own, point, table));
}

function derivatives(model: GlmModel, { beta, basis }: Point, table: StudyTable): Float64Array {
	const frame = model.data.frameOf(table);
	const read = rowReader(model, frame, beta);
	const sums = new Float64Array(countDerivatives(model, beta.length));
	const z = new Float64Array(beta.length);
	for (let row = 0; row < frame.rows; row++) {
		const { x, loss, residual, variance } = read(row);
		if (loss === Number.POSITIVE_INFINITY && model.family?.isInverse) {
			sums[sums.length - 1]!++;
			continue;
		}
		whiten(x, basis, z);
		sums[0]! -= loss;
		for (let j = 0; j < z.length; j++) sums[1 + j]! += residual * z[j]!;
		addOuterProduct(sums, z, variance, 1 + z.length);
	}
	return sums;
}

function rootMeanSquare({ mean, spread }: { readonly mean: number; readonly spread: number }): number {
	return Math.sqrt(mean * mean + spread * spread);
}
