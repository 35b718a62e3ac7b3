/** The columns of a Kaplan-Meier analysis, and each row's place in it. */
import { AlthingError } from "../../../../crypto/error.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { binaryOf, columnOf, groupingOf } from "../formula/columns.ts";
import { followUpOf, type TimeFaults } from "./followUp.ts";
import type { KaplanMeierSpec } from "./survivalKeys.ts";
import { isBeyond } from "./timeGrid.ts";

export interface SurvivalRecords {
	/** The names of the columns in the schema: the time, the event and, if there is one, the group. */
	readonly columns: readonly string[];
	/** The public bounds of the time. */
	readonly bounds: readonly [number, number];
	/** The level of the event column that counts as an event. */
	readonly eventLevel: string;
	/** The levels of `by`, or `all`. */
	readonly groups: readonly string[];
	readonly faults: TimeFaults;
	/** Returns values by row. `group` is NaN if the row lacks any value, and `event` is 0 beyond the horizon. */
	read(table: StudyTable): Record<"time" | "event" | "group", Float64Array>;
}

/** @throws AlthingError `job.invalid` if a column is unknown, or unfit for its role */
export function survivalRecordsOf(spec: KaplanMeierSpec, setting: StudySetting): SurvivalRecords {
	const duration = columnOf(setting, spec.time);
	if (duration.kind !== "number")
		throw new AlthingError(
			"job.invalid",
			`The time "${duration.name}" must be a numeric column. For dates, derive a column with the days between them.`,
		);
	const outcome = binaryOf(columnOf(setting, spec.event));
	const by = spec.by === undefined ? undefined : groupingOf(columnOf(setting, spec.by));
	const { name, bounds } = duration;
	const time = { name, bounds, columns: [name], values: (table: StudyTable) => table.values(name) };
	const followUp = followUpOf(time, outcome.values, setting);
	return {
		faults: followUp.faults,
		columns: [...new Set([duration.name, outcome.name, ...(by === undefined ? [] : [by.name])])],
		bounds,
		eventLevel: outcome.levels[1],
		groups: by?.levels ?? ["all"],
		read(table) {
			const [time, happened, levels] = [followUp.time(table), followUp.event(table), by?.values(table)];
			return {
				time,
				event: happened.map((value, row) => (isBeyond(time[row]!, spec.horizon) ? 0 : value)),
				group: time.map((value, row) =>
					Number.isNaN(value + happened[row]!) ? Number.NaN : (levels?.[row] ?? 0),
				),
			};
		},
	};
}
