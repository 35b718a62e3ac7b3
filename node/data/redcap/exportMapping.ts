/**
 * Maps a REDCap export to a schema. Its header has the fields' names or their labels, and its cells, independently of
 * that, have codes or labels.
 */
import { AlthingError } from "../../../crypto/error.ts";
import { columnsNamed } from "../../../src/data/columnOrder.ts";
import type { SourceTexts } from "../../../src/data/columns.ts";
import { valueReader } from "../../../src/data/features/cellCodes.ts";
import { columnsOf, type FeatureColumn } from "../../../src/data/features/featureColumns.ts";
import { numberIn } from "../../../src/data/features/numberTexts.ts";
import { caseless } from "../../../src/data/features/text.ts";
import type { ColumnMapping, Mapping } from "../../../src/data/mapping/keys.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import { shortList } from "../../../src/data/shortList.ts";
import { columnName } from "../files/header.ts";
import { typedColumn } from "../files/schemaFit.ts";
import { holdNumbers, renumbers } from "../files/statistics/labelChoice.ts";
import type { Choice, DictionaryColumn } from "./dictionary.ts";

export interface ExportForm {
	readonly header: readonly string[];
	readonly hasLabelledHeader: boolean;
	readonly hasLabelledCells: boolean;
}

const SEVERAL_ROWS = /^(?:redcap_event_name|redcap_repeat_instrument|Event Name|Repeat Instrument)$/i;

/** Exports change the quotes of a label. */
function comparable(name: string): string {
	return caseless(columnName(name)).replace(/["']/g, "");
}

/** Reads an export until its cells show whether they are codes or labels. If none does, they are like its header. */
export async function formOf(texts: SourceTexts, columns: readonly DictionaryColumn[]): Promise<ExportForm> {
	const header = texts.columns.map(({ name }) => name);
	const places = new Map(header.map((name, place) => [comparable(name), place]));
	const found = (key: "name" | "heading") => columns.filter((one) => places.has(comparable(one[key])));
	// Names and labels can differ in case alone.
	const exact = (key: "name" | "heading") =>
		found(key).length + columns.filter((one) => header.includes(one[key])).length;
	const hasLabelledHeader = exact("heading") > exact("name");

	const key = hasLabelledHeader ? "heading" : "name";
	const coded = found(key).filter(({ choices }) => choices !== undefined);
	let lead = 0;
	if (coded.length > 0)
		for await (const chunk of texts.chunks(coded.map((one) => places.get(comparable(one[key]))!))) {
			for (const [i, { choices = [] }] of coded.entries()) {
				const [labels, codes] = [
					new Set(choices.map((one) => one.shown)),
					new Set(choices.map((one) => one.code)),
				];
				for (const cell of chunk[i]!) lead += Number(labels.has(cell)) - Number(codes.has(cell));
			}
			if (lead !== 0) break;
		}
	return { header, hasLabelledHeader, hasLabelledCells: lead === 0 ? hasLabelledHeader : lead > 0 };
}

/**
 * @param schema any schema whose columns have the names of the dictionary's fields
 * @returns no mapping if the export needs none, and warnings for the operator
 * @throws AlthingError `data.bad_mapping` if the export does not tell two fields or two numbers apart
 */
export function exportMapping(
	columns: readonly DictionaryColumn[],
	schema: DatasetSchema,
	{ header, hasLabelledHeader, hasLabelledCells }: ExportForm,
): { readonly mapping: Mapping | undefined; readonly warnings: string[] } {
	const fields = new Map(columns.map((column) => [caseless(column.name), column]));
	const inHeader = Map.groupBy(header, comparable);
	const headings = Map.groupBy(columns, ({ heading }) => comparable(heading));
	const headingOf = (field: DictionaryColumn) => comparable(hasLabelledHeader ? field.heading : field.name);

	const read = new Set<string>();
	const entries = columnsNamed(schema).flatMap((name): [string, ColumnMapping][] => {
		const field = fields.get(caseless(name));
		const key = field ? headingOf(field) : comparable(name);
		const [column] = inHeader.get(key) ?? [];
		if (hasLabelledHeader && column !== undefined && (headings.get(key)?.length ?? 0) > 1)
			throw sameLabel(name);
		read.add(key);
		const entry = {
			...(column !== undefined && column !== name && { column }),
			...(field && cellsOf(field, columnIn(schema, name), hasLabelledCells)),
		};
		return Object.keys(entry).length === 0 ? [] : [[name, entry]];
	});

	const ignored = new Set(schema.ignore?.map(caseless));
	const ignore = [...new Set(header)].filter(
		(name) => !read.has(comparable(name)) && !ignored.has(caseless(name)),
	);
	const known = new Set(columns.map(headingOf));
	const unknown = ignore.filter((name) => !known.has(comparable(name)));
	const warnings = [
		unknown.length > 0 &&
			`The dictionary lacks these columns, so no job can use them: ${shortList(unknown)}.`,
		header.some((name) => SEVERAL_ROWS.test(name)) &&
			"The export has a row for each event or repeated instrument, in which the fields of other forms are empty. Studies count each row as a record. For one row per person, export one event without repeated instruments.",
	].filter((warning) => typeof warning === "string");
	const mapping = { ...Object.fromEntries(entries), ...(ignore.length > 0 && { ignore }) };
	return { mapping: Object.keys(mapping).length === 0 ? undefined : mapping, warnings };
}

function columnIn(schema: DatasetSchema, name: string): FeatureColumn | undefined {
	return typedColumn(schema, name) ?? columnsOf(schema.features).find((one) => one.name === name);
}

/** The schema may list a field's labels or its codes. */
function cellsOf(
	field: DictionaryColumn,
	column: FeatureColumn | undefined,
	hasLabelledCells: boolean,
): ColumnMapping {
	const { choices = [], hasDecimalComma } = field;
	if (column?.kind === "number")
		return hasDecimalComma ? { decimal: "comma" } : numbersOf(field, hasLabelledCells);
	if (column?.kind !== "category" && column?.kind !== "yes-no") return {};

	const read = valueReader(column.kind === "category" ? { ...column, codes: undefined } : column, {});
	const listed = (key: keyof Choice) => choices.filter((one) => read(one[key]) !== undefined).length;
	const target = (["value", "shown", "code"] as const).reduce((best, key) =>
		listed(key) > listed(best) ? key : best,
	);
	const pairs = choices
		.map((one) => [hasLabelledCells ? one.shown : one.code, one[target]] as const)
		.filter(([cell, value]) => read(cell) !== read(value) || ("codes" in column && cell !== value));
	const isKept = ([, value]: (typeof pairs)[number]) => read(value) !== undefined || "codes" in column;
	// Left alone, the code of a choice that the schema omits would be taken for a value that is spelled like it.
	const missingValues = pairs.filter((pair) => !isKept(pair)).map(([cell]) => cell);
	return {
		...(pairs.some(isKept) && { values: Object.fromEntries(pairs.filter(isKept)) }),
		...(missingValues.length > 0 && { missingValues }),
	};
}

/**
 * A number column takes a field's codes, or its labels if those are the numbers, as it does from Stata or SPSS.
 * @throws AlthingError `data.bad_mapping` if a number would have to be read as another, which no mapping does
 */
function numbersOf({ name, choices = [] }: DictionaryColumn, hasLabelledCells: boolean): ColumnMapping {
	const pairs = choices.map(({ code, shown }) => [code, shown] as const);
	if (holdNumbers(pairs) === hasLabelledCells) return {};
	if (pairs.some(renumbers))
		throw new AlthingError(
			"data.bad_mapping",
			`Field "${name}" has labels that are other numbers than their codes. Export the records ${hasLabelledCells ? "as raw data" : "with labels"}, or make it a category in the schema.`,
			{ column: name },
		);
	if (!hasLabelledCells) return {};

	const words = pairs.filter(
		([code, shown]) => numberIn(shown) === undefined && numberIn(code) !== undefined,
	);
	const values = Object.fromEntries(words.map(([code, shown]) => [shown, code]));
	if (Object.keys(values).length < words.length)
		throw new AlthingError(
			"data.bad_mapping",
			`Field "${name}" has choices with the same label. Export the records as raw data.`,
			{ column: name },
		);
	return { values };
}

function sameLabel(name: string): AlthingError {
	return new AlthingError(
		"data.bad_mapping",
		`Field "${name}" has the same label as another, so a labelled export does not tell them apart. Export the records as raw data.`,
		{ column: name },
	);
}
