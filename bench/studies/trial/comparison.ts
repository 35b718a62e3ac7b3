/** Compares the trial's study with R's results on the pooled table. */
import { readFile } from "node:fs/promises";
import { AlthingError } from "#crypto/error.ts";
import { DEFAULT_SMALLEST_CELL } from "#src/jobs/traits.ts";
import type {
	AnalysisAnswer,
	Fit,
	HypothesisTest,
	KaplanMeier,
	StudyAnswer,
	TableOne,
	TableOneRow,
} from "#src/techniques/study/contract/answer.ts";
import { isSmall } from "#src/techniques/study/regression/smallCounts.ts";
import { trialFile } from "./hospitals.ts";

/** A quantity's name in pooled.json, and its value. `null` stands for R's `NA`. */
type Quantity = readonly [string, number | null | undefined];
type Pooled = Record<string, Record<string, readonly [value: number | null, standardError: number | null]>>;

export interface Compared {
	readonly quantity: string;
	readonly value: number | null;
	readonly pooled: number | null;
	/** Absolute. It is infinite if only one side has a value. */
	readonly difference: number;
	/** The difference in standard errors, if the quantity has one. */
	readonly deviation: number | undefined;
}

/**
 * Returns the compared quantities by kind of analysis.
 * @throws AlthingError `bench.wrong_result` if the answer lacks a quantity of the reference
 */
export async function compareWithPooled({ analyses }: StudyAnswer): Promise<Map<string, Compared[]>> {
	const reference: Pooled = JSON.parse(await readFile(trialFile("pooled.json"), "utf8"));
	return new Map(
		analyses.map((analysis) => {
			const values = new Map(quantitiesOf(analysis));
			const shown = Object.entries(reference[analysis.kind]!).filter(
				// A small number at risk is hidden.
				([quantity, [pooled]]) =>
					!(quantity.startsWith("at risk") && isSmall(pooled!, DEFAULT_SMALLEST_CELL)),
			);
			const rows = shown.map(([quantity, [pooled, standardError]]) => {
				const value = values.get(quantity);
				if (value === undefined)
					throw new AlthingError("bench.wrong_result", `The ${analysis.kind} has no "${quantity}".`);
				const difference = differenceOf(value, pooled);
				const deviation = standardError === null ? undefined : difference / standardError;
				return { quantity, value, pooled, difference, deviation };
			});
			return [analysis.kind, rows];
		}),
	);
}

function differenceOf(value: number | null, pooled: number | null): number {
	if (value === null || pooled === null) return value === pooled ? 0 : Infinity;
	return Math.abs(value - pooled);
}

function quantitiesOf(analysis: AnalysisAnswer): Quantity[] {
	if ("refused" in analysis) throw new AlthingError("bench.wrong_result", analysis.refused.reason!);
	switch (analysis.kind) {
		case "table_one":
			return [["records", analysis.records], ...analysis.rows.flatMap((row) => ofColumn(row, analysis))];
		case "kaplan_meier":
			return ofCurves(analysis);
		case "glm":
			return [...ofFit(analysis), ["deviance", analysis.deviance], ["AIC", analysis.aic]];
		case "cox":
			return [...ofFit(analysis), ["events", analysis.events], ["concordance", analysis.concordance]];
		case "propensity":
			return ofFit(analysis);
		default:
			throw new AlthingError("bench.wrong_result", "The trial has no analysis of this kind.");
	}
}

function ofTest(name: string, test: HypothesisTest | undefined): Quantity[] {
	return [
		[`${name} statistic`, test?.statistic],
		[`${name} p`, test?.pValue],
	];
}

function ofColumn(row: TableOneRow, table: TableOne): Quantity[] {
	if (row.kind === "withheld") return [];
	const { column } = row;
	const groups = ["all", ...table.groups.map(({ group }) => group)];
	const summaries = [row.overall, ...row.groups].flatMap((summary, index): Quantity[] => {
		const named = (what: string) => `${column} ${what}, ${groups[index]}`;
		if ("levels" in summary) return summary.levels.map(({ level, count }) => [named(level), count]);
		return [
			[named("mean"), summary.mean],
			[named("SD"), summary.standardDeviation],
			[named("Q1"), summary.lowerQuartile],
			[named("median"), summary.median],
			[named("Q3"), summary.upperQuartile],
		];
	});
	return [...summaries, [`${column} SMD`, row.standardizedDifference], ...ofTest(column, row.test)];
}

function ofFit({ records, logLikelihood, coefficients }: Fit): Quantity[] {
	return [
		["records", records],
		["log likelihood", logLikelihood],
		...coefficients.flatMap(({ term, estimate, standardError, lower, upper, pValue }): Quantity[] => [
			[`${term} estimate`, estimate],
			[`${term} SE`, standardError],
			[`${term} lower`, lower],
			[`${term} upper`, upper],
			[`${term} p`, pValue],
		]),
	];
}

function ofCurves({ records, logRank, curves }: KaplanMeier): Quantity[] {
	return [
		["records", records],
		...ofTest("log-rank", logRank),
		...curves.flatMap(({ group, events, median, points }): Quantity[] => [
			[`events, ${group}`, events],
			[`median, ${group}`, median.estimate],
			[`median lower, ${group}`, median.lower],
			[`median upper, ${group}`, median.upper],
			...points.flatMap(({ time, atRisk, estimate, lower, upper }): Quantity[] => [
				[`at risk, ${group}, day ${time}`, atRisk],
				[`survival, ${group}, day ${time}`, estimate],
				[`lower, ${group}, day ${time}`, lower],
				[`upper, ${group}, day ${time}`, upper],
			]),
		]),
	];
}
