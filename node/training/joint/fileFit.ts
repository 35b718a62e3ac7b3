/** Compares a member's file with a proposed schema, before anything is approved. All findings stay at this node. */
import { AlthingError } from "../../../crypto/error.ts";
import { categoryIndex } from "../../../src/data/features/categories.ts";
import { isMissingMark, isMissingWord, valueReader } from "../../../src/data/features/cellCodes.ts";
import type { StatedFormats } from "../../../src/data/features/columnFormat.ts";
import { columnsOf, type FeatureColumn, isDated } from "../../../src/data/features/featureColumns.ts";
import { caseless, normalText } from "../../../src/data/features/text.ts";
import {
	type ColumnMapping,
	entriesOf,
	fileNamer,
	ignoredBy,
	type Mapping,
} from "../../../src/data/mapping/keys.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import { readerOf } from "../../data/describing/columnLook.ts";
import { valuesAmong } from "../../data/describing/distinctValues.ts";
import type { FileLook } from "../../data/describing/fileLook.ts";
import { percent, quoted } from "../agree/warningText.ts";

/** A few stray labels are left out with a warning. More mean that a class is spelled otherwise. */
const STRAY_LABELS = 0.02;
/** The share of unreadable cells from which a column seems to be of another kind. */
const OTHER_KIND = 0.1;

/** By column, the count of each distinct cell: in all records for the label, otherwise in the first ones. */
export type SeenFile = Pick<FileLook, "cells">;

/**
 * Returns the mapping that reads a file with a schema: the operator's, and the file's other columns as ignored.
 * @throws AlthingError `data.wrong_columns` with the remedy
 */
export function completedMapping(
	schema: DatasetSchema,
	header: readonly string[],
	given: Mapping = {},
): Mapping {
	const inFile = fileNamer(given);
	const names = [
		...columnsOf(schema.features).map(({ name }) => name),
		...(schema.person ? [schema.person] : []),
	];
	const entries = entriesOf(given);
	const plain = (name: string) => caseless(name).replace(/[\s_.-]+/g, "");

	const found = names.map((name) => {
		const alike = header.filter((column) => plain(column) === plain(inFile(name)));
		const column = header.includes(inFile(name)) ? inFile(name) : alike.length === 1 ? alike[0] : undefined;
		return { name, column };
	});
	const others = header.filter((column) => !found.some((one) => one.column === column));
	const lacked = found.flatMap(({ name, column }) => (column === undefined ? name : []));
	if (lacked.length > 0) throw lackedColumns(lacked, others);

	const renamed = found.flatMap(({ name, column }) =>
		column === inFile(name) ? [] : [[name, { ...entries.get(name), column }]],
	);
	const ignore = [...new Set([...ignoredBy(given), ...others])];
	return { ...given, ...Object.fromEntries(renamed), ...(ignore.length > 0 && { ignore }) };
}

function lackedColumns(lacked: readonly string[], others: readonly string[]): AlthingError {
	const [first] = lacked;
	const rename =
		others.length === 0
			? ""
			: ` Its other columns are ${quoted(others, 20)}. If it has another name, pass --mapping FILE with the line \`${JSON.stringify(first)}: YOUR_NAME\`.`;
	return new AlthingError(
		"data.wrong_columns",
		`The file lacks ${lacked.length === 1 ? "the column" : "the columns"} ${quoted(lacked, 20)}.${rename} If you do not record it, add it as an empty column, or ask the proposer to leave it out with --ignore. Nothing was sent.`,
		{ columns: lacked },
	);
}

/**
 * Returns a warning for each column with many cells that the schema cannot read.
 * @throws AlthingError `data.unknown_label` if that column is the label
 */
export function fitWarnings(
	schema: DatasetSchema,
	label: string,
	mapping: Mapping,
	{ cells }: SeenFile,
	stated: StatedFormats = {},
): string[] {
	const [inFile, entries] = [fileNamer(mapping), entriesOf(mapping)];
	return columnsOf(schema.features).flatMap((column) => {
		const { name } = column;
		const entry = entries.get(name);
		const formats = [entry, stated, stated.formats?.[inFile(name)]];
		const missingValues = formats.flatMap((format) => format?.missingValues ?? []);
		const { odd, share, present } = unreadIn(column, { ...entry, missingValues }, cells.get(inFile(name)));
		if (name === label) return labelWarnings(column, odd, share, present);
		if (share < OTHER_KIND) return [];

		const remedy =
			isDated(column) || column.kind === "number" ? "Correct them" : translation(column, odd[0]!);
		return `Column "${name}" should hold ${expectedText(column)}, but ${percent(share)} of its cells do not, such as ${quoted(odd)}. They count as missing. ${remedy}.`;
	});
}

function labelWarnings(
	column: FeatureColumn,
	odd: readonly string[],
	share: number,
	present: number,
): string[] {
	if (present > 0 && odd.length === 0) return [];

	const problem =
		present === 0
			? `Label "${column.name}" is missing in every record.`
			: `Label "${column.name}" should hold ${expectedText(column)}, but ${percent(share)} of its cells do not, such as ${quoted(odd)}.`;
	if (present > 0 && share <= STRAY_LABELS) return [`${problem} The training leaves those records out.`];

	const remedy =
		present === 0 || column.kind !== "category" ? "Correct the file" : translation(column, odd[0]!);
	throw new AlthingError("data.unknown_label", `${problem} ${remedy}. Nothing was sent.`, {
		column: column.name,
	});
}

/** Returns the texts that a column cannot read, the most frequent first, and their share of its present cells. */
function unreadIn(
	column: FeatureColumn,
	{ values = {}, missingValues = [] }: ColumnMapping = {},
	cells: ReadonlyMap<string, number> = new Map(),
) {
	const counted = [...cells].map(([text, count]) => ({ text: normalText(text), count }));
	const texts = counted.map(({ text }) => text);
	const mappedAt = categoryIndex([...Object.keys(values), ...missingValues]);
	const isValue = valueTest(column, texts);
	// A word such as "none" may be an answer or a class that the proposer's file lacks.
	const words = new Set(column.kind === "category" || column.kind === "yes-no" ? valuesAmong(texts) : []);
	const isWord = (text: string) => words.has(text) && mappedAt(text) < 0;
	const present = counted.filter(({ text }) => isValue(text) || isWord(text) || !isMissingWord(text));

	const odd = present
		.filter(({ text }) => mappedAt(text) < 0 && !isValue(text))
		.sort((a, b) => b.count - a.count);
	const total = (some: typeof counted) => some.reduce((sum, { count }) => sum + count, 0);
	return {
		odd: odd.map(({ text }) => text),
		share: total(odd) / Math.max(1, total(present)),
		present: total(present),
	};
}

function valueTest(column: FeatureColumn, texts: readonly string[]): (text: string) => boolean {
	if (column.kind === "category" && (column.codes || column.hashed)) return (text) => !isMissingMark(text);
	if (column.kind === "number" || isDated(column)) {
		const read = readerOf({ name: column.name, kind: column.kind === "number" ? "number" : "date" }, texts);
		return (text) => Number.isFinite(read(text));
	}
	const read = valueReader(column, {});
	return (text) => read(text) !== undefined;
}

function expectedText(column: FeatureColumn): string {
	if (column.kind === "category") return `one of ${quoted(column.values, 20)}`;
	if (column.kind === "yes-no") return "yes or no";
	return isDated(column) ? "dates" : "numbers";
}

function translation(column: FeatureColumn, text: string): string {
	const meant = column.kind === "category" ? "THEIR_VALUE" : "yes_or_no";
	const orMissing = isMissingWord(text)
		? `, or with \`missingValues: [${JSON.stringify(text)}]\` for that column if it means missing`
		: "";
	return `To translate them, pass --mapping FILE with a line such as \`${JSON.stringify(column.name)}: { values: { ${JSON.stringify(text)}: ${meant} } }\`${orMissing}`;
}
