/**
 * A generalized linear model with bounded derivatives. Each row is weighted so that its score fits the bound whatever its
 * outcome is. The weight never depends on the outcome, so the weighted score has mean zero at the true coefficients.
 */
import { exp, log, log2, pow } from "#src/statistics/elementary.ts";
import { addOuterProduct, sizeOf } from "#src/statistics/matrices.ts";
import type { BasicFamily } from "../contract/answer.ts";
import type { Finding } from "../contract/finding.ts";
import { createFinding } from "../findings/shared.ts";
import type { Design, Frame } from "../formula/types.ts";
import { type Location, occupiedBins } from "./locate.ts";
import { clamp, type Meter, type Noised } from "./meter.ts";
import { coordinatesOf, type Derivatives, type Model, predictor, type Sizes, type Start } from "./model.ts";
import { maxWeight, overUnits, rowShare, type Sample } from "./units.ts";

/** The histogram of residuals has two bins per doubling, and reaches 8 times beyond the previous cut. */
export const RESIDUAL_BINS = 18;
const BINS_BELOW_CUT = 12;
/** The cut lies this far beyond the largest residuals that the histogram shows, and farther if noise hides more. */
const [CUT_MARGIN, MARGIN_PER_NOISE] = [1.3, 10];
/** The first cut, in standard deviations of the outcome. */
const FIRST_CUT = 3;
/** A count's residual is measured in units of sqrt(mean) + COUNT_FLOOR, and its cut always leaves room for one event. */
const [COUNT_FLOOR, MIN_COUNT_CUT] = [0.4, 2.5];
/** The linear predictor is kept within ± this, so that its exponential and the square of that are finite. */
const MAX_PREDICTOR = 40;
const CUT_SIGNAL = 0.06;
const INFORMATION_SLACK = 1.5;
const MAX_STEP = { gaussian: Number.POSITIVE_INFINITY, binomial: 1, poisson: 0.5 };

interface Glm {
	readonly sample: Sample;
	readonly family: BasicFamily;
	/** Residuals are cut at this multiple of {@link residualUnit}. It is 1 if they need no cut. */
	readonly cut: number;
	readonly isCut: boolean;
}

/** Returns whether residuals must be cut. Those of a probability are bounded already. */
export function cutsResiduals({ response }: Design, family: BasicFamily): boolean {
	return family === "gaussian" ? response.levels === undefined : response.bounds[1] > 1;
}

/** The warning that residuals were cut at `cut` times {@link residualUnit}. */
export function cutWarning(family: BasicFamily, cut: number): Finding {
	return createFinding("study.cut_residuals", {
		limit: Number(cut.toPrecision(2)),
		...(family === "poisson" && { countFloor: COUNT_FLOOR }),
	});
}

/** @param outcome of the response, less the offset in the gaussian family */
export function startGlm(
	sample: Sample,
	family: BasicFamily,
	{ outcome, offset }: { readonly outcome: Pick<Location, "center" | "spread">; readonly offset: number },
	basis: Float64Array,
): Start {
	const mean = outcome.center;
	const isCut = cutsResiduals(sample.design, family);
	const cut = isCut ? FIRST_CUT * (family === "gaussian" ? outcome.spread : 1) : 1;
	const glm = { sample, family, cut, isCut };
	const beta = new Float64Array(sizeOf(basis));
	if (family === "gaussian") beta[0] = mean;
	else beta[0] = log(family === "binomial" ? mean / (1 - mean) : mean) - offset;
	const countSignal = CUT_SIGNAL * (family === "poisson" ? Math.min(mean, 1) : 1);
	return {
		model: modelOf(glm),
		beta,
		basis,
		sizes: { score: residualUnit(glm, mean), information: varianceOf(family, mean) },
		signal: isCut ? countSignal : Math.abs(mean * (1 - mean)),
		eventShare: Math.min(mean, family === "binomial" ? 1 - mean : 1),
		hasUnitDispersion: family !== "gaussian",
		informationSlack: INFORMATION_SLACK,
		maxStep: MAX_STEP[family],
	};
}

function modelOf(glm: Glm): Model {
	const model: Model = { reach: glm.cut, derivatives: (frame, basis) => derivativesOf(glm, frame, basis) };
	if (!glm.isCut) return model;
	return {
		...model,
		*adapted(meter, beta, units) {
			return modelOf({ ...glm, cut: yield* nextCut(meter, glm, beta, units) });
		},
	};
}

function meanOf(family: BasicFamily, frame: Frame, row: number, beta: Float64Array): number {
	const linear = predictor(frame, row, beta, 0) + frame.offset[row]!;
	if (family === "gaussian") return linear;
	const odds = exp(clamp(linear, -MAX_PREDICTOR, MAX_PREDICTOR));
	return family === "poisson" ? odds : odds / (1 + odds);
}

function varianceOf(family: BasicFamily, mean: number): number {
	if (family === "gaussian") return 1;
	return family === "poisson" ? mean : mean * (1 - mean);
}

/** For an outcome from 0 to 1, this is the largest possible residual. */
function residualUnit({ family, isCut }: Glm, mean: number): number {
	if (!isCut) return Math.max(mean, 1 - mean);
	return family === "poisson" ? Math.sqrt(mean) + COUNT_FLOOR : 1;
}

/** Places the cut where the residuals become too few to show through the noise, so it widens with the sample. */
function* nextCut(meter: Meter, glm: Glm, beta: Float64Array, units: number): Noised<number> {
	const { total, noise } = yield* meter.measure("residuals", {
		length: RESIDUAL_BINS,
		bound: 1,
		local: overUnits(glm.sample, (frame) => (from, to, vector) => {
			for (let row = from; row < to; row++) {
				const mean = meanOf(glm.family, frame, row, beta);
				const size = Math.abs(frame.y[row]! - mean) / (glm.cut * residualUnit(glm, mean));
				const bin = Math.floor(2 * log2(size)) + BINS_BELOW_CUT;
				vector[clamp(bin, 0, RESIDUAL_BINS - 1)]! += 1 / (to - from);
			}
		}),
	});
	const last = occupiedBins(total, noise)?.[1];
	if (last === undefined) return glm.cut;
	const cut =
		(CUT_MARGIN + (MARGIN_PER_NOISE * noise) / units) * glm.cut * pow(Math.SQRT2, last + 1 - BINS_BELOW_CUT);
	return glm.family === "poisson" ? Math.max(cut, MIN_COUNT_CUT) : cut;
}

function derivativesOf(glm: Glm, frame: Frame, basis: Float64Array): Derivatives {
	const { sample, family, cut } = glm;
	const size = sizeOf(basis);
	const z = coordinatesOf(frame, basis, size, 0);
	const lengths = new Float64Array(frame.rows);
	for (let row = 0; row < frame.rows; row++) {
		let square = 0;
		for (let at = row * size; at < (row + 1) * size; at++) square += z[at]! * z[at]!;
		lengths[row] = Math.sqrt(square);
	}
	const heaviest = maxWeight(sample);
	const scratch = new Float64Array(size);

	/** Each of a unit's rows gets an equal part of both bounds. The result is NaN or 0 if a value overflowed. */
	const weightOf = (row: number, rows: number, mean: number, bounds: Sizes) => {
		const length = lengths[row]!;
		const forScore = bounds.score / (rows * length * cut * residualUnit(glm, mean));
		const forInformation = bounds.information / (rows * length * length * varianceOf(family, mean));
		return (Math.min(rowShare(sample, rows), forScore, forInformation) * frame.weight[row]!) / heaviest;
	};

	return {
		sizes: (beta) => (from, to, vector) => {
			for (let row = from; row < to; row++) {
				const mean = meanOf(family, frame, row, beta);
				const length = lengths[row]!;
				vector[0]! += rowShare(sample, to - from) * length * residualUnit(glm, mean);
				vector[1]! += rowShare(sample, to - from) * length * length * varianceOf(family, mean);
			}
		},
		score: (beta, bounds) => (from, to, vector) => {
			for (let row = from; row < to; row++) {
				const mean = meanOf(family, frame, row, beta);
				const weight = weightOf(row, to - from, mean, bounds);
				if (!(weight > 0)) continue;
				const reach = cut * residualUnit(glm, mean);
				const factor = weight * clamp(frame.y[row]! - mean, -reach, reach);
				for (let i = 0, at = row * size; i < size; i++) vector[i]! += factor * z[at++]!;
			}
		},
		information: (beta, bounds, isVariance) => (from, to, vector) => {
			for (let row = from; row < to; row++) {
				const mean = meanOf(family, frame, row, beta);
				const weight = weightOf(row, to - from, mean, bounds);
				// A residual that is cut does not change with the coefficients.
				if (!(weight > 0) || Math.abs(frame.y[row]! - mean) > cut * residualUnit(glm, mean)) continue;
				for (let i = 0; i < size; i++) scratch[i] = z[row * size + i]!;
				addOuterProduct(vector, scratch, (isVariance ? weight * weight : weight) * varianceOf(family, mean));
			}
		},
	};
}
