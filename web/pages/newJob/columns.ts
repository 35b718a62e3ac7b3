/** The columns of a dataset's public schema, as the form offers them. */
import { MAX_POSITIONAL_COLUMNS } from "#src/data/derivation/effectiveSchema.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { StudyColumn } from "#src/techniques/study/contract/table.ts";
import type { Options } from "../forms/fields.ts";

export interface Dataset {
	readonly name: string;
	readonly schema: DatasetSchema;
	/** The column names in this organization's file. Undefined if only other members have the dataset. */
	readonly header: readonly string[] | undefined;
}

/** `heading` is the name in this organization's file, if the schema knows the column only by its position. */
export type Column = { readonly heading?: string | undefined } & (
	| StudyColumn
	| { readonly name: string; readonly kind: "text" | "image" }
);

/** Returns the label, and then the features, under the names that a job's `data` and a study use. */
export function columnsOf({ schema: { label, features }, header = [] }: Dataset): Column[] {
	const found: Column[] = [];
	if (label.kind === "class") found.push({ name: label.column, kind: "category", levels: label.classes });
	if (label.kind === "number") found.push({ name: label.column, kind: "number", bounds: label.bounds });

	if ("count" in features) {
		const bounds = features.bounds.flat();
		// Another member's schema can state any count.
		const count = Math.min(features.count, Math.max(header.length, MAX_POSITIONAL_COLUMNS));
		for (let place = 0; place < count; place++) {
			const at = bounds.length === 2 ? 0 : 2 * place;
			const name = `column ${place + 1}`;
			found.push({ name, heading: header[place], kind: "number", bounds: [bounds[at]!, bounds[at + 1]!] });
		}
	}
	for (const column of "columns" in features ? features.columns : []) {
		if (column.kind === "category")
			found.push({ name: column.name, kind: "category", levels: column.values });
		else if (column.kind === "date" || column.kind === "timestamp")
			found.push({
				name: column.name,
				kind: "date",
				bounds: [daysTo(column.bounds[0]), daysTo(column.bounds[1])],
			});
		else found.push(column);
	}
	return found;
}

function daysTo(date: string): number {
	return Date.parse(date) / 86_400_000;
}

/** Whether a column's values can be counted or computed with, unlike a text or an image. */
export function isPlain(column: Column): column is Column & StudyColumn {
	return column.kind !== "text" && column.kind !== "image";
}

/** Whether a model can predict a column. */
export function isLabel(column: Column): boolean {
	if (column.kind === "category") return column.levels.length > 1;
	return column.kind === "number" || column.kind === "yes-no";
}

export function columnOptions(columns: readonly Column[]): Options {
	return new Map(columns.map(({ name, heading }) => [name, heading ? `${name} (${heading})` : name]));
}

/** Returns the options of a place that needs a column, and where a guess would give a wrong result. */
export function oneColumnOf(columns: readonly Column[]): Options {
	return new Map([
		["", columns.length > 0 ? "Choose a column" : "No suitable column"],
		...columnOptions(columns),
	]);
}
