/** Exact cumulative incidence under competing risks (Aalen and Johansen, 1978). */
import { refuseJob } from "../contract/addedKeys.ts";
import type { ExactAnalysis } from "../contract/analysis.ts";
import type { CumulativeIncidence } from "../contract/answer.ts";
import type { StudySetting } from "../contract/table.ts";
import { columnOf, type Grouping, groupingOf, refuseUnknown } from "../formula/columns.ts";
import { levelIndex } from "../formula/numbers.ts";
import { withTimes } from "./chosenTimes.ts";
import { exitsAnalysis } from "./exits.ts";
import { grayTest } from "./grayTest.ts";
import { reduceCurve } from "./groupedCurves.ts";
import { incidenceCurve } from "./jackknife.ts";
import type { CumulativeIncidenceSpec } from "./survivalKeys.ts";
import { type SurvivalRecords, survivalRecordsOf } from "./survivalRecords.ts";

/** More curves would not fit the room that a study plans for its answer. */
export const MAX_CAUSES = 5;
const CENSORED = /^(0|no|none|alive|censor|censored)$/i;

/**
 * Returns the event column with the level of censoring first.
 * @throws AlthingError `job.invalid`
 */
export function statusOf({ event, censored }: CumulativeIncidenceSpec, setting: StudySetting): Grouping {
	const column = columnOf(setting, event);
	const { name, levels, values } = groupingOf(column);
	if (levels.length < 2 || levels.length > MAX_CAUSES + 1)
		throw refuseJob(
			`"${name}" must have one level for censoring and 1 to ${MAX_CAUSES} for the causes, but has ${levels.length} in all. Merge causes in a derived column.`,
		);

	const named = censored === undefined ? levels.filter((level) => CENSORED.test(level)) : [String(censored)];
	if (named.length !== 1)
		throw refuseJob(`Set \`censored\` to the level of "${name}" that means no event: ${levels.join(", ")}.`);
	const first = levelIndex(column, levels, named[0]!);
	if (first < 0) throw refuseUnknown(`"${name}" has no level "${censored}".`, named[0]!, levels);
	return {
		name,
		levels: [levels[first]!, ...levels.toSpliced(first, 1)],
		values: (table) => values(table).map((level) => (level === first ? 0 : level + Number(level < first))),
	};
}

export function incidenceRecordsOf(spec: CumulativeIncidenceSpec, setting: StudySetting): SurvivalRecords {
	return survivalRecordsOf(spec, setting, statusOf(spec, setting));
}

/** @throws AlthingError as {@link statusOf}, {@link survivalRecordsOf} and {@link exitsAnalysis} */
export function exactIncidence(
	spec: CumulativeIncidenceSpec,
	setting: StudySetting,
): ExactAnalysis<CumulativeIncidence> {
	const records = incidenceRecordsOf(spec, setting);
	const censoredLevel = statusOf(spec, setting).levels[0]!;
	const place = { initial: 0, times: spec.times, smallestCell: setting.smallestCell } as const;
	return exitsAnalysis(spec, records, setting, ({ groups, strata, grid, summary, scores }) => ({
		kind: "cumulative_incidence",
		...summary,
		censoredLevel,
		causes: records.causes.map((cause, at) => {
			const curves = groups.map((one) => {
				const whole = incidenceCurve(one, at, grid.timeOf, spec.intervalScale);
				return one.grouped
					? reduceCurve(whole, one, grid, { ...place, cause: at })
					: withTimes(whole, spec, 0);
			});
			const isTested = spec.weights === undefined && (!scores || scores[at]);
			const test = isTested ? grayTest(strata[0]!, at, scores?.[at]) : undefined;
			return { cause, curves, ...(test && { test }) };
		}),
	}));
}
