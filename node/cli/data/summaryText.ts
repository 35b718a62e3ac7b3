/** The exact counts of a dataset or a delivery, which only the person who adds it may see. */
import type { DatasetSchema } from "#src/data/schema.ts";
import { shortList } from "#src/data/shortList.ts";
import type { Summary } from "../../api/data/summary.ts";
import { printable, table } from "../common/text.ts";

type Column = Summary["columns"][number];

/** Whether the column's `outside` counts values that its list lacks, rather than values beyond its bounds. */
function hasList({ kind }: Column): boolean {
	return kind === "category";
}

function findingsOf(column: Column) {
	return [
		["missing", "missing"],
		["unreadable", "invalid value"],
		["outside", hasList(column) ? "not listed" : "out of bounds"],
		["madeMissing", "made missing"],
		["merged", "merged"],
		["converted", "converted"],
	] as const;
}

/** Lists the columns in which cells are not read as they are written. */
function changesText(columns: readonly Column[]): string {
	const changed = columns.filter(({ madeMissing, merged, converted }) => madeMissing ?? merged ?? converted);
	if (changed.length === 0) return "";
	const cells = table(
		["COLUMN", "MADE MISSING", "MERGED", "CONVERTED"],
		changed.map(({ name, madeMissing = 0, merged = 0, converted = 0 }) => [
			name,
			madeMissing,
			merged,
			converted,
		]),
		"No columns.",
	);
	return `\n\nCells whose values are changed when they are read:\n${cells}`;
}

export function summaryText(
	{ rows, columns, persons, unseenClasses }: Summary,
	schema?: DatasetSchema,
): string {
	// A category with `codes` accepts any value, so the node does not count those that it does not list.
	const open = (schema && "columns" in schema.features ? schema.features.columns : []).flatMap((one) =>
		one.kind === "category" && one.codes ? one.name : [],
	);
	const cells = table(
		["COLUMN", "KIND", "MISSING", "INVALID", "OUT OF BOUNDS", "NOT LISTED"],
		columns.map((column) => {
			const { name, kind, missing, unreadable, outside } = column;
			return [
				name,
				kind,
				missing,
				unreadable,
				...(hasList(column) ? [undefined, open.includes(name) ? undefined : outside] : [outside, undefined]),
			];
		}),
		"No columns.",
	);
	const uncounted =
		open.length === 0
			? ""
			: `\n\nThese columns also accept unlisted categories, which are not counted under NOT LISTED: ${printable(shortList(open))}.`;
	const unseen = unseenClasses.length === 0 ? "" : `\n\nNo record has the class ${unseenClasses.join(", ")}.`;
	const places = columns.flatMap((column) =>
		findingsOf(column).flatMap(([key, finding]) => {
			const place = column.where?.[key];
			return place === undefined ? [] : [`\n${printable(column.name)}: ${finding} in ${printable(place)}`];
		}),
	);
	const lines = places.length === 0 ? "" : `\n${places.join("")}`;
	const perPerson =
		persons === undefined
			? ""
			: `\n\nPersons: ${persons.count}. Rows per person: median ${persons.medianRows}, maximum ${persons.maxRows}.`;
	return `Exact counts for ${rows} records (do not share):\n${cells}${uncounted}${changesText(columns)}${lines}${unseen}${perPerson}`;
}
