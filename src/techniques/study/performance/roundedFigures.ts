/** Rounds the figures of a performance in steps that exceed what one typical record contributes. */
import type { Estimate } from "#src/learning/performance/report.ts";
import { createFinding } from "../findings/shared.ts";
import { placeOfDigit, roundBeyondOne, roundedAt } from "../rounding.ts";
import type { ModelPerformance } from "./result.ts";

export function roundFigures(result: ModelPerformance): ModelPerformance {
	const units = result.persons ?? result.records;
	// Without this measure, the predictions are probabilities.
	const deviation = (result.measures.meanPredicted?.standardError ?? 0) * Math.sqrt(units) || 0.25;

	/** @param outer the fewest units of the parts that contain the value */
	function roundPart(value: unknown, key: string, outer: number): unknown {
		if (Array.isArray(value)) return value.map((one) => roundPart(one, key, outer));
		if (key === "predicted") return roundBeyondOne(value as number, deviation / outer);
		if (key === "treatAll") return roundBeyondOne(value as number, 0.5 / outer);
		if (typeof value !== "object" || value === null) return value;
		if ("standardError" in value) return roundEstimate(value as Estimate, outer);

		const own = Math.min(outer, (value as { records?: number }).records || outer);
		return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, roundPart(one, name, own)]));
	}
	const warnings = [...result.warnings, createFinding("study.rounded_table")];
	return { ...(roundPart(result, "", units) as ModelPerformance), warnings };
}

/** Of n units, one moves an estimate by about 1/√n standard errors. */
function roundEstimate({ value, interval, standardError }: Estimate, units: number): Estimate {
	const round = (one: number) => roundBeyondOne(one, standardError / Math.sqrt(units));
	return {
		value: round(value),
		interval: [round(interval[0]), round(interval[1])],
		standardError: roundedAt(standardError, placeOfDigit(standardError, 2)),
	};
}
