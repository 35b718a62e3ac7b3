/**
 * Rounds a fit in steps that exceed what one typical record contributes. Of n records, one moves an estimate by about
 * 1/√n standard errors, and a variance by about 1/n of its size.
 */
import { exp, log } from "#src/statistics/elementary.ts";
import { cholesky, invertLower, multiply, multiplyVector, transpose } from "#src/statistics/matrices.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type {
	Coefficient,
	CoxFit,
	Estimate,
	Fit,
	FittedSite,
	MetaAnalysis,
	SiteCounts,
} from "../contract/answer.ts";
import type { TimedHazard } from "../contract/fits.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import { createFinding } from "../findings/shared.ts";
import { poolTerm } from "../metaAnalysis/pooling.ts";
import { waldTable } from "../regression/wald.ts";
import { placeOfDigit, roundBeyondOne, roundFactor, roundTest, roundTo } from "../rounding.ts";
import { findFit, type Near } from "./nearFits.ts";
import { countTermUnits } from "./rareTerms.ts";

type Part = Partial<Record<"records" | "lower", number | null>> & { readonly observed?: Estimate };

/** The steps, as multiples of those contributions. */
const ESTIMATE_STEP = 2;
const COVARIANCE_STEP = 4;

/** Each is a total over the records. Fits of different records cannot be compared by them anyway. */
const TOTALS = ["logLikelihood", "aic", "deviance", "nullDeviance"];
const SCALES = /^(standardError|standardDeviation|dispersion|scale|variance|intraclassCorrelation)$/;
/** Concordances and standardized differences, which one of n records moves by about 1/n. */
const SHARES = ["concordance", "before", "after"];

/**
 * @param gated a fit, a result that contains one, or curves or a table with fine estimates. It has passed the rest of the gate, so that no step depends on a hidden count
 * @param exact the same result as it was certified
 */
export function roundFit(gated: object, exact: object, near: Near, spec: AnalysisSpec): object {
	const fit = findFit(gated);
	const { records, persons = records, events } = (fit ?? gated) as SiteCounts;
	const all = Math.min(persons, events || Number.POSITIVE_INFINITY);
	// One record moves the estimates of an organization or a group by more than those of the whole.
	const countUnits = (part: Part) => (all * (part.records || records)) / records;
	const roundShare = (share: number) => roundBeyondOne(share, 1 / all);
	const rounded = JSON.parse(JSON.stringify(gated), function (this: Part, key, value) {
		if (TOTALS.includes(key)) return undefined;
		if (key === "roc") return value.map((point: number[]) => point.map(roundShare));
		if (value?.cumulative !== undefined && value.means) return roundHazard(value, fit as Fit, all);
		if (fit === undefined && key === "median") return roundMedian(value, countUnits(this));
		// The points of a curve are rounded already.
		if (fit === undefined && value?.time !== undefined && !value.group) return value;
		if (typeof value?.lower === "number" && typeof value.upper === "number")
			return roundInterval(value, countUnits(this), /ratio$/i.test(key) || value.measure === "ratio");
		if (key === "standardDeviations") return value.map((one: number) => roundScale(one, all));
		if (key === "estimates" && "labels" in this) return value.map((one: number) => roundScale(one, 0));
		if (key === "correlations")
			return value.map((row: number[]) => row.map((one) => one && roundBeyondOne(one, 1 / all, -2)));
		if (typeof value !== "number" || "mean" in this) return value;
		if (SHARES.includes(key)) return roundShare(value);
		if (key === "personTime") return roundBeyondOne(value, value / ((persons * this.records!) / records));
		if (key === "predicted") return roundPredicted(value, this);
		const lacksInterval = key === "estimate" && typeof this.lower !== "number" && !("term" in this);
		if (SCALES.test(key)) return roundScale(value, countUnits(this));
		return lacksInterval ? roundScale(value, 0) : roundTest(key, value, all);
	});
	rounded.warnings.push(createFinding("study.rounded_fit", near));
	if (fit === undefined) return rounded;

	const table =
		"pooled" in fit
			? roundPooled(fit, spec, countUnits)
			: roundTable(fit, countTermUnits(findFit(exact) as Fit, all), all);
	Object.assign(findFit(rounded)!, table);
	if ("pooled" in table) return rounded;

	// A baseline belongs to its coefficients. With a term far from 0, such as a year, their rounding would change it severalfold.
	const drift = measureDrift(findFit(exact) as CoxFit, findFit(rounded) as Fit);
	const { baselineHazard: _, logBaselineHazard: __, ...withoutBaseline } = rounded;
	if (Number.isNaN(drift)) return withoutBaseline;
	if (rounded.baselineHazard)
		rounded.baselineHazard.center = roundShare(rounded.baselineHazard.center + drift);
	if ("logBaselineHazard" in rounded)
		rounded.logBaselineHazard = roundShare(rounded.logBaselineHazard - drift);
	return rounded;
}

/** Returns what rounding adds to the mean record's linear predictor. It is NaN for a computed term of a stored answer, which has only the means of its columns. */
function measureDrift({ coefficients, termMeans, means }: CoxFit, rounded: Fit): number {
	const drifts = coefficients.map(({ term, estimate }, at) => {
		const mean = termMeans?.[at] ?? means?.find(({ column }) => column === term)?.mean;
		// A level is 0 or 1, so its rounding matters little.
		if (mean === undefined) return /[(:]/.test(term) ? Number.NaN : 0;
		return mean * (rounded.coefficients[at]!.estimate! - estimate!);
	});
	return sumOf(drifts);
}

/** One of n records moves a median time by about 2/n of it, upward if the record outlives it. */
function roundMedian({ estimate, lower, upper }: Estimate, units: number): Estimate {
	const round = (time: number | null) => time && roundBeyondOne(time, (2 * (estimate ?? time)) / units);
	return { estimate: round(estimate), lower: round(lower), upper: round(upper) };
}

/** Keeps two digits, or three if the third is as coarse as the covariance's steps. */
function roundScale(value: number, units: number): number {
	const third = Number(`1e${placeOfDigit(value, 3)}`);
	return Number(value.toPrecision(third * units >= COVARIANCE_STEP * Math.abs(value) ? 3 : 2));
}

/** One event adds about the variance over the hazard, and a term's spread follows from its coefficient's standard error. */
function roundHazard(hazard: TimedHazard, { coefficients }: Fit, units: number): TimedHazard {
	const means = hazard.means.map((mean, at) => {
		const spread = 1 / (coefficients[at]!.standardError! * Math.sqrt(units));
		return roundBeyondOne(mean, spread / units);
	});
	const cumulative = roundBeyondOne(hazard.cumulative, hazard.variance / hazard.cumulative);
	return { ...hazard, cumulative, means };
}

/** Rounds a calibration group's mean prediction like its mean outcome, or to about two digits if that is finer. */
function roundPredicted(predicted: number, { records, observed }: Part): number {
	const width = (observed?.upper ?? Number.POSITIVE_INFINITY) - (observed?.lower ?? 0);
	const shift = width / 4 / Math.sqrt(records!) || Number.POSITIVE_INFINITY;
	return roundBeyondOne(predicted, Math.min(shift, Math.abs(predicted) / 100));
}

/** Pools the organizations' rounded estimates again, so that no weight or test has further digits of theirs. */
function roundPooled(analysis: MetaAnalysis, spec: AnalysisSpec, countUnits: (part: Part) => number) {
	const knappHartung = "knappHartung" in spec && spec.knappHartung === true;
	const pooled = analysis.pooled.map(({ term, sites }) => {
		const effects = sites.map(({ site, estimate, standardError, notAdjustedFor }) => {
			const units = countUnits(analysis.sites.find((one) => one.site === site) as FittedSite);
			const { estimates, covariance } = roundEstimates(
				[estimate!],
				Float64Array.of(standardError!),
				[units],
				units,
			);
			return { site, estimate: estimates[0]!, variance: covariance[0]!, notAdjustedFor };
		});
		return poolTerm(term, effects, { hasRatio: analysis.ratio !== undefined, knappHartung });
	});
	return { pooled };
}

function roundInterval(interval: Record<keyof Estimate, number>, units: number, isRatio: boolean): Estimate {
	const [toScale, fromScale] = isRatio ? [log, exp] : [Number, Number];
	const { estimate, lower, upper } = interval;
	// The interval is about four standard errors wide.
	const shift = (toScale(upper) - toScale(lower)) / 4 / Math.sqrt(units);
	const round = (value: number) => (shift > 0 ? fromScale(roundBeyondOne(toScale(value), shift)) : value);
	return { ...interval, estimate: round(estimate), lower: round(lower), upper: round(upper) };
}

/**
 * Rounds the estimates in uncorrelated coordinates, so that predictions stay as close as the coefficients do.
 * @param lower the Cholesky factor of their covariance
 * @param units for each estimate
 * @param all those of the whole fit
 */
function roundEstimates(
	exact: readonly number[],
	lower: Float64Array,
	units: readonly number[],
	all: number,
) {
	const factor = roundFactor(lower, (row) => Math.max(COVARIANCE_STEP / all, 1 / units[row]!));
	const whitened = multiplyVector(invertLower(factor), Float64Array.from(exact));
	const rounded = whitened.map((value, at) => roundTo(value, ESTIMATE_STEP / Math.sqrt(units[at]!)));
	return { estimates: multiplyVector(factor, rounded), covariance: multiply(factor, transpose(factor)) };
}

function roundTable(fit: Fit, units: readonly number[], all: number): Partial<Fit> {
	// An estimate's rounding changes only the later ones, so those with wide steps come last.
	const order = [...units.keys()].sort((a, b) => units[b]! - units[a]!);
	const entries = order.flatMap((i) => order.map((j) => fit.covariance[i]?.[j] ?? Number.NaN));
	const lower = cholesky(Float64Array.from(entries), 1e-12);
	// A singular or incomplete covariance has no coordinates to round in.
	if (!lower) return { covariance: fit.covariance.map((row) => row.map(() => null)) };

	const exact = order.map((at) => fit.coefficients[at]!.estimate!);
	const ordered = order.map((at) => units[at]!);
	const { estimates, covariance } = roundEstimates(exact, lower, ordered, all);
	const places = units.map((_, at) => order.indexOf(at));
	const restored = places.map((i) => places.map((j) => covariance[i * order.length + j]!));
	const coefficients = fit.coefficients.map((one, at): Coefficient => {
		const options = {
			degreesOfFreedom: one.degreesOfFreedom ?? fit.degreesOfFreedom,
			hasRatio: "ratio" in one,
		};
		const table = waldTable([one.term], [estimates[places[at]!]!], [restored[at]![at]!], options);
		return { ...one, ...table.coefficients[0] };
	});
	return { coefficients, covariance: restored };
}
