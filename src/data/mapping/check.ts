/** Validates a mapping against the schema that it maps to. */

import type { z } from "zod";
import { columnsNamed } from "../columnOrder.ts";
import { categoryIndex } from "../features/categories.ts";
import { ANY_NUMBER, valueReader, withoutBlanks } from "../features/cellCodes.ts";
import { isClusterColumn, withClusterColumns } from "../features/clusterColumns.ts";
import { isEmbedded } from "../features/embeddedColumns.ts";
import { columnsOf, type FeatureColumn, mayBeMissing } from "../features/featureColumns.ts";
import { idColumnsOf } from "../features/keyColumns.ts";
import { DECIMAL_MARKS, numberIn } from "../features/numberTexts.ts";
import { normalText } from "../features/text.ts";
import type { DatasetSchema } from "../schema.ts";
import { shortList } from "../shortList.ts";
import {
	type ColumnMapping,
	entriesOf,
	fileNamer,
	ignoredBy,
	listAbsentColumns,
	type Mapping,
	mappingShape,
} from "./keys.ts";
import { yesNoTarget } from "./localCodes.ts";

export interface Problem {
	readonly path: (string | number)[];
	readonly message: string;
}

/** The keys that apply to each kind of column, besides `column`. Ids and ignored columns can only be renamed. */
const KEYS = {
	cluster: ["missingValues"],
	text: ["missingValues"],
	image: ["missingValues"],
	number: ["values", "factor", "offset", "missingValues", "decimal"],
	date: ["missingValues", "dateFormat"],
	timestamp: ["missingValues", "dateFormat"],
	category: ["values", "missingValues", "missingIf"],
	"yes-no": ["values", "missingValues", "missingIf"],
} as const;
const MAX_MAPPED_CODES = 100_000;
const MAX_NAMED = 20;

/** Returns the shape of the mappings to a registered schema. Its issues have the path of the key at fault. */
export function mappingShapeFor(schema: DatasetSchema): z.ZodType<Mapping> {
	return mappingShape.superRefine(
		(mapping, { addIssue }) => {
			for (const problem of problemsOf(mapping, schema)) addIssue({ code: "custom", ...problem });
		},
		{ when: ({ issues }) => issues.length === 0 },
	);
}

function problemsOf(mapping: Mapping, schema: DatasetSchema): Problem[] {
	const entries = entriesOf(mapping);
	const codes = [...entries.values()].reduce((sum, { values = {} }) => sum + Object.keys(values).length, 0);
	if (codes > MAX_MAPPED_CODES)
		return [{ path: [], message: `The mapping lists ${codes} codes, and the limit is ${MAX_MAPPED_CODES}.` }];
	const lists = Object.keys(mapping).filter((name) => name !== "ignore" && Array.isArray(mapping[name]));
	if (lists.length > 0)
		return lists.map((name) => ({ path: [name], message: "must be one column of the file, not a list" }));
	if (entries.size + ignoredBy(mapping).length === 0)
		return [{ path: [], message: "The mapping is empty. Map a column, or omit the mapping." }];
	const columns = mappableColumns(schema);
	const names = Object.keys(mapping).filter((name) => !Array.isArray(mapping[name]));
	const unknown = `is not a column of schema "${schema.name}". Keys are the schema's names: ${shortList([...columns.keys()], MAX_NAMED)}`;
	return [
		...repeated(names).map((name) => ({ path: [name], message: "is mapped twice" })),
		...[...entries].flatMap(([name, entry]): Problem[] => {
			if (!columns.has(name))
				return [{ path: [name], message: name === "ignore" ? "must be a list of columns" : unknown }];
			const problems = entry.absent
				? checkAbsence(name, entry, schema)
				: entryProblems(entry, columns.get(name));
			return problems.map(({ path, message }) => ({ path: [name, ...path], message }));
		}),
		...sharedColumns(mapping, schema),
		...checkFlags(mapping, schema),
	];
}

/** The schema's columns by name, with the definition of those whose cells are decoded. */
function mappableColumns(schema: DatasetSchema): Map<string, FeatureColumn | undefined> {
	const { features, label, ignore = [] } = withClusterColumns(schema);
	const columns = new Map<string, FeatureColumn | undefined>();
	for (const column of "columns" in features ? features.columns : []) columns.set(column.name, column);
	if (label.kind === "number") columns.set(normalText(label.column), ANY_NUMBER);
	if (label.kind === "class")
		columns.set(normalText(label.column), { kind: "category", name: label.column, values: label.classes });
	for (const name of [...idColumnsOf(schema), ...ignore]) columns.set(normalText(name), undefined);
	return columns;
}

/** Whether a file may lack a column: only a plain feature that has a stand-in for missing values. */
export function mayBeAbsent(name: string, schema: DatasetSchema): boolean {
	const column = "columns" in schema.features && columnsOf(schema.features).find((one) => one.name === name);
	const isId = [...idColumnsOf(schema), ...(schema.clusters ?? [])].includes(name);
	return Boolean(column && !isId && !isEmbedded(column) && mayBeMissing(column));
}

function checkAbsence(
	name: string,
	{ absent: _, ...others }: ColumnMapping,
	schema: DatasetSchema,
): Problem[] {
	if (mayBeAbsent(name, schema))
		return Object.keys(others).map((key) => ({ path: [key], message: "does not apply to an absent column" }));
	const message =
		"applies only to a category, or to a number, date or yes-no feature that has `missing` in the schema. A label, key, person or cluster cannot be absent";
	return [{ path: ["absent"], message }];
}

function entryProblems(entry: ColumnMapping, column: FeatureColumn | undefined): Problem[] {
	const own = column && (isClusterColumn(column) ? "cluster" : column.kind);
	const allowed: readonly string[] = ["column", ...(own === undefined ? [] : KEYS[own])];
	const kind = own === undefined ? "a key, person or ignored" : `a ${own}`;
	const misplaced = Object.keys(entry).filter((key) => !allowed.includes(key));
	if (misplaced.length > 0)
		return misplaced.map((key) => ({
			path: [key],
			message: `does not apply to ${kind} column, which takes ${allowed.join(", ")}`,
		}));
	if (column?.kind === "number") return numberProblems(entry);
	return column?.kind === "category" || column?.kind === "yes-no" ? codeProblems(entry, column) : [];
}

function numberProblems({ values = {}, missingValues = [] }: ColumnMapping): Problem[] {
	const keyOf = (text: string) => withoutBlanks(normalText(text));
	const spellings = Map.groupBy(Object.keys(values), keyOf);
	const missing = new Set(missingValues.map(keyOf));
	const problemOf = (text: string) => {
		if (keyOf(text) === "") return "an empty cell is always a missing value, and cannot be mapped";
		if (DECIMAL_MARKS.some((mark) => numberIn(normalText(text), mark) !== undefined))
			return "is already a number. Only text values such as `> 89` can be mapped to a number. If it stands for a missing value, list it under `missingValues`";
		if (spellings.get(keyOf(text))![0] !== text) return "is listed twice";
		if (missing.has(keyOf(text))) return "is also listed under `missingValues`";
		return numberIn(values[text]!) === undefined
			? `"${values[text]}" is not a number with a decimal point`
			: undefined;
	};
	return Object.keys(values).flatMap((text) => {
		const message = problemOf(text);
		return message === undefined ? [] : [{ path: ["values", text], message }];
	});
}

function codeProblems(
	{ values = {}, missingValues = [] }: ColumnMapping,
	column: Extract<FeatureColumn, { kind: "category" | "yes-no" }>,
): Problem[] {
	const codeOf = column.kind === "yes-no" ? yesNoTarget(column) : valueReader(column, {});
	const targets = shortList(column.kind === "yes-no" ? ["yes", "no"] : column.values, MAX_NAMED);
	const codes = Object.keys(values);
	const twice = new Set(repeated(codes));
	const missing = new Set(missingValues.map(categoryIndex(codes)));
	const problemOf = (code: string, index: number) => {
		if (normalText(code) === "") return "an empty cell is always a missing value, and cannot be mapped";
		if (twice.has(code)) return "is listed twice";
		if (missing.has(index)) return "is also listed under `missingValues`";
		if (codeOf(values[code]!) !== undefined || (column.kind === "category" && column.codes)) return undefined;
		return `"${values[code]}" is not among the schema's values: ${targets}. Write the file's code first, then the schema's value`;
	};
	return codes.flatMap((code, index) => {
		const message = problemOf(code, index);
		return message === undefined ? [] : [{ path: ["values", code], message }];
	});
}

/** Finds the file's columns that would be read twice, or both read and ignored. */
function sharedColumns(mapping: Mapping, schema: DatasetSchema): Problem[] {
	const inFile = fileNamer(mapping);
	const absent = new Set(listAbsentColumns(mapping));
	const readers = Map.groupBy(
		columnsNamed(schema).filter((name) => !absent.has(name)),
		inFile,
	);
	const twice = [...readers].flatMap(([column, names]) => {
		if (names.length === 1) return [];
		const message = `the file's column "${column}" would be read as both "${names[0]}" and "${names[1]}". Give each its own column`;
		return [{ path: [names.findLast((name) => name !== column)!], message }];
	});
	const ignored = ignoredBy(mapping).flatMap((column, index) => {
		const [name] = readers.get(column) ?? [];
		const message = `the file's column "${column}" is read as "${name}", so it cannot be ignored`;
		return name === undefined ? [] : [{ path: ["ignore", index], message }];
	});
	return [...twice, ...ignored];
}

function checkFlags(mapping: Mapping, { ignore = [] }: DatasetSchema): Problem[] {
	const ignored = new Set([...ignoredBy(mapping), ...ignore.map(fileNamer(mapping))]);
	return [...entriesOf(mapping)].flatMap(([name, { missingIf = [] }]) =>
		missingIf
			.filter((flag) => !ignored.has(flag))
			.map((flag) => ({
				path: [name, "missingIf"],
				message: `"${flag}" must also be listed under \`ignore\``,
			})),
	);
}

/** The texts that equal an earlier one after normalization. */
function repeated(texts: readonly string[]): string[] {
	return [...Map.groupBy(texts, normalText).values()].flatMap((same) => same.slice(1));
}
