/** Each site measures the predictions for its own records, and reveals only the measures. */
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { Estimate, Performance } from "../contract/answer.ts";
import { isRefusal } from "../findings/table.ts";
import { ownResults } from "../siteFits/ownResults.ts";
import { MAX_GROUPS } from "./groups.ts";
import { MEASURES } from "./performance.ts";
import type { Scoring } from "./scores.ts";

/** A site's values are three counts, three for each measure, and five for each group. NaN stands for null. */
const FIRST_GROUP = 3 + 3 * MEASURES.length;
export const PERFORMANCE_VALUES = FIRST_GROUP + 5 * MAX_GROUPS;

/** Returns each site's performance, or undefined if it has no steps or cannot measure it. */
export function* sitePerformances(
	scoring: Scoring,
	measureAt: (site: number) => Steps<ExactSum, Performance | undefined> | undefined,
): Steps<ExactSum, (Performance | undefined)[]> {
	function* steps(site: number): Steps<ExactSum, number[]> {
		try {
			const own = measureAt(site);
			const performance = own && (yield* own);
			return performance ? encode(performance) : [];
		} catch (error) {
			if (isRefusal(error)) return [];
			throw error;
		}
	}
	const results = yield* ownResults(
		{ name: "site performance", length: PERFORMANCE_VALUES, steps },
		scoring.setting,
	);
	return results.map((values) => (values[0]! > 0 ? decode(values, scoring) : undefined));
}

function encode(performance: Performance): number[] {
	const { records, persons = 0, events = 0, calibration } = performance;
	const valuesOf = (one?: Estimate) =>
		[one?.estimate, one?.lower, one?.upper].map((value) => value ?? Number.NaN);
	return [
		records,
		persons,
		events,
		...MEASURES.flatMap((measure) => valuesOf(performance[measure])),
		...calibration.flatMap((group) => [group.records, group.predicted, ...valuesOf(group.observed)]),
	];
}

function decode(values: Float64Array, { type, setting }: Scoring): Performance {
	const at = (index: number) => (Number.isFinite(values[index]) ? values[index]! : null);
	const estimateAt = (index: number) => ({ estimate: at(index), lower: at(index + 1), upper: at(index + 2) });
	const measures = MEASURES.map((measure, i) => [measure, estimateAt(3 + 3 * i)] as const);
	const groups = Array.from({ length: MAX_GROUPS }, (_, group) => FIRST_GROUP + 5 * group);
	return {
		records: values[0]!,
		...(setting.hasPersons && { persons: values[1]! }),
		...(type !== "gaussian" && { events: values[2]! }),
		...Object.fromEntries(measures.filter(([, { estimate }]) => estimate !== null)),
		calibration: groups
			.filter((index) => values[index]! > 0)
			.map((index) => ({
				records: values[index]!,
				predicted: values[index + 1]!,
				observed: estimateAt(index + 2),
			})),
	};
}
