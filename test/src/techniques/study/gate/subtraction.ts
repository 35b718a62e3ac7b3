/** What a reader can calculate from two results, knowing how many records each really has. */
import { invertPositiveDefinite, multiplyVector } from "#src/statistics/matrices.ts";
import type { AnalysisAnswer, Fit } from "#src/techniques/study/contract/answer.ts";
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

function readFit({ coefficients, covariance }: Fit) {
	const information = invertPositiveDefinite(Float64Array.from(covariance.flat() as number[]))!;
	return { estimates: Float64Array.from(coefficients, ({ estimate }) => estimate!), information };
}

/** Returns the patient's first two terms, from the totals in the inverses of two covariances. */
export function subtractCovariances(whole: Fit, lacking: Fit, weights: readonly [number, number]): number[] {
	const [one, other] = [whole, lacking].map((fit, at) => {
		const { information } = readFit(fit);
		return [1, 2].map((term) => (information[term]! / information[0]!) * weights[at]!);
	});
	return one!.map((total, term) => (total - other![term]!) / (weights[0] - weights[1]));
}

/** Returns the same from the patient's score, which is what the first fit's estimates leave in the second's equations. */
export function subtractEstimates(whole: Fit, lacking: Fit): number[] {
	const { estimates, information } = readFit(lacking);
	const shift = estimates.map((own, term) => (whole.coefficients[term]?.estimate ?? 0) - own);
	const score = multiplyVector(information, shift);
	return [1, 2].map((term) => score[term]! / score[0]!);
}
