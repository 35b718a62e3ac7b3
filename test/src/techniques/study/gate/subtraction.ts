/** What a reader can calculate from two results, knowing how many records each really has. */
import { invertPositiveDefinite } from "#src/statistics/matrices.ts";
import type { AnalysisAnswer } from "#src/techniques/study/contract/answer.ts";
import { PLANTED } from "./patients.ts";

const TOLERANCE = 0.005;

/** Lists each number of a result with the name of its field. */
export function listNumbers(value: unknown, field = ""): { field: string; value: number }[] {
	if (typeof value === "number") return [{ field, value }];
	if (typeof value !== "object" || value === null) return [];
	return Object.entries(value).flatMap(([key, one]) => listNumbers(one, Array.isArray(value) ? field : key));
}

/** Returns the candidates for a column's total: each number, each mean times the size, and a linear model's cross-products. */
function listTotals(result: AnalysisAnswer, records: number): { field: string; value: number }[] {
	const numbers = listNumbers(result);
	const totals = numbers.filter(({ field }) => field === "mean").map(({ value }) => value * records);
	if ("family" in result && result.family === "gaussian" && "covariance" in result) {
		const products = invertPositiveDefinite(Float64Array.from(result.covariance.flat() as number[]))!;
		totals.push(...products.slice(1, result.covariance.length).map((sum) => (sum / products[0]!) * records));
	}
	return [...numbers, ...totals.map((value) => ({ field: "total", value }))];
}

/** Returns the planted columns whose value is the difference of two like numbers. The second result lacks one patient. */
export function subtractResults(whole: AnalysisAnswer, lacking: AnalysisAnswer, records: number): string[] {
	const others = Map.groupBy(listTotals(lacking, records - 1), ({ field }) => field);
	const differences = listTotals(whole, records).flatMap(({ field, value }) =>
		(others.get(field) ?? []).map((other) => value - other.value),
	);
	return Object.entries(PLANTED).flatMap(([column, planted]) =>
		differences.some((difference) => Math.abs(difference - planted) < TOLERANCE) ? column : [],
	);
}
