/**
 * Maps a REDCap export to a schema. Its header has the fields' names or their labels, and its cells, independently of
 * that, have codes or labels.
 */
import { AlthingError } from "#crypto/error.ts";
import { columnsNamed } from "#src/data/columnOrder.ts";
import type { SourceTexts } from "#src/data/columns.ts";
import { valueReader } from "#src/data/features/cellCodes.ts";
import type { StatedFormats } from "#src/data/features/columnFormat.ts";
import type { CategoryColumn, FeatureColumn, YesNoColumn } from "#src/data/features/featureColumns.ts";
import { numberIn } from "#src/data/features/numberTexts.ts";
import { caseless } from "#src/data/features/text.ts";
import { overriding, sameName } from "#src/data/formats/statedFormats.ts";
import type { ColumnMapping, Mapping } from "#src/data/mapping/keys.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { shortList } from "#src/data/shortList.ts";
import { columnName } from "../files/header.ts";
import { findColumn, holdNumbers, renumbers } from "../files/statistics/labelChoice.ts";
import { NamedCodes } from "../files/statistics/namedCodes.ts";
import type { Choice, DictionaryColumn } from "./dictionary.ts";

export interface ExportForm {
	readonly header: readonly string[];
	readonly hasLabelledHeader: boolean;
	readonly hasLabelledCells: boolean;
}

const SEVERAL_ROWS = /^(?:redcap_event_name|redcap_repeat_instrument|Event Name|Repeat Instrument)$/i;
/** The missing data codes that REDCap offers, and the label of the usual one. */
const STANDARD_GAPS = /^(?:ni|inv|unk|unknown|nask|asku|nav|msk|na|navu|np|qs|qi|trc|unc|der|pinf|ninf|oth)$/;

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
 * @param stated the missing-value codes of the flags, by the schema's or the export's column names
 * @returns no mapping if the export needs none, and warnings for the operator
 * @throws AlthingError `data.bad_mapping` if the export does not tell two fields or two numbers apart, or has an
 *   unknown choice of a checkbox
 */
export function exportMapping(
	columns: readonly DictionaryColumn[],
	schema: DatasetSchema,
	{ header, hasLabelledHeader, hasLabelledCells }: ExportForm,
	stated: StatedFormats = {},
): { readonly mapping: Mapping | undefined; readonly warnings: string[] } {
	const fields = new Map(columns.map((column) => [caseless(column.name), column]));
	const inHeader = Map.groupBy(header, comparable);
	const headings = Map.groupBy(columns, ({ heading }) => comparable(heading));
	const headingOf = (field: DictionaryColumn) => comparable(hasLabelledHeader ? field.heading : field.name);

	const known = new Set(columns.map(headingOf));
	const unlisted = header.filter((name) => !known.has(comparable(name)));
	const read = new Set<string>();
	const flags = new Set<string>();
	const withGaps: string[] = [];
	const entries = columnsNamed(schema).flatMap((name): [string, ColumnMapping][] => {
		const field = fields.get(caseless(name));
		const key = field ? headingOf(field) : comparable(name);
		const [column] = inHeader.get(key) ?? [];
		if (hasLabelledHeader && column !== undefined && (headings.get(key)?.length ?? 0) > 1)
			throw sameLabel(name);
		read.add(key);
		const named = new NamedCodes(name, { schema, stated: withSchemaName(stated, column ?? name, name) });
		if (field?.choices?.some(({ code, shown }) => named.isMissing([code, shown]))) withGaps.push(name);
		const kind = findColumn(schema, name)?.kind;
		const missingIf = field?.checkbox && kind ? findGapFlags(field.checkbox, unlisted, named) : [];
		for (const flag of missingIf) flags.add(flag);
		const entry = {
			...(missingIf.length > 0 && { missingIf }),
			...(column !== undefined && column !== name && { column }),
			...(field && cellsOf(field, findColumn(schema, name), named, hasLabelledCells)),
		};
		return Object.keys(entry).length === 0 ? [] : [[name, entry]];
	});

	const ignored = new Set(schema.ignore?.map(caseless));
	const ignore = [...new Set(header)].filter(
		(name) => !read.has(comparable(name)) && !ignored.has(caseless(name)),
	);
	const unknown = ignore.filter((name) => !known.has(comparable(name)) && !flags.has(name));
	const warnings = [
		withGaps.length > 0 &&
			`Choices that are listed as missing-value codes are treated as missing in these fields: ${shortList(withGaps)}.`,
		unknown.length > 0 &&
			`The dictionary lacks these columns, so no job can use them: ${shortList(unknown)}.`,
		header.some((name) => SEVERAL_ROWS.test(name)) &&
			"The export has a row for each event or repeated instrument. In each row, the fields of other forms are empty. Studies count each row as a record. For one row per person, export one event without repeated instruments.",
	].filter((warning) => typeof warning === "string");
	const mapping = { ...Object.fromEntries(entries), ...(ignore.length > 0 && { ignore }) };
	return { mapping: Object.keys(mapping).length === 0 ? undefined : mapping, warnings };
}

/**
 * Returns the columns in which an export marks a checkbox field with a missing data code. No dictionary lists them.
 * @throws AlthingError `data.bad_mapping` for another column of the field, which could be a code or a new choice
 */
function findGapFlags(
	field: NonNullable<DictionaryColumn["checkbox"]>,
	unlisted: readonly string[],
	named: NamedCodes,
): string[] {
	const prefixes = [`${field.name}___`, `${field.heading} (choice=`].map(comparable);
	return unlisted.filter((name) => {
		const prefix = prefixes.find((one) => comparable(name).startsWith(one));
		if (prefix === undefined) return false;
		// A column's name has an underscore for the sign of a code such as -99.
		const code = comparable(name).slice(prefix.length).replace(/\)$/, "").replace(/^_/, "-");
		if (STANDARD_GAPS.test(code) || named.isMissing([code, code])) return true;
		throw new AlthingError(
			"data.bad_mapping",
			`The dictionary lacks the choice "${code}" of field "${field.name}". If it is a missing data code, add --missing-values=${code}. Otherwise, download the dictionary again.`,
			{ column: name },
		);
	});
}

/** Moves the format that is stated under a column's heading to its name in the schema. */
function withSchemaName(stated: StatedFormats, heading: string, name: string): StatedFormats {
	const { formats = {} } = stated;
	const key = sameName(Object.keys(formats), heading);
	return key === undefined ? stated : overriding(stated, { formats: { [name]: formats[key]! } });
}

/** Translates a field's cells. A choice that is declared missing, by its code or its label, gets no value. */
function cellsOf(
	field: DictionaryColumn,
	column: FeatureColumn | undefined,
	named: NamedCodes,
	hasLabelledCells: boolean,
): ColumnMapping {
	if (column?.kind === "number" && field.hasDecimalComma) return { decimal: "comma" };
	if (column?.kind !== "number" && column?.kind !== "category" && column?.kind !== "yes-no") return {};

	const { gaps = [], choices = [] } = Object.groupBy(field.choices ?? [], ({ code, shown }) =>
		named.isMissing([code, shown]) ? "gaps" : "choices",
	);
	const cellOf = ({ code, shown }: Choice) => (hasLabelledCells ? shown : code);
	const gapCells = new Set(gaps.map(cellOf));
	if (choices.some((one) => gapCells.has(cellOf(one)))) throw sameChoiceLabel(field.name);

	const { values = {}, missingValues: omitted = [] } =
		column.kind === "number"
			? numbersOf({ ...field, choices }, hasLabelledCells)
			: categoriesOf(choices, column, cellOf);
	const missingValues = [...gapCells, ...omitted];
	return {
		...(Object.keys(values).length > 0 && { values }),
		...(missingValues.length > 0 && { missingValues }),
	};
}

/** The schema may list a field's labels, its codes, or some of each. */
function categoriesOf(
	choices: readonly Choice[],
	column: CategoryColumn | YesNoColumn,
	cellOf: (choice: Choice) => string,
): ColumnMapping {
	const read = valueReader(column.kind === "category" ? { ...column, codes: undefined } : column, {});
	const listed = (key: keyof Choice) => choices.filter((one) => read(one[key]) !== undefined).length;
	const usual = (["value", "shown", "code"] as const).reduce((best, key) =>
		listed(key) > listed(best) ? key : best,
	);
	const targetOf = (choice: Choice) => {
		const { code, shown, [usual]: target } = choice;
		// Unrelated texts can share a bucket, and every yes-no column accepts the codes 0 and 1.
		const isOpen = column.kind === "category" && !column.hashed && !renumbers([code, shown]);
		const isTaken = (text: string) => choices.some((other) => other !== choice && other[usual] === text);
		const others = isOpen && read(target) === undefined ? [shown, code] : [];
		return others.find((text) => read(text) !== undefined && !isTaken(text)) ?? target;
	};
	const pairs = choices
		.map((one) => [cellOf(one), targetOf(one)] as const)
		.filter(([cell, value]) => read(cell) !== read(value) || ("codes" in column && cell !== value));
	const isKept = ([, value]: (typeof pairs)[number]) => read(value) !== undefined || "codes" in column;
	return {
		values: Object.fromEntries(pairs.filter(isKept)),
		// Left alone, the code of a choice that the schema omits would be taken for a value that is spelled like it.
		missingValues: pairs.filter((pair) => !isKept(pair)).map(([cell]) => cell),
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
			`Field "${name}" has numeric labels that differ from their codes. Export the records ${hasLabelledCells ? "as raw data" : "with labels"}, or make it a category in the schema.`,
			{ column: name },
		);
	if (!hasLabelledCells) return {};

	const words = pairs.filter(
		([code, shown]) => numberIn(shown) === undefined && numberIn(code) !== undefined,
	);
	const values = Object.fromEntries(words.map(([code, shown]) => [shown, code]));
	if (Object.keys(values).length < words.length) throw sameChoiceLabel(name);
	return { values };
}

function sameChoiceLabel(name: string): AlthingError {
	return new AlthingError(
		"data.bad_mapping",
		`Field "${name}" has choices with the same label. Export the records as raw data.`,
		{ column: name },
	);
}

function sameLabel(name: string): AlthingError {
	return new AlthingError(
		"data.bad_mapping",
		`Field "${name}" has the same label as another field, so they cannot be distinguished in a labelled export. Export the records as raw data.`,
		{ column: name },
	);
}
