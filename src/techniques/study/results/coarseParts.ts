/**
 * Rounds or removes the numbers from which a hidden total follows, at any depth of a result. It goes by the fields' names,
 * which the kinds share, so it also covers a nested fit, a site's part and a new kind.
 */
import { sumOf } from "#src/statistics/sumOf.ts";
import type { AnalysisResult, CoxFit, Pearson } from "../contract/answer.ts";
import type { ColumnMean } from "../contract/modelTerms.ts";
import type { Rules } from "../contract/printedCounts.ts";
import { hidesDegrees, roundPart, SIZE_FIELDS } from "../presentation/sizes.ts";
import { placeOfDigit, roundBeyondOne } from "../rounding.ts";
import { findFit } from "./nearFits.ts";

type Warnings = AnalysisResult["warnings"];

interface Totals {
	/** What the answer gives as the result's `records`. */
	readonly records: number;
	readonly hidesDropped: boolean;
	hideWarnings(warnings: Warnings): Warnings;
}

/** As in a Table 1, a mean ends at this significant digit of its standard deviation, or earlier. */
const MEAN_DIGITS = 3;

export function coarsenParts(result: Pick<AnalysisResult, "records">, rules: Rules, totals: Totals): object {
	// A fit of an earlier release has no `termMeans`. It keeps its center, because its model's hash covers that.
	const roundsCenter = "termMeans" in (findFit(result) ?? {});
	return JSON.parse(JSON.stringify(result), function (this: object, key, value) {
		if (key === "warnings") return totals.hideWarnings(value);
		if (key === "termTotals" || key === "termMeans") return undefined;
		if (key === "means" && "coefficients" in this)
			return value.map((one: ColumnMean) => roundMean(one, totals.records));
		if (key === "baselineHazard" && roundsCenter)
			return { ...value, center: roundCenter(this as CoxFit, totals.records) };
		if (key === "dropped" && totals.hidesDropped) return null;
		if (key === "events" && rules.events && typeof value === "number") return null;
		if (key === "missing" && "column" in this && rules.hiddenMissing?.includes(String(this.column)))
			return null;
		// A null deviance is a function of the records and the events, or a total of the outcome's squares.
		if (key === "nullDeviance" && (rules.size || rules.events)) return undefined;
		if (rules.size === undefined || value === null) return value;

		if (key === "persons")
			return Math.min(roundPart(value, rules, value === Object(result).persons ? [key] : []), totals.records);
		// A curve has rounded its own numbers at risk.
		if (SIZE_FIELDS.includes(key) && key !== "atRisk" && typeof value === "number") {
			const group = key === "records" && "group" in this ? [Object(result).by, this.group] : [];
			return value === result.records ? totals.records : roundPart(value, rules, group);
		}
		if (key === "pearson") return hidePearson(value, "site" in this);
		// Those of Cochran's Q count sites.
		if (key !== "degreesOfFreedom" || "q" in this || !hidesDegrees(result, rules)) return value;

		// The residual degrees of freedom keep their distance from the records, so they reveal nothing more.
		const shift = (degrees: number) => Math.max(1, Math.round(degrees) + totals.records - result.records);
		if (typeof value === "number") return shift(value);
		return value.map((degrees: number, at: number) => (at === 0 ? degrees : shift(degrees)));
	});
}

function hidePearson({ dispersion, degreesOfFreedom }: Pearson, isOfSite: boolean): Partial<Pearson> {
	return isOfSite ? { dispersion } : { dispersion, degreesOfFreedom };
}

/** The center is the mean of the linear predictor, so with the coefficients it gives a total of the terms. */
function roundCenter({ baselineHazard, coefficients }: CoxFit, records: number): number {
	// The statistics give the predictor's standard deviation, if about half of the records have an event.
	const squares = sumOf(coefficients.map(({ statistic }) => (statistic ?? 0) * (statistic ?? 0)));
	const deviation = Math.sqrt(squares / (records / 2));
	return roundBeyondOne(baselineHazard!.center, deviation / records);
}

/** With all its digits, a mean gives the column's total, from which that of any other fit could be subtracted. */
function roundMean({ column, mean, standardDeviation: deviation }: ColumnMean, records: number): ColumnMean {
	const place = placeOfDigit(deviation || mean, MEAN_DIGITS);
	const round = (value: number) => roundBeyondOne(value, Math.abs(deviation ?? mean) / records, place);
	const rounded = round(mean);
	if (deviation === undefined) return { column, mean: rounded };

	// Clients recognize a column of two adjacent integers by this relation, so it must survive the rounding.
	const deviateTwoValues = (average: number) =>
		Math.sqrt((average - Math.floor(average)) * (Math.floor(average) + 1 - average));
	const hasTwoValues = Math.abs(deviation - deviateTwoValues(mean)) < 1e-7 * deviation;
	return {
		column,
		mean: rounded,
		standardDeviation: hasTwoValues ? deviateTwoValues(rounded) : round(deviation),
	};
}
