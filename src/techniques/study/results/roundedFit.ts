/**
 * Rounds a fit in steps that exceed what one typical record contributes. Of n records, one moves an estimate by about
 * 1/√n standard errors, and a variance by about 1/n of its size.
 */
import { exp, log } from "#src/statistics/elementary.ts";
import { cholesky, invertLower, multiply, multiplyVector, transpose } from "#src/statistics/matrices.ts";
import type { Coefficient, Estimate, Fit } from "../contract/answer.ts";
import { createFinding } from "../findings/shared.ts";
import { waldTable } from "../regression/wald.ts";
import { roundBeyondOne, roundFactor, roundTest, roundTo } from "../rounding.ts";
import { findFit, type Near } from "./nearFits.ts";

/** The steps, as multiples of those contributions. */
const ESTIMATE_STEP = 2;
const COVARIANCE_STEP = 4;

/** Each is a total over the records. Fits of different records cannot be compared by them anyway. */
const TOTALS = ["logLikelihood", "aic", "deviance", "nullDeviance"];
const SCALES =
	/^(standardError|standardDeviation|dispersion|scale|variance|intraclassCorrelation|predicted)$/;

/**
 * @param gated a fit, or a result that contains one. It has passed the rest of the gate, so that no step depends on a hidden count
 */
export function roundFit(gated: object, near: Near): object {
	const fit = findFit(gated) as Fit & { readonly events?: number | null };
	const units = Math.min(fit.persons ?? fit.records, fit.events || Number.POSITIVE_INFINITY);
	const step = ESTIMATE_STEP / Math.sqrt(units);
	const rounded = JSON.parse(JSON.stringify(gated), function (this: object, key, value) {
		if (TOTALS.includes(key)) return undefined;
		if (typeof value?.lower === "number" && typeof value.upper === "number")
			return roundInterval(value, units, key === "ratio" || value.measure === "ratio");
		if (typeof value !== "number" || "mean" in this) return value;
		return SCALES.test(key) ? Number(value.toPrecision(2)) : roundTest(key, value, units);
	});
	rounded.warnings.push(createFinding("study.rounded_fit", near));

	const entries = Float64Array.from(fit.covariance.flat(), (entry) => entry ?? Number.NaN);
	const lower = cholesky(entries, 1e-12);
	// A singular or incomplete covariance has no coordinates to round in.
	const table = lower
		? roundTable(fit, roundFactor(lower, COVARIANCE_STEP / units), step)
		: { covariance: fit.covariance.map((row) => row.map(() => null)) };
	Object.assign(findFit(rounded)!, table);
	return rounded;
}

function roundInterval(interval: Record<keyof Estimate, number>, units: number, isRatio: boolean): Estimate {
	const [toScale, fromScale] = isRatio ? [log, exp] : [Number, Number];
	const { estimate, lower, upper } = interval;
	// The interval is about four standard errors wide.
	const shift = (toScale(upper) - toScale(lower)) / 4 / Math.sqrt(units);
	const round = (value: number) => (shift > 0 ? fromScale(roundBeyondOne(toScale(value), shift)) : value);
	return { ...interval, estimate: round(estimate), lower: round(lower), upper: round(upper) };
}

/** Rounds the estimates in uncorrelated coordinates, so that predictions stay as close as the coefficients do. */
function roundTable(fit: Fit, factor: Float64Array, step: number): Pick<Fit, "coefficients" | "covariance"> {
	const exact = Float64Array.from(fit.coefficients, ({ estimate }) => estimate!);
	const whitened = multiplyVector(invertLower(factor), exact).map((value) => roundTo(value, step));
	const [estimates, covariance] = [multiplyVector(factor, whitened), multiply(factor, transpose(factor))];

	const coefficients = fit.coefficients.map((one, at): Coefficient => {
		const options = {
			degreesOfFreedom: one.degreesOfFreedom ?? fit.degreesOfFreedom,
			hasRatio: "ratio" in one,
		};
		const variance = covariance[at * (exact.length + 1)]!;
		return { ...one, ...waldTable([one.term], [estimates[at]!], [variance], options).coefficients[0] };
	});
	return {
		coefficients,
		covariance: fit.covariance.map((row, i) => row.map((_, j) => covariance[i * row.length + j]!)),
	};
}
