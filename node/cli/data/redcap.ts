/** A REDCap data dictionary in the place of a schema, of a mapping, or of the file of `data describe`. */
import { createReadStream } from "node:fs";
import { readFile, stat } from "node:fs/promises";
import { buffer } from "node:stream/consumers";
import { parse } from "yaml";
import { AlthingError } from "../../../crypto/error.ts";
import { isCodePage } from "../../../src/data/encodingNames.ts";
import { MIDDLE } from "../../../src/data/features/middles.ts";
import { CYCLES } from "../../../src/data/features/timestamps.ts";
import type { Mapping } from "../../../src/data/mapping/keys.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import { decodedText, encodingOf } from "../../../src/data/textEncoding.ts";
import {
	type ColumnChoice,
	labelChoice,
	openIn,
	openText,
	proposalText,
} from "../../data/describing/proposal.ts";
import { shellWord } from "../../data/files/otherFormats.ts";
import { type DictionaryColumn, dictionaryColumns, startsDictionary } from "../../data/redcap/dictionary.ts";
import { exportMapping, formOf } from "../../data/redcap/exportMapping.ts";
import { isAddress } from "../../data/sources/address.ts";
import { badDeclaration, declarationsOf, noColumn } from "../../training/declarations.ts";
import { unreadableFile } from "../common/inputFile.ts";
import { printable } from "../common/text.ts";
import { defaultBoundsOf } from "./declaredColumns.ts";
import type { DescribeOptions, describeFile } from "./describeFile.ts";
import { unitInLabel } from "./variableLabels.ts";

/** Enough for the first two names of the header, also in UTF-16. */
const START_BYTES = 128;
const MAX_DICTIONARY_BYTES = 16 * 2 ** 20;
/** Every site that takes the dictionary gets the same schema, whatever its file is called. */
const SCHEMA_NAME = "redcap";

/** The records that a mapping is for. */
export interface MappedTable {
	readonly path: string;
	readonly sheet?: string | undefined;
	readonly warn: (warning: string) => void;
}

/** Whether a path names a dictionary. A pipe does not, because it can be read only once. */
export async function isDictionary(path: string | undefined): Promise<boolean> {
	if (path === undefined || !(await stat(path).catch(() => undefined))?.isFile()) return false;
	const start = await buffer(createReadStream(path, { end: START_BYTES - 1 })).catch(() => undefined);
	return start !== undefined && startsDictionary(decodedText(start));
}

/** @throws AlthingError `usage.unreadable_file`, `usage.file_too_large`, `data.bad_description` */
async function readDictionary(path: string): Promise<DictionaryColumn[]> {
	const fail = (cause: unknown) => Promise.reject(unreadableFile(path, cause));
	if ((await stat(path).catch(fail)).size > MAX_DICTIONARY_BYTES)
		throw new AlthingError("usage.file_too_large", `${path} is larger than 16 MiB.`, { path });
	const bytes = await readFile(path).catch(fail);
	// A guessed code page would garble the schema, which all sites must share.
	if (isCodePage(encodingOf(bytes)))
		throw new AlthingError(
			"data.bad_description",
			`The REDCap dictionary ${path} is not in UTF-8. Download it again, or save it as "CSV UTF-8".`,
			{ path },
		);
	return dictionaryColumns(decodedText(bytes), path);
}

/**
 * Returns a dictionary's schema as YAML, with a placeholder for each bound that it lacks.
 * @throws AlthingError as {@link readDictionary}, `train.no_column`, `train.bad_declaration`, `usage.invalid`
 */
export async function dictionaryDraft(path: string, options: DescribeOptions = {}): Promise<string> {
	const fields = await readDictionary(path);
	const names = fields.map(({ name }) => name);
	const { name = SCHEMA_NAME, label, person = names[0]!, columns: wanted } = options;
	const absent = [label, person, ...(wanted ?? [])].find((one) => one !== undefined && !names.includes(one));
	if (absent !== undefined) throw noColumn(absent, names);
	if (options.copyCategories !== undefined)
		throw new AlthingError("usage.invalid", "A dictionary lists its categories. Omit --copy-categories.");

	const declared = declarationsOf({ ...options, label, person }, names);
	const loose = defaultBoundsOf(options);
	const columns = fields.flatMap((field): ColumnChoice | [] => {
		const own = declared.get(field.name);
		if (own?.kind === "text" || own?.kind === "image") return [];
		const isLeftOut = own ? own.kind === "ignored" : wanted && ![label, ...wanted].includes(field.name);
		if (isLeftOut) return { name: field.name, kind: "names", hasGaps: true };
		const choice = { ...choiceOf(field, loose), ...(own as Partial<ColumnChoice> | undefined) };
		return { ...choice, missing: choice.kind === "yes-no" ? "no" : MIDDLE };
	});

	const predicted = columns.find((column) => column.name === label);
	if (predicted && (label === person || predicted.kind === "names" || predicted.kind === "date"))
		throw badDeclaration(predicted.name, "the label must be a number or a field with choices");
	const descriptions = new Map(fields.map((field) => [field.name, field.description]));
	const { embedded = [] } = options;
	return proposalText({
		name,
		label: labelChoice(predicted),
		person,
		clusters: options.cluster,
		columns,
		embedded,
		descriptions,
	});
}

/** `describeFile` for a dictionary. @throws AlthingError as {@link dictionaryDraft}, and `usage.file_exists` */
export async function describeDictionary(
	path: string,
	options: DescribeOptions,
): ReturnType<typeof describeFile> {
	const text = await dictionaryDraft(path, options);
	await (await import("./describeFile.ts")).writeDraft(text, options);
	const name = options.name ?? SCHEMA_NAME;
	return { text, open: openIn(parse(text)), name, addFlags: ` --mapping ${shellWord(path)}` };
}

function choiceOf(field: DictionaryColumn, loose: ColumnChoice["bounds"]): ColumnChoice {
	const { name, kind, bounds, choices, heading, note } = field;
	const column = { name, hasGaps: true, values: choices && [...new Set(choices.map(({ value }) => value))] };
	if (kind === "ignored") return { ...column, kind: "names" };
	if (kind === "timestamp") return { ...column, kind: "date", cycles: CYCLES, bounds };
	if (kind !== "number") return { ...column, kind, bounds };
	return { ...column, kind, bounds: bounds ?? loose, unit: unitInLabel(heading) ?? unitInLabel(`(${note})`) };
}

/**
 * Returns a dictionary's schema as YAML.
 * @throws AlthingError as {@link dictionaryDraft}, and `usage.open_description` if it lacks bounds
 */
export async function dictionarySchema(path: string): Promise<string> {
	const text = await dictionaryDraft(path);
	const open = openIn(parse(text));
	if (open.length === 0) return text;
	const file = shellWord(path);
	throw new AlthingError(
		"usage.open_description",
		`The REDCap dictionary ${path} lacks a minimum or a maximum:\n${openText(open.map(printable))}\nWrite its schema with \`althing data describe ${file} --output schema.yaml\`, and give the bounds with these flags or in that file. Then pass --schema schema.yaml --mapping ${file}.`,
		{ path, open },
	);
}

/**
 * Returns the mapping of an export to a schema, or undefined if it needs none. A remote table is taken for a raw export.
 * @throws AlthingError as {@link readDictionary} and {@link exportMapping}, and `data.*` if the export cannot be read
 */
export async function dictionaryMapping(
	path: string,
	schema: DatasetSchema,
	{ path: table, sheet, warn }: MappedTable,
): Promise<Mapping | undefined> {
	const columns = await readDictionary(path);
	const readForm = async () => {
		const { UNDESCRIBED_READING, undescribed, withTexts } = await import(
			"../../data/describing/undescribed.ts"
		);
		const given = { columns: columns.flatMap(({ name, heading }) => [name, heading]) };
		const found = await undescribed({ path: table, sheet, given }, UNDESCRIBED_READING);
		return withTexts(found, UNDESCRIBED_READING, (texts) => formOf(texts, columns));
	};
	const raw = { header: columns.map(({ name }) => name), hasLabelledHeader: false, hasLabelledCells: false };

	const { mapping, warnings } = exportMapping(columns, schema, isAddress(table) ? raw : await readForm());
	for (const warning of warnings) warn(printable(warning));
	return mapping;
}
