/** The columns of an analysis of survival curves, and each row's place in it. */
import { refuseJob } from "../contract/addedKeys.ts";
import type { RowWeights } from "../contract/analysis.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { binaryOf, columnOf, findColumn, type Grouping, groupsBy } from "../formula/columns.ts";
import { followUpOf, type TimeFaults } from "../formula/followUp.ts";
import { combineLevels, countCombinations } from "../formula/frame.ts";
import { weightsOf } from "../formula/model.ts";
import type { CurveKeys } from "./survivalKeys.ts";
import { isBeyond } from "./timeGrid.ts";

/** With more, the grid of times would be too coarse. */
const MAX_STRATIFIED_GROUPS = 160;

export interface SurvivalRecords {
	/** The names of the columns in the schema: the time, the event and, if there are any, the group, the strata and the weights. */
	readonly columns: readonly string[];
	/** The event column with the level of censoring first, the column of `by`, and that of `weights`. */
	readonly status: Grouping;
	readonly by: Grouping | undefined;
	readonly strata: readonly ReturnType<typeof groupsBy>[];
	readonly weights: ReturnType<typeof weightsOf> | undefined;
	/** The public bounds of the survival time. */
	readonly bounds: readonly [number, number];
	/** The levels of the event column that count as events. */
	readonly causes: readonly string[];
	/** The levels of `by`, or `all`. */
	readonly groups: readonly string[];
	/** The number of groups times that of strata. */
	readonly parts: number;
	readonly faults: TimeFaults;
	/**
	 * Returns values by row. `group` is below `parts`, and lists the groups of each stratum in turn. It is NaN if the row
	 * lacks any value, or a positive weight. `event` counts the causes from 1,
	 * and is 0 for a censored row, as beyond the horizon.
	 * @param weights those of a propensity analysis
	 */
	read(table: StudyTable, weights?: RowWeights): Record<"time" | "event" | "group" | "weight", Float64Array>;
}

/**
 * @param status the event column, with the level of censoring first. By default, it must have two values.
 * @throws AlthingError `job.invalid` if a column is unknown, or unfit for its role
 */
export function survivalRecordsOf(
	spec: CurveKeys,
	setting: StudySetting,
	status?: Grouping,
): SurvivalRecords {
	const duration = columnOf(setting, spec.time);
	if (duration.kind !== "number")
		throw refuseJob(
			`The time "${duration.name}" must be a numeric column. For dates, derive a column with the number of days between the two dates.`,
		);
	const outcome = status ?? binaryOf(columnOf(setting, spec.event));
	const by = spec.by === undefined ? undefined : groupsBy(setting, spec.by);
	const strata = readStrata(spec, setting);
	const factors = by ? [by, ...strata] : [];
	const own =
		spec.weights && findColumn(setting, spec.weights) ? weightsOf(spec.weights, setting) : undefined;
	const { name, bounds } = duration;
	const time = { name, bounds, columns: [name], values: (table: StudyTable) => table.values(name) };
	const followUp = followUpOf(time, outcome.values, setting, true);
	return {
		columns: [
			...new Set([name, outcome.name, ...factors.flatMap((one) => one.columns), ...(own ? [own.name] : [])]),
		],
		status: outcome,
		by,
		strata,
		weights: own,
		bounds,
		causes: outcome.levels.slice(1),
		groups: by?.levels ?? ["all"],
		parts: countCombinations(factors),
		faults: followUp.faults,
		read(table, weights) {
			const [time, happened, levels] = [
				followUp.time(table),
				followUp.event(table),
				combineLevels(factors, table),
			];
			const weight = (own?.values ?? weights)?.(table) ?? new Float64Array(table.rows).fill(1);
			return {
				time,
				weight,
				event: happened.map((value, row) => (isBeyond(time[row]!, spec.horizon) ? 0 : value)),
				group: time.map((value, row) =>
					Number.isFinite(value + happened[row]! + weight[row]!) && weight[row]! > 0
						? levels[row]!
						: Number.NaN,
				),
			};
		},
	};
}

function readStrata({ by, strata: stated }: CurveKeys, setting: StudySetting): SurvivalRecords["strata"] {
	if (stated === undefined) return [];
	if (by === undefined)
		throw refuseJob("`strata` stratifies the log-rank test between groups. Name the groups with `by`.");

	const factors = [by, stated].flat().map((name) => groupsBy(setting, name));
	if (new Set(factors.map(({ name }) => name)).size < factors.length)
		throw refuseJob("Name each column only once in `by` and `strata`.");
	if (countCombinations(factors) > MAX_STRATIFIED_GROUPS)
		throw refuseJob(
			`\`by\` and \`strata\` have ${countCombinations(factors)} combinations of levels, and the limit is ${MAX_STRATIFIED_GROUPS}. Use fewer strata, or a Cox model with strata().`,
		);
	return factors.slice(1);
}
