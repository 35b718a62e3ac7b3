/**
 * Pearson's estimate of the dispersion of counts (McCullagh and Nelder, 1989, section 4.5). The Poisson and binomial
 * families assume that it is 1. If every variance is φ times as large, model-based standard errors are too small by √φ.
 */
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { Pearson } from "../contract/answer.ts";
import type { LocalValues } from "../contract/scan.ts";
import type { Design } from "../formula/types.ts";
import { hasScale } from "./dispersedFamilies.ts";
import type { Contribution } from "./families.ts";
import { type GlmModel, rowReader, valuesAt } from "./glmModel.ts";
import type { Solution } from "./newton.ts";
import { preciseSum } from "./preciseSum.ts";
import { MAX_THETA_SUMS } from "./theta.ts";

/** In spans of the sum. It keeps a count whose fitted mean is almost 0 from overflowing the sum and refusing the fit. */
const MAX_SQUARE = 2 ** 20;
/** Rounding moves the variance of an outcome by less than this share. */
const VARIANCE_TOLERANCE = 1e-6;

/** Whether the public keys allow outcomes that have a dispersion: counts, or proportions of several trials. */
function mayHaveDispersion(family: string, { response, weights }: Design): boolean {
	if (family === "binomial") return response.levels === undefined && weights !== undefined;
	return family === "poisson";
}

/** Returns the most sums that measuring a model's dispersion or theta takes. */
export function countDispersionSums(family: string, design: Design): number {
	// One more sum may measure the expected information.
	if (hasScale(family)) return 1 + (family === "negative_binomial" ? MAX_THETA_SUMS : 1);
	return Number(mayHaveDispersion(family, design));
}

/** Returns a record's squared Pearson residual, on the scale of the weights as they are. */
export type SquareResidual = (record: Contribution, weightUnit: number) => number;

export interface Residuals {
	readonly degreesOfFreedom: number;
	/** Of this model or a similar one. It sets the span of the sum. */
	readonly deviance: number;
	/** Returns a participant's sum of the squares, as one value. */
	sum(square: SquareResidual): LocalValues;
}

/** Returns the field `pearson`, or no field if the model has no dispersion to check. Call it after all guards. */
export function* measureDispersion(
	model: GlmModel,
	{ degreesOfFreedom, deviance, sum }: Residuals,
): Steps<ExactSum, { pearson?: Pearson }> {
	const { data, family } = model;
	if (!family || family.scale || !hasCounts(model)) return {};
	// With so few degrees of freedom, the sum would describe a few records.
	if (degreesOfFreedom < data.smallestCell)
		return { pearson: { statistic: null, degreesOfFreedom, dispersion: null, standardError: null } };

	const span = 64 * (deviance + data.records);
	const values = sum(({ residual, variance }, weightUnit) =>
		residual === 0 ? 0 : Math.min((weightUnit * residual * residual) / variance, MAX_SQUARE * span),
	);
	const { total } = yield* preciseSum({ name: "dispersion", length: 1, span, ...values }, data.organizations);

	// A squared residual has a variance of at most 2 + 1 / v, where v is the variance of the count (Haldane, 1937).
	const meanVariance = data.weight.mean * family.variance(data.response.mean);
	const standardError = Math.sqrt((2 + 1 / meanVariance) / degreesOfFreedom);
	const statistic = total[0]!;
	return {
		pearson: { statistic, degreesOfFreedom, dispersion: statistic / degreesOfFreedom, standardError },
	};
}

/** Returns the residuals of a fit without random intercepts. */
export function findResiduals({
	model,
	solution,
	residualDegrees,
}: {
	readonly model: GlmModel;
	readonly solution: Solution;
	readonly residualDegrees: number;
}): Residuals {
	return {
		degreesOfFreedom: residualDegrees,
		deviance: 2 * model.weightUnit * Math.abs(solution.logLikelihood),
		sum: (square) => sumSquaredResiduals(model, solution.beta, square),
	};
}

export function sumSquaredResiduals(
	model: GlmModel,
	beta: Float64Array,
	square: SquareResidual,
): LocalValues {
	return valuesAt(model, beta, 1, (own, table) => {
		const frame = own.data.frameOf(table);
		const read = rowReader(own, frame, beta);
		let squares = 0;
		for (let row = 0; row < frame.rows; row++) squares += square(read(row), own.weightUnit);
		return Float64Array.of(squares);
	});
}

/** Outcomes of 0 and 1 alone cannot be overdispersed. They have the greatest variance that their mean allows. */
function hasCounts({ family, data: { design, response } }: GlmModel): boolean {
	if (family?.ratio === "rate") return true;
	const maxVariance = response.mean * (1 - response.mean);
	const hasProportions = response.spread * response.spread < (1 - VARIANCE_TOLERANCE) * maxVariance;
	return mayHaveDispersion("binomial", design) && hasProportions;
}

/** Combines fits of separate records, as those of a meta-analysis. Returns no field if none has a statistic. */
export function poolDispersions(parts: readonly (Pearson | undefined)[]): { pearson?: Pearson } {
	const measured = parts.flatMap((one) => (one === undefined || one.statistic === null ? [] : [one]));
	if (measured.length === 0) return {};

	let [statistic, degreesOfFreedom, variance] = [0, 0, 0];
	for (const one of measured) {
		const deviation = one.standardError! * one.degreesOfFreedom;
		statistic += one.statistic!;
		degreesOfFreedom += one.degreesOfFreedom;
		variance += deviation * deviation;
	}
	const standardError = Math.sqrt(variance) / degreesOfFreedom;
	return {
		pearson: { statistic, degreesOfFreedom, dispersion: statistic / degreesOfFreedom, standardError },
	};
}

/** Averages the fits of imputed copies of the same records. Returns no field if they have none. */
export function averageDispersions(copies: readonly (Pearson | undefined)[]): { pearson?: Pearson } {
	const [first] = copies;
	if (first === undefined) return {};
	if (copies.some((one) => one === undefined || one.statistic === null)) return { pearson: first };

	const statistic = copies.reduce((sum, one) => sum + one!.statistic!, 0) / copies.length;
	return { pearson: { ...first, statistic, dispersion: statistic / first.degreesOfFreedom } };
}
