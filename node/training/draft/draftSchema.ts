/** Drafts a schema from a file's columns and a person's declarations, for `althing data describe` and `data.draft`. */
import { basename } from "node:path";
import { parse } from "yaml";
import { AlthingError } from "#crypto/error.ts";
import type { StatedFormats } from "#src/data/features/columnFormat.ts";
import { DEFAULT_TIME_UNIT, timeUnitIn } from "#src/data/features/durations.ts";
import type { EmbeddedColumn } from "#src/data/features/embeddedColumns.ts";
import { type ColumnLook, lookNotices } from "../../data/describing/columnLook.ts";
import { type FileLook, lookInto } from "../../data/describing/fileLook.ts";
import type { PersonChoice } from "../../data/describing/personChoice.ts";
import {
	type ColumnChoice,
	copiedNote,
	labelChoice,
	proposalText,
	type SchemaChoice,
} from "../../data/describing/proposal.ts";
import { groupsRecords, namesPerson } from "../../data/describing/repeatedIds.ts";
import { NAME_THE_HEADER } from "../../data/files/textLayout.ts";
import { durationNotice } from "../../data/sources/durationUnits.ts";
import { locate } from "../../data/sources/locate.ts";
import type { RemoteSettings } from "../../data/sources/remoteSettings.ts";
import { listPersonCandidates, sketchDeclaredSchema } from "../declarations.ts";
import {
	copiedColumns,
	type DeclaringFlags,
	declaredColumns,
	draftedColumn,
	MIN_COPIED_ROWS,
} from "./declaredColumns.ts";
import { withVariableLabels } from "./variableLabels.ts";

export interface DraftOptions extends DeclaringFlags {
	/** The limits and permissions for a folder on S3. */
	readonly remote?: RemoteSettings | undefined;
	readonly name?: string | undefined;
	/** The columns to describe, besides the label and the person. */
	readonly columns?: readonly string[] | undefined;
	readonly cluster?: readonly string[];
	readonly sheet?: string | undefined;
	readonly headerLine?: number | undefined;
	readonly credentials?: string;
	readonly embedded?: readonly EmbeddedColumn[];
}

/** Receives messages for the file's operator. They may quote cells. */
export interface DraftMessages {
	warn(text: string): void;
	note(text: string): void;
}

/** A file whose columns have been inspected. */
export interface InspectedFile extends FileLook {
	readonly path: string;
	readonly stated: StatedFormats;
	readonly options: DraftOptions;
	/** The schema's name. */
	readonly name: string;
	/** The columns that need a description. */
	readonly looks: readonly ColumnLook[];
	/** The columns that have no other role. */
	readonly personCandidates: readonly string[];
	/** Returns the columns that the options settle, given the label. */
	readonly declaredFor: (label: string | undefined) => ReadonlyMap<string, ColumnChoice>;
}

/** @throws AlthingError `data.*`, `usage.no_such_column`, `usage.invalid` */
export async function inspectFile(
	path: string,
	stated: StatedFormats,
	options: DraftOptions,
	{ warn }: DraftMessages,
): Promise<InspectedFile> {
	const { label, embedded = [], columns, cluster: clusters = [] } = options;
	const person = options.person || undefined;
	const found = await lookAt(path, stated, options);
	const { columns: all, cells, hasHeader, warnings } = found;
	for (const warning of warnings) warn(warning);
	// Nothing then tells a header from a record, whose cells would be published as column names.
	const isAllText = all.every(({ kind }) => kind === "category" || kind === "names");
	if (hasHeader && isAllText && (label ?? person ?? options.headerLine ?? embedded[0]) === undefined)
		warn(
			"Every column holds text, so the first row was treated as the header. If it is a record, add a header to the file: a schema's column names are public.",
		);

	const names = embedded.map(({ name }) => name);
	const isListed = (column: string) =>
		copiedColumns(options).includes(column) ||
		options.categories?.some((one) => one.startsWith(`${column}=`));
	const looks = all.filter(
		({ name }) => !names.includes(name) && (!clusters.includes(name) || isListed(name)),
	);
	const absent = [label, person, ...names, ...clusters, ...(columns ?? [])].find(
		(column) => column !== undefined && !all.some(({ name }) => name === column),
	);
	if (absent !== undefined)
		throw new AlthingError(
			"usage.no_such_column",
			`${path} has no column "${absent}". It has: ${all.map(({ name }) => name).join(", ")}.${hasHeader ? "" : ` ${NAME_THE_HEADER}`}`,
			{ path, column: absent },
		);
	if (person !== undefined && person === label)
		throw new AlthingError("usage.invalid", "--person and --label must name different columns.");
	if (names.some((name) => name === label || name === person))
		throw new AlthingError(
			"usage.invalid",
			"A text or image column cannot be the label or the person column.",
		);
	if (clusters.some((one) => [label, person, ...names, ...(options.ignore ?? [])].includes(one)))
		throw new AlthingError(
			"usage.invalid",
			"A cluster column cannot be ignored, and cannot also be the label, the person column, or a text or image column.",
		);

	const undeclared = looks.map((look) => look.name).filter((column) => !isListed(column));
	const personCandidates = listPersonCandidates(undeclared, { ...options, label });
	const listed = columns && new Set([label, person, ...clusters, ...columns]);
	const unlisted = looks.map((look) => look.name).filter((one) => listed?.has(one) === false);
	const ignore = [...new Set([...(options.ignore ?? []), ...unlisted])];
	const declaredFor = (column: string | undefined) =>
		declaredColumns({ ...options, ignore }, looks, cells, column);
	const name = options.name ?? nameFrom(path);
	return { ...found, path, stated, options, name, looks, personCandidates, declaredFor };
}

/** Returns the column to offer as the person: by its name, or else because it looks like a repeated identifier. */
export function findLikelyPerson({ looks, personCandidates }: InspectedFile): string | undefined {
	const repeated = looks.flatMap(({ name, isRepeatedId }) => (isRepeatedId ? name : []));
	const isDoubted = (name: string) => repeated.includes(name) && !groupsRecords(name, personCandidates);
	return personCandidates.find(namesPerson) ?? personCandidates.find(isDoubted);
}

/** Describes each column as the options declare it, and otherwise by its inferred kind. @throws as `declaredColumns` */
export function chooseAsDeclared(
	{ name, looks, declaredFor, options: { label } }: InspectedFile,
	person: PersonChoice | undefined,
): SchemaChoice {
	const told = looks.find((look) => look.name === label);
	const declared = declaredFor(label);
	const stated = told && declared.get(told.name);
	const guessed = told && ({ kind: told.isMeasured ? "number" : "class", column: told.name } as const);
	return {
		name,
		label: stated ? labelChoice(stated) : (guessed ?? { kind: "none" }),
		person,
		columns: looks.map((look) => declared.get(look.name) ?? draftedColumn(look)),
	};
}

/** Returns the draft as commented YAML, and as the value that it parses to. Both may hold placeholders. */
export async function renderDraft(
	{ path, stated, options, looks, cells, columns, hasHeader }: InspectedFile,
	choice: SchemaChoice,
	{ warn, note }: DraftMessages,
): Promise<{ readonly text: string; readonly schema: Record<string, unknown> }> {
	const copied = copiedColumns(options);
	const exception = copied.some((column) => column === choice.label.column)
		? `, except those of the label "${choice.label.column}"`
		: "";
	if (copied.length > 0)
		warn(`${copiedNote(copied)} Categories in fewer than ${MIN_COPIED_ROWS} rows are left out${exception}.`);
	for (const notice of draftNotices(choice, cells)) warn(notice);
	for (const { name } of looks.filter(({ isDuration }) => isDuration)) {
		const drafted = choice.columns.find((column) => column.name === name && name !== choice.label.column);
		const unit = timeUnitIn(drafted?.unit) ?? DEFAULT_TIME_UNIT;
		if (drafted?.kind !== "names") note(`${durationNotice(name, unit)} So are its bounds.`);
	}

	const text = proposalText({
		...(await withVariableLabels(choice, path, stated.encoding)),
		clusters: options.cluster,
		embedded: options.embedded ?? [],
		copied,
		omitsLongIgnore: true,
		columnOrder: hasHeader ? undefined : columns.map((look) => look.name),
	});
	// The check for repeated keys takes time by the square of their number.
	return { text, schema: parse(text, { uniqueKeys: false }) };
}

/** Says which of the inspected cells the draft takes for missing, or for one value. */
function draftNotices({ label, person, columns }: SchemaChoice, cells: FileLook["cells"]): string[] {
	const features = columns.filter(({ name }) => name !== label.column && name !== person);
	const predicted: Pick<ColumnChoice, "name" | "kind" | "values">[] =
		label.kind === "none"
			? []
			: [
					label.kind === "class"
						? { name: label.column, kind: "category", values: label.classes }
						: { name: label.column, kind: "number" },
				];
	return [...features, ...predicted].flatMap((column) =>
		lookNotices(column, cells.get(column.name)!.keys(), column.values),
	);
}

async function lookAt(path: string, stated: StatedFormats, options: DraftOptions): Promise<FileLook> {
	const { sheet, credentials, label, person, headerLine } = options;
	const file = locate({ path, sheet, credentials });
	if (file.kind !== "file")
		throw new AlthingError(
			"data.bad_address",
			"This command reads a local file or folder, or a folder on S3.",
		);
	const columns = [label, person].filter((column) => typeof column === "string");
	const labelsFor = { schema: sketchDeclaredSchema(options) };
	const named = { ...file, stated, labelsFor, given: { columns, line: headerLine } };
	return lookInto(
		named,
		stated.decimal,
		{ remote: options.remote ?? {} },
		copiedColumns(options),
		options.columns && [
			...columns,
			...options.columns,
			...(options.cluster ?? []),
			...copiedColumns(options),
		],
	);
}

/** Derives a valid schema name from a file name. */
function nameFrom(path: string): string {
	const [stem = ""] = basename(path).split(".");
	const name = stem
		.normalize("NFKD")
		.replace(/\p{M}/gu, "")
		.toLowerCase()
		.replace(/[^a-z0-9]+/g, "-")
		.replace(/^-+|-+$/g, "")
		.slice(0, 64);
	return name === "" ? "records" : name;
}
