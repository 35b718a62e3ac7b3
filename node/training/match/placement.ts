/** Decides which of a file's columns is read as each column of a schema, and writes the result as a mapping. */
import { AlthingError } from "#crypto/error.ts";
import { columnsNamed } from "#src/data/columnOrder.ts";
import { caseless } from "#src/data/features/text.ts";
import { type ColumnMapping, entriesOf, ignoredBy, type Mapping } from "#src/data/mapping/keys.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { Answers } from "./findings.ts";
import { quoted } from "./warningText.ts";

const MAX_LISTED = 30;

/**
 * Returns the file's column that the operator has named for each of the schema's, or an empty text for none.
 * @throws AlthingError `data.bad_mapping` if an answer names an unknown column, or two name the same
 */
export function readNamedColumns(
	schema: DatasetSchema,
	header: readonly string[],
	answers: Answers,
): Map<string, string> {
	const names = columnsNamed(schema);
	const named = new Map<string, string>();
	for (const [id, answer] of answers) {
		const [, kind, name = ""] = /^(column|unit|values):(.*)$/s.exec(id) ?? [];
		const refuse = (problem: string) =>
			new AlthingError("data.bad_mapping", `The answer to ${quoted([id])} cannot be used. ${problem}`);
		if (kind === undefined) continue;
		if (!names.includes(name)) throw refuse(`The job's columns are ${quoted(names, MAX_LISTED)}.`);
		if (kind !== "column") continue;
		if (answer !== "" && !header.includes(answer))
			throw refuse(`The file has no column ${quoted([answer])}. It has ${quoted(header, MAX_LISTED)}.`);
		if (answer !== "" && [...named.values()].includes(answer))
			throw refuse(`The column ${quoted([answer])} is already the answer to another question.`);
		named.set(name, answer);
	}
	return named;
}

/**
 * Finds the columns whose names differ from the schema's, or the mapping's, at most in case and separators.
 * @param named the result of {@link readNamedColumns}, which overrules the names
 */
export function placeByName(
	schema: DatasetSchema,
	header: readonly string[],
	{ mapping = {}, isInherited }: { mapping?: Mapping | undefined; isInherited?: boolean | undefined },
	named: ReadonlyMap<string, string>,
) {
	const simplify = (name: string) => caseless(name).replace(/[\s_.-]+/g, "");
	const [exact, alike] = [new Set(header), Map.groupBy(header, simplify)];
	const find = (name: string) => {
		const [first, ...others] = alike.get(simplify(name)) ?? [];
		if (exact.has(name)) return name;
		return others.length === 0 ? first : undefined;
	};
	const given = entriesOf(mapping);
	const ignored = new Set(ignoredBy(mapping));
	const entries = new Map<string, ColumnMapping>();
	const lacked: string[] = [];
	const reserved = new Set(named.values());
	for (const name of columnsNamed(schema)) {
		const entry = given.get(name) ?? {};
		const column = entry.absent ? undefined : find(entry.column ?? name);
		const ownName = isInherited ? find(name) : undefined;
		const found = column ?? ownName ?? "";
		const isOverruled = named.has(name) ? named.get(name) !== found : found !== "" && reserved.has(found);
		if (isOverruled) lacked.push(name);
		else if (column !== undefined) entries.set(name, { ...entry, column });
		// A column that has returned, or now has the schema's name, loses its inherited entry.
		else if (ownName !== undefined && !ignored.has(ownName)) entries.set(name, { column: ownName });
		else if (entry.absent) entries.set(name, entry);
		else lacked.push(name);
	}
	return { entries, lacked, ignored };
}

export function listSpareColumns(
	entries: ReadonlyMap<string, ColumnMapping>,
	header: readonly string[],
): string[] {
	const read = new Set([...entries].flatMap(([name, { column = name, absent }]) => (absent ? [] : column)));
	return header.filter((name) => !read.has(name));
}

export function buildMapping(
	{ ignore: ignoredInSchema = [] }: DatasetSchema,
	entries: ReadonlyMap<string, ColumnMapping>,
	header: readonly string[],
): Mapping {
	const known = new Set(ignoredInSchema);
	const ignore = listSpareColumns(entries, header).filter((name) => !known.has(name));
	const needed = [...entries].flatMap(([name, { column, ...others }]) => {
		const entry = { ...(column !== undefined && column !== name && { column }), ...others };
		return Object.keys(entry).length === 0 ? [] : [[name, entry] as const];
	});
	return { ...Object.fromEntries(needed), ...(ignore.length > 0 && { ignore }) };
}
