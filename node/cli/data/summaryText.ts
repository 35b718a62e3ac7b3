/** The exact counts of a dataset or a delivery, which only the person who adds it may see. */
import type { Summary } from "../../api/data/summary.ts";
import { printable, table } from "../common/text.ts";

const FINDINGS = [
	["missing", "missing"],
	["unreadable", "invalid value"],
	["outside", "out of bounds"],
] as const;

export function summaryText({ rows, columns, persons, unseenClasses }: Summary): string {
	const cells = table(
		["COLUMN", "KIND", "MISSING", "INVALID", "OUT OF BOUNDS"],
		columns.map(({ name, kind, missing, unreadable, outside }) => [name, kind, missing, unreadable, outside]),
		"No columns.",
	);
	const unseen = unseenClasses.length === 0 ? "" : `\n\nNo record has the class ${unseenClasses.join(", ")}.`;
	const places = columns.flatMap(({ name, where = {} }) =>
		FINDINGS.flatMap(([key, finding]) =>
			where[key] === undefined ? [] : [`\n${printable(name)}: ${finding} in ${printable(where[key])}`],
		),
	);
	const lines = places.length === 0 ? "" : `\n${places.join("")}`;
	const perPerson =
		persons === undefined
			? ""
			: `\n\nPersons: ${persons.count}. Rows per person: median ${persons.medianRows}, maximum ${persons.maxRows}.`;
	return `Exact counts for ${rows} records (do not share):\n${cells}${lines}${unseen}${perPerson}`;
}
