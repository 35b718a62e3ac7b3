/** `althing data describe`: inspects a file, prompts on a terminal and writes a draft schema. */

import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { parse } from "yaml";
import { AlthingError } from "../../../crypto/error.ts";
import { DEFAULT_TIME_UNIT, timeUnitIn } from "../../../src/data/features/durations.ts";
import type { EmbeddedColumn } from "../../../src/data/features/embeddedColumns.ts";
import { quoteForShell } from "../../../src/shell.ts";
import { CONFIG_FILE } from "../../api/paths.ts";
import { lookNotices } from "../../data/describing/columnLook.ts";
import { type FileLook, lookInto } from "../../data/describing/fileLook.ts";
import {
	type ColumnChoice,
	copiedNote,
	labelChoice,
	openIn,
	proposalText,
	type SchemaChoice,
} from "../../data/describing/proposal.ts";
import { repeatedIdWarning } from "../../data/describing/repeatedIds.ts";
import { NAME_THE_HEADER } from "../../data/files/textLayout.ts";
import { durationNotice } from "../../data/sources/durationUnits.ts";
import { locate } from "../../data/sources/locate.ts";
import type { RemoteSettings } from "../../data/sources/remoteSettings.ts";
import { sketchDeclaredSchema } from "../../training/declarations.ts";
import type { Output } from "../common/output.ts";
import { askingOnTerminal, isInteractive } from "../common/prompt.ts";
import { printable } from "../common/text.ts";
import {
	copiedColumns,
	type DeclaringFlags,
	declaredColumns,
	draftedColumn,
	MIN_COPIED_ROWS,
} from "./declaredColumns.ts";
import { askSchema } from "./describeWizard.ts";
import { FORMAT_KEYS, type FormatFlags, spellFlag, statedByFlags } from "./formatOptions.ts";
import { limitMapping } from "./limitMapping.ts";
import { groundsArguments } from "./statement/completion.ts";
import { askGrounds } from "./statement/questions.ts";
import { withVariableLabels } from "./variableLabels.ts";

export interface DescribeOptions extends DeclaringFlags, FormatFlags {
	/** The limits and permissions for a folder on S3. */
	readonly remote?: RemoteSettings | undefined;
	readonly name?: string;
	/** The columns to describe, besides the label and the person. */
	readonly columns?: readonly string[];
	readonly cluster?: readonly string[];
	readonly output?: string;
	readonly sheet?: string;
	readonly headerLine?: number;
	readonly credentials?: string;
	readonly force?: true;
	readonly embedded?: readonly EmbeddedColumn[];
}

const READING_KEYS = ["credentials", "sheet", ...FORMAT_KEYS] as const;

const NO_LABEL =
	"The draft has no label, so each training job names the column to predict. To draft one, pass --label COLUMN.";

/**
 * Returns the draft schema and the paths in it that are left to fill. Also writes it to `output`, if given. On a terminal, it then
 * asks for the purpose and legal basis. Neither those nor the flags for reading the file belong in the public schema, so
 * they become `addFlags` for `data add`.
 * @throws AlthingError `data.*`, `usage.no_such_column`, `usage.invalid`, `usage.file_exists`, and as `declaredColumns`
 */
export async function describeFile(
	path: string,
	options: DescribeOptions,
	out: Output,
): Promise<{
	readonly text: string;
	readonly open: readonly string[];
	readonly name: string;
	readonly addFlags: string;
}> {
	const { label, person, output, embedded = [], columns, cluster: clusters = [] } = options;
	const { columns: all, cells, hasHeader, warnings } = await lookAt(path, options);
	for (const warning of warnings) out.note(`warning: ${warning}`);
	// Nothing then tells a header from a record, whose cells would be published as column names.
	const isAllText = all.every(({ kind }) => kind === "category" || kind === "names");
	if (hasHeader && isAllText && (label ?? person ?? options.headerLine ?? embedded[0]) === undefined)
		out.note(
			"warning: Every column holds text, so the first row was taken for the header. If it is a record, add a header to the file: a schema's column names are public.",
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
		throw new AlthingError("usage.invalid", "A text or image column cannot be the label or the person.");
	if (clusters.some((one) => [label, person, ...names, ...(options.ignore ?? [])].includes(one)))
		throw new AlthingError(
			"usage.invalid",
			"A cluster column cannot be the label, the person, a text or an image, or be ignored.",
		);
	const name = options.name ?? nameFrom(path);
	const isTerminal = isInteractive(out);
	const listed = columns && new Set([label, person, ...clusters, ...columns]);
	const unlisted = looks.map((look) => look.name).filter((one) => listed?.has(one) === false);
	const ignore = [...new Set([...(options.ignore ?? []), ...unlisted])];
	const declaredFor = (column: string | undefined) =>
		declaredColumns({ ...options, ignore }, looks, cells, column);
	const choice = isTerminal
		? await askingOnTerminal((ask) => askSchema(name, looks, ask, options, declaredFor), "cancel")
		: unasked();
	const copied = copiedColumns(options);
	const exception = copied.some((column) => column === choice.label.column)
		? `, except those of the label "${choice.label.column}"`
		: "";
	if (copied.length > 0)
		out.note(
			`warning: ${copiedNote(copied)} Categories in fewer than ${MIN_COPIED_ROWS} rows are left out${exception}.`,
		);
	if (choice.person === undefined)
		for (const look of looks)
			if (look.isRepeatedId) out.note(`warning: ${repeatedIdWarning(look.name).message}`);
	for (const notice of draftNotices(choice, cells)) out.note(`warning: ${printable(notice)}`);
	for (const { name } of looks.filter(({ isDuration }) => isDuration)) {
		const drafted = choice.columns.find((column) => column.name === name && name !== choice.label.column);
		const unit = timeUnitIn(drafted?.unit) ?? DEFAULT_TIME_UNIT;
		if (drafted?.kind !== "names") out.note(printable(`${durationNotice(name, unit)} So are its bounds.`));
	}
	if (choice.label.kind === "none") out.note(NO_LABEL);

	const text = proposalText({
		...(await withVariableLabels(choice, path, options.encoding)),
		clusters,
		embedded,
		copied,
		omitsLongIgnore: true,
		columnOrder: hasHeader ? undefined : all.map((look) => look.name),
	});
	await writeDraft(text, options);
	const mapping = output === undefined ? undefined : limitMapping(choice, cells, output);
	if (mapping?.text) await writeDraft(mapping.text, { output: mapping.path });
	// The check for repeated keys takes time by the square of their number.
	const open = [
		...openIn(parse(text, { uniqueKeys: false })),
		...(mapping?.text ? [`the numbers in ${mapping.path}`] : []),
	];

	const grounds =
		isTerminal && output !== undefined ? await askingOnTerminal((ask) => askGrounds(ask, {}), "skip") : {};
	const addFlags = [
		...READING_KEYS.flatMap((key) => [options[key] ?? []].flat().flatMap((value) => [spellFlag(key), value])),
		...(mapping ? ["--mapping", mapping.path] : []),
		...groundsArguments(grounds),
	]
		.map((word) => ` ${quoteForShell(word)}`)
		.join("");
	return { text, open, name, addFlags };

	function unasked(): SchemaChoice {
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
}

/** Writes a draft to `output`, if that is given. @throws AlthingError `usage.file_exists` */
export async function writeDraft(text: string, { output, force }: DescribeOptions): Promise<void> {
	if (output === undefined) return;
	await writeFile(output, text, { flag: force ? "w" : "wx" }).catch((cause: NodeJS.ErrnoException) => {
		const why = cause.code === "EEXIST" ? "it exists. Pass --force to overwrite it" : cause.code;
		throw new AlthingError("usage.file_exists", `${output} cannot be written: ${why}.`, { path: output });
	});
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

async function lookAt(path: string, options: DescribeOptions): Promise<FileLook> {
	const { sheet, credentials, label, person, headerLine } = options;
	const file = locate({ path, sheet, credentials });
	if (file.kind !== "file")
		throw new AlthingError(
			"data.bad_address",
			"This command reads a local file or folder, or a folder on S3.",
		);
	const columns = [label, person].filter((column) => column !== undefined);
	const stated = await statedByFlags(options);
	// No node takes part: the user's own process reads, with the user's own credentials.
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

/** Returns `data.streaming.remote` from the node.yaml of this data directory, if it has one. */
export async function loadRemoteSettings(dataDirectory: string): Promise<RemoteSettings | undefined> {
	if (!existsSync(join(dataDirectory, CONFIG_FILE))) return undefined;
	const { loadOwnersConfig } = await import("../../lifecycle/ownersConfig.ts");
	return (await loadOwnersConfig(dataDirectory)).data.streaming.remote;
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
