/** Formats a dataset's mapping for the terminal. */
import { type ColumnMapping, entriesOf, ignoredBy, mappingShape } from "#src/data/mapping/keys.ts";
import type { JsonObject } from "../../api/common.ts";
import { printable, table } from "../common/text.ts";

export function mappingText(shown: JsonObject): string {
	const mapping = mappingShape.parse(shown);
	const columns = table(
		["COLUMN", "IN THE FILE", "CONVERSION"],
		[...entriesOf(mapping)].map(([name, entry]) =>
			entry.absent
				? [name, "-", "absent, so always missing"]
				: [name, entry.column ?? name, conversionText(entry)],
		),
		"No columns.",
	);
	const ignored = ignoredBy(mapping);
	return `Mapping:\n${columns}${ignored.length === 0 ? "" : `\nIgnored: ${printable(ignored.join(", "))}`}`;
}

function conversionText({ column: _, values = {}, missingValues, ...settings }: ColumnMapping): string {
	return [
		Object.entries(values)
			.map(([code, value]) => `${code} -> ${value}`)
			.join(", "),
		...Object.entries(settings).map(([key, value]) => `${key} ${value}`),
		missingValues && `missing ${missingValues.join(", ")}`,
	]
		.filter(Boolean)
		.join("; ");
}
