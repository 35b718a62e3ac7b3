/**
 * Compares the kinds that a private measurement is expected to find with those of the exact cells, before it is paid for.
 * The exact kinds reach only the operator, and never the schema.
 */
import { AlthingError } from "#crypto/error.ts";
import {
	areCodes,
	type ColumnLook,
	LIMIT_ADVICE,
	lookOf,
	readerOf,
} from "../../data/describing/columnLook.ts";
import { groupsOf } from "../../data/describing/distinctValues.ts";
import type { FileTallies } from "../../data/measuring/fileTallies.ts";
import type { Findings } from "../../data/measuring/findings.ts";

/** Infers the kind of a tallied column from its first cells, read with the file's decimal mark. */
export function inspectFirstCells({ columns, formats }: FileTallies, name: string): ColumnLook {
	return lookOf(name, columns.get(name)!.firstCells, formats.find(({ column }) => column === name)?.decimal);
}

/** Names the features that would be read otherwise than `althing data describe` reads them. */
export function kindWarnings(tallies: FileTallies, expected: Findings, label: string | undefined): string[] {
	return [...tallies.columns.keys()].flatMap((name) => {
		const kind = expected.get(name)?.kind;
		if (name === label || (kind !== "number" && kind !== "date")) return [];

		const look = inspectFirstCells(tallies, name);
		if (look.kind === "category")
			return `Column "${name}" will be read as ${kind}s, and its text values will be treated as missing. If they are categories, list all of the column's values, with either --categories or a --schema. If they stand for a missing value, pass them to --missing-values.`;
		if (!look.hasLimits) return [];
		return `Column "${name}" has text values that will be treated as missing. ${LIMIT_ADVICE}`;
	});
}

/**
 * Rejects a column of codes that would be measured as numbers, which merges `250.1` and `250.10`. The exact spellings
 * must not choose its kind, because the schema is public.
 * @throws AlthingError `train.bad_declaration`
 */
export function requireNoCodes({ columns }: FileTallies, expected: Findings): void {
	for (const [name, { spellings }] of columns) {
		if (expected.get(name)?.kind !== "number") continue;
		const read = readerOf({ name, kind: "number" }, spellings);
		const numbers = spellings.filter((text) => Number.isFinite(read(text)));
		if (groupsOf(numbers, read).length === 0 || !areCodes(name, numbers, read)) continue;
		throw new AlthingError(
			"train.bad_declaration",
			`Column "${name}" seems to contain codes. If they are read as numbers, codes such as 250.1 and 250.10 cannot be distinguished. If the column does contain codes, list them with --categories, or leave the column out with --ignore. If it holds quantities, give their range with --bounds.`,
			{ column: name },
		);
	}
}
