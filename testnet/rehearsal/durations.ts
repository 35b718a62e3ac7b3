/** Gives a column of durations one unit at every site. */
import { MAX_DAYS, unitRefusal } from "../../node/data/sources/durationUnits.ts";
import { DEFAULT_TIME_UNIT, type TimeUnit, timeUnitIn } from "../../src/data/features/durations.ts";
import { columnsOf } from "../../src/data/features/featureColumns.ts";
import { normalText } from "../../src/data/features/text.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { unusable } from "./inferredSchema.ts";
import type { FileTable } from "./table.ts";

/**
 * Returns the unit in which a node with this schema reads a column of durations.
 * @throws AlthingError `data.bad_format` if the schema leaves it open
 */
export function durationUnit(schema: DatasetSchema | undefined, column: string, path: string): TimeUnit {
	if (schema === undefined) return DEFAULT_TIME_UNIT;
	const { label, features } = schema;
	if (label.kind === "number" && normalText(label.column) === column && label.bounds[1] > MAX_DAYS)
		throw unitRefusal(path, column, true);

	const feature = columnsOf(features).find(({ name }) => name === column);
	const unit = feature?.kind === "number" ? timeUnitIn(feature.unit) : DEFAULT_TIME_UNIT;
	if (unit === undefined) throw unitRefusal(path, column);
	return unit;
}

/** Without a schema, nothing says which unit another site's plain numbers have. @throws AlthingError `usage.invalid` */
export function requireOnlyDurations(
	column: string,
	found: readonly FileTable[],
	paths: readonly string[],
): void {
	const plain = found.findIndex(
		({ table, durations }) => !durations.has(column) && table.get(column)!.some(Boolean),
	);
	if (plain >= 0)
		throw unusable(
			`Column "${column}" contains durations, but has another type in ${paths[plain]}, so its unit there is unknown. Give it the same type at every site, or pass a schema that states its unit.`,
		);
}
