/** Finds out how a registered location's durations are read. Only its files know the unit if its formats name none. */

import type { RecordSource } from "#src/data/columns.ts";
import { fileSchema, renamer } from "#src/data/mapping/fileSchema.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { type DurationReading, hasFactorIn, isReadAsNumber, wantedUnit } from "./durationUnits.ts";
import { describedColumns } from "./engine/rowNames.ts";
import type { StreamedLocation } from "./location.ts";

export interface Durations {
	/** By the source's names, all its columns of durations, also those that the schema ignores. */
	readonly columns: readonly string[];
	readonly readings: readonly DurationReading[];
}

/** @param source the location's source */
export function durationsOf(
	{ formats = [], mapping }: StreamedLocation,
	description: DatasetSchema,
	{ name: source, texts }: RecordSource,
): Durations {
	if (texts === undefined) return { columns: [], readings: [] };
	const local = fileSchema(description, mapping);
	const { features, label } = describedColumns(local, texts.columns, source);
	const nameOf = renamer(description, mapping, undefined);

	const read = [...features, ...(label ? [{ place: label.place, as: local.label }] : [])];
	const readings = read.flatMap(({ place, as }): DurationReading[] => {
		const { name, storedUnit } = texts.columns[place]!;
		if (storedUnit === undefined || !isReadAsNumber(as)) return [];
		const unit = formats.find(({ column }) => column === name)?.durationUnit ?? storedUnit;
		const hasFactor = hasFactorIn(mapping, name);
		const isAsStored = !hasFactor && unit !== wantedUnit(as, as === local.label);
		return [{ name: nameOf(name), unit, hasFactor, isAsStored }];
	});
	return { columns: texts.columns.flatMap(({ name, storedUnit }) => (storedUnit ? name : [])), readings };
}
