/** A REDCap data dictionary in the place of a schema, of a mapping, or of the file of `data describe`. */

import { createReadStream } from "node:fs";
import { readFile, stat } from "node:fs/promises";
import { buffer } from "node:stream/consumers";
import { parse } from "yaml";
import { AlthingError } from "#crypto/error.ts";
import { columnsNamed } from "#src/data/columnOrder.ts";
import { isCodePage } from "#src/data/encodingNames.ts";
import type { StatedFormats } from "#src/data/features/columnFormat.ts";
import { MIDDLE } from "#src/data/features/middles.ts";
import { CYCLES } from "#src/data/features/timestamps.ts";
import type { Mapping } from "#src/data/mapping/keys.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { decodedText, detectEncoding } from "#src/data/textEncoding.ts";
import { formatOption, quotePath } from "#src/shell.ts";
import {
	type ColumnChoice,
	FILL,
	labelChoice,
	openIn,
	openText,
	proposalText,
} from "../../data/describing/proposal.ts";
import { NamedCodes } from "../../data/files/statistics/namedCodes.ts";
import {
	type Dictionary,
	type DictionaryColumn,
	parseDictionary,
	startsDictionary,
} from "../../data/redcap/dictionary.ts";
import { exportMapping, formOf } from "../../data/redcap/exportMapping.ts";
import { isAddress } from "../../data/sources/address.ts";
import { badDeclaration, declarationsOf, noColumn } from "../../training/declarations.ts";
import { defaultBoundsOf } from "../../training/draft/declaredColumns.ts";
import { unitInLabel } from "../../training/draft/variableLabels.ts";
import { unreadableFile } from "../common/inputFile.ts";
import type { Output } from "../common/output.ts";
import { printable } from "../common/text.ts";
import type { DescribeOptions, describeFile } from "./describeFile.ts";
import { statedByFlags } from "./formatOptions.ts";
import type { ReadWithRights } from "./nodePaths.ts";

/** Enough for the first two names of the header, also in UTF-16. */
const START_BYTES = 128;
const MAX_DICTIONARY_BYTES = 16 * 2 ** 20;
/** Every site that takes the dictionary gets the same schema, whatever its file is called. */
const SCHEMA_NAME = "redcap";

/** The records that a mapping is for. */
export interface MappedTable {
	readonly path: string;
	/** Must be set if the node, and not the user, has named the path. */
	readonly withRights?: ReadWithRights | undefined;
	readonly sheet?: string | undefined;
	/** The formats of the flags. Their missing-value codes also match a choice's other spelling. */
	readonly stated?: StatedFormats | undefined;
	readonly warn: (warning: string) => void;
}

/** Whether a path names a dictionary. A pipe does not, because it can be read only once. */
export async function isDictionary(path: string | undefined): Promise<boolean> {
	if (path === undefined || !(await stat(path).catch(() => undefined))?.isFile()) return false;
	const start = await buffer(createReadStream(path, { end: START_BYTES - 1 })).catch(() => undefined);
	return start !== undefined && startsDictionary(decodedText(start));
}

/** @throws AlthingError `usage.unreadable_file`, `usage.file_too_large`, `data.bad_description` */
async function readDictionary(path: string): Promise<Dictionary> {
	const fail = (cause: unknown) => Promise.reject(unreadableFile(path, cause));
	if ((await stat(path).catch(fail)).size > MAX_DICTIONARY_BYTES)
		throw new AlthingError("usage.file_too_large", `${path} is larger than 16 MiB.`, { path });
	const bytes = await readFile(path).catch(fail);
	// A guessed code page would garble the schema, which all sites must share.
	if (isCodePage(detectEncoding(bytes)))
		throw new AlthingError(
			"data.bad_description",
			`The REDCap dictionary ${path} is not in UTF-8. Download it again, or save it as "CSV UTF-8".`,
			{ path },
		);
	return parseDictionary(decodedText(bytes), path);
}

/**
 * Returns a dictionary's schema as YAML, with a placeholder for each bound that it lacks.
 * @param warn receives what is unclear about the fields that the options select
 * @throws AlthingError as {@link readDictionary}, `train.no_column`, `train.bad_declaration`, `usage.invalid`
 */
export async function dictionaryDraft(
	path: string,
	options: DescribeOptions = {},
	warn: (warning: string) => void = () => {},
): Promise<string> {
	const dictionary = await readDictionary(path);
	const fields = dictionary.columns;
	const names = fields.map(({ name }) => name);
	const { name = SCHEMA_NAME, label, person = names[0]!, columns: wanted } = options;
	const absent = [label, person || undefined, ...(wanted ?? [])].find(
		(one) => one !== undefined && !names.includes(one),
	);
	if (absent !== undefined) throw noColumn(absent, names);
	if (options.copyCategories !== undefined)
		throw new AlthingError(
			"usage.invalid",
			"A REDCap dictionary already lists the categories. Omit --copy-categories.",
		);

	const declared = declarationsOf({ ...options, label, person }, names);
	const loose = defaultBoundsOf(options);
	const stated = await statedByFlags(options);
	const isSelected = (field: string) => wanted === undefined || field === label || wanted.includes(field);
	warnOfFields(dictionary, (field) => isSelected(field.name) && !declared.has(field.name), warn);

	const columns = fields.flatMap((field): ColumnChoice | [] => {
		const own = declared.get(field.name);
		if (own?.kind === "text" || own?.kind === "image") return [];
		const isLeftOut = own ? own.kind === "ignored" : !isSelected(field.name);
		if (isLeftOut) return { name: field.name, kind: "names", hasGaps: true };
		const choice = { ...choiceOf(field, loose, stated), ...(own as Partial<ColumnChoice> | undefined) };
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
	out: Pick<Output, "note">,
): ReturnType<typeof describeFile> {
	const text = await dictionaryDraft(path, options, (warning) => out.note(`warning: ${warning}`));
	await (await import("./describeFile.ts")).writeDraft(text, options);
	const codes = (options.missingValues ?? []).map((value) => ` ${formatOption("--missing-values", value)}`);
	const name = options.name ?? SCHEMA_NAME;
	return {
		text,
		open: openIn(parse(text)),
		name,
		addFlags: ` --mapping ${quotePath(path)}${codes.join("")}`,
	};
}

function warnOfFields(
	{ columns, warnings }: Dictionary,
	isConcerned: (column: DictionaryColumn) => boolean,
	warn: (warning: string) => void,
): void {
	const ofFields = columns.filter(isConcerned).flatMap(({ warning }) => warning ?? []);
	for (const warning of new Set([...warnings, ...ofFields])) warn(printable(warning));
}

/** Lists a field's categories, without the choices that the flags declare missing. */
function listValues({ name, kind, choices }: DictionaryColumn, stated: StatedFormats): string[] | undefined {
	if (choices === undefined) return undefined;
	const named = new NamedCodes(name, { stated });
	const kept = choices.filter(({ code, shown }) => kind !== "category" || !named.isMissing([code, shown]));
	// Categories match in any case, and the placeholder does not.
	const values = (kept.length > 0 ? kept : choices).map(({ value }) => (value === FILL ? "Fill" : value));
	return [...new Set(values)];
}

function choiceOf(
	field: DictionaryColumn,
	loose: ColumnChoice["bounds"],
	stated: StatedFormats,
): ColumnChoice {
	const { name, kind, bounds, heading, note } = field;
	const column = { name, hasGaps: true, values: listValues(field, stated) };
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
	const file = quotePath(path);
	throw new AlthingError(
		"usage.open_description",
		`The REDCap dictionary ${path} lacks a minimum or a maximum:\n${openText(open.map(printable))}\nGenerate a schema from it with \`althing data describe ${file} --output schema.yaml\`, and give the bounds with these flags or in that file. Then pass --schema schema.yaml --mapping ${file}.`,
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
	{ path: table, sheet, stated, warn, withRights = (read) => read() }: MappedTable,
): Promise<Mapping | undefined> {
	const dictionary = await readDictionary(path);
	const { columns } = dictionary;
	const used = new Set(columnsNamed(schema));
	// A doubt concerns a field that the schema reads, and an omission one that it does not.
	warnOfFields(dictionary, ({ name, kind }) => used.has(name) === (kind !== "ignored"), warn);

	const readForm = async () => {
		const { UNDESCRIBED_READING, undescribed, withTexts } = await import(
			"../../data/describing/undescribed.ts"
		);
		const given = { columns: columns.flatMap(({ name, heading }) => [name, heading]) };
		return withRights(async () => {
			const found = await undescribed({ path: table, sheet, given }, UNDESCRIBED_READING);
			return withTexts(found, UNDESCRIBED_READING, (texts) => formOf(texts, columns));
		});
	};
	const raw = { header: columns.map(({ name }) => name), hasLabelledHeader: false, hasLabelledCells: false };

	const form = isAddress(table) ? raw : await readForm();
	const { mapping, warnings } = exportMapping(columns, schema, form, stated);
	for (const warning of warnings) warn(printable(warning));
	return mapping;
}
