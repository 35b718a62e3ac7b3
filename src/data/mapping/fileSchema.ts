/**
 * Restates a shared schema in the terms of one mapped file. Readers open the file with that schema, so none of them
 * knows about mappings, and mappedSource.ts converts the codes that they yield.
 */

import { columnsNamed, isPositionalName, statesOrder } from "../columnOrder.ts";
import { bucketName } from "../features/bucketName.ts";
import { BUCKETS, bucketOfUnlisted } from "../features/buckets.ts";
import { categoryKey } from "../features/categories.ts";
import { codeOf, MISSING_WORDS, missingCodeValues, type ReadColumn } from "../features/cellCodes.ts";
import { isEmbedded } from "../features/embeddedColumns.ts";
import { type CategoryColumn, type FeatureColumn, isDated, isLenient } from "../features/featureColumns.ts";
import { keyColumnsOf } from "../features/keyColumns.ts";
import { numberIn } from "../features/numberTexts.ts";
import { caseless, normalText } from "../features/text.ts";
import { keepsNa } from "../features/valueWords.ts";
import type { DatasetSchema } from "../schema.ts";
import {
	type ColumnMapping,
	entriesOf,
	fileNamer,
	ignoredBy,
	listAbsentColumns,
	type Mapping,
} from "./keys.ts";
import { type LocalCode, listCodes, localWords, unclaimed, writtenCodes, yesNoTarget } from "./localCodes.ts";
import { changesUnit, inSchemaUnit } from "./units.ts";

/** Turns a code under the file's schema into the code under the shared one. */
export type Conversion = (code: number) => number;

/** A column as the file has it. Without `convert`, its codes are already those of the shared schema. */
interface Restated<Column> {
	readonly local: Column;
	readonly convert?: Conversion | undefined;
}

/** The label of a file's schema. */
export type Label = DatasetSchema["label"] & Pick<ReadColumn, "mapped">;
type NumberColumn = Extract<FeatureColumn, { kind: "number" }>;

/** Stands for the class under `otherwise`, whose own name may be one of the file's codes for another class. */
const OTHER_CLASS = "\u0000";

/** Returns the schema by which a file is read: the shared one, unless there is a mapping. */
export function fileSchema(schema: DatasetSchema, mapping: Mapping | undefined): DatasetSchema {
	return mapping === undefined ? schema : restated(schema, mapping).local;
}

/** Builds the function from a column's name in a file with one mapping to its name in a file with another. */
export function renamer(
	schema: DatasetSchema,
	from: Mapping | undefined,
	to: Mapping | undefined,
): (name: string) => string {
	const [before, after] = [fileNamer(from), fileNamer(to)];
	const named = [...columnsNamed(schema), ...(schema.ignore ?? [])].filter(
		(name) => before(name) !== after(name),
	);
	const names = new Map(named.map((name) => [caseless(before(name)), after(name)]));
	return (name) => names.get(caseless(name)) ?? name;
}

/**
 * Whether a mapping moves some columns of a headerless file without placing all of them. Such a file would be read in
 * the schema's order, as if those entries were absent.
 */
export function leavesOrderOpen(schema: DatasetSchema, mapping: Mapping): boolean {
	const names = new Set(columnsNamed(schema));
	const inFile = fileNamer(mapping);
	const pairs = [...names].map((name) => [name, inFile(name)] as const);
	if (pairs.every(([, column]) => isPositionalName(column))) return false;
	return pairs.some(
		([name, column]) => column !== name && (names.has(column) || [name, column].some(isPositionalName)),
	);
}

/**
 * @param mapping valid for the registered schema (check.ts). `schema` may read fewer columns, as for a prediction, and
 *   the others are then ignored.
 * @returns the file's schema, which lacks the absent columns, and the conversions of its named features and its label
 */
export function restated(schema: DatasetSchema, mapping: Mapping) {
	const entries = entriesOf(mapping);
	const inFile = fileNamer(mapping);
	const entryOf = (name: string) => entries.get(normalText(name)) ?? {};
	const { features, key, person, clusters, ignore = [], columnOrder } = schema;
	const absent = new Set(listAbsentColumns(mapping));
	const isPresent = (name: string) => !absent.has(normalText(name));
	const columns = ("columns" in features ? features.columns : [])
		.filter(({ name }) => isPresent(name))
		.map((column) => restatedColumn({ ...column, name: inFile(column.name) }, entryOf(column.name)));
	const label: Restated<Label> =
		schema.label.kind === "none" || schema.label.kind === "survival"
			? { local: schema.label }
			: restatedLabel({ ...schema.label, column: inFile(schema.label.column) }, entryOf(schema.label.column));
	const read: DatasetSchema = {
		name: schema.name,
		label: label.local,
		features: "columns" in features ? { ...features, columns: columns.map(({ local }) => local) } : features,
		...(key !== undefined && { key: keyColumnsOf(schema).map(inFile) }),
		...(person !== undefined && { person: inFile(person) }),
		...(clusters !== undefined && { clusters: clusters.map(inFile) }),
	};
	// An absent column is not ignored, so a file that has it after all is refused instead of being read without it.
	const mapped = [...entries.keys()].filter(isPresent);
	const unread = new Set([...[...ignore, ...mapped].map(inFile), ...ignoredBy(mapping)]);
	// Names such as V3 give the file's own order, which the schema's must not override.
	const isOrdered = statesOrder(read) && columnsNamed(schema).some((name) => inFile(name) !== name);
	const local: DatasetSchema = {
		...read,
		ignore: [...unread.difference(new Set(columnsNamed(read)))],
		...(columnOrder !== undefined &&
			!isOrdered && { columnOrder: columnOrder.filter(isPresent).map(inFile) }),
	};
	return { local, features: columns.map(({ convert }) => convert), label: label.convert };
}

function restatedColumn(column: ReadColumn, entry: ColumnMapping): Restated<ReadColumn> {
	if (column.kind === "number") return restatedNumber(column, entry);
	const missingValues = [...unclaimed(column.missingValues ?? [], entry), ...(entry.missingValues ?? [])];
	if (isDated(column))
		return { local: { ...column, missingValues, dateFormat: entry.dateFormat ?? column.dateFormat } };
	if (isEmbedded(column) || entry.values === undefined) return { local: { ...column, missingValues } };
	const mapped = writtenCodes(entry, column.kind === "yes-no" ? yesNoTarget(column) : categoryKey);
	if (column.kind === "yes-no")
		return { local: { ...column, missingValues, mapped, ...localWords(column, entry) } };
	if (column.hashed || column.codes) return restatedBuckets({ ...column, mapped }, entry, missingValues);
	const codes = listCodes(column.values, entry);
	// A class label with `otherwise` is read like this when a model takes it as an input.
	const other = column.otherCode === undefined ? {} : { otherCode: codes.length };
	return {
		local: { ...column, missingValues, mapped, values: codes.map(([text]) => text), ...other },
		convert: recoder([...codes, [OTHER_CLASS, column.otherCode ?? -1]]),
	};
}

/** The file is read with `codes`, so that a cell which the mapping does not translate keeps its bucket. */
function restatedBuckets(
	column: CategoryColumn & ReadColumn,
	entry: ColumnMapping,
	missingValues: string[],
): Restated<ReadColumn> {
	const { hashed, ...plain } = column;
	const read = codeOf({ ...column, missingValues: undefined });
	// A word such as "none" is a value if its bucket is listed.
	const words = [...MISSING_WORDS].map((word) => (word === "na" && keepsNa(column) ? "Na" : word));
	const listed = hashed ? words.filter((word) => read(word) >= 0) : column.values;
	const codes = [
		...Object.entries(entry.values ?? {}).map(
			([text, target]): LocalCode => [normalText(text), read(target)],
		),
		...unclaimed(listed, entry).map((text): LocalCode => [text, read(text)]),
	];
	const ofBuckets = hashed && Array.from({ length: BUCKETS }, (_, bucket) => read(bucketName(bucket)));
	return {
		local: { ...plain, missingValues, values: codes.map(([text]) => text), codes: true },
		convert(code) {
			const bucket = bucketOfUnlisted(code);
			if (bucket !== undefined) return ofBuckets?.[bucket] ?? code;
			return code >= 0 ? codes[code]![1] : code;
		},
	};
}

/**
 * The schema's missing-value codes are in the schema's unit, so they apply after a conversion. They apply to the
 * file's cells too, except where such a cell converts to a value within the bounds: 99 months is an age.
 */
function restatedNumber(column: NumberColumn, entry: ColumnMapping): Restated<NumberColumn & ReadColumn> {
	const [least, largest] = column.bounds;
	const isValue = (code: string) => {
		const value = inSchemaUnit(numberIn(code) ?? Number.NaN, entry);
		return changesUnit(entry) && value >= least && value <= largest;
	};
	const shared = (column.missingValues ?? []).filter((code) => !isValue(code));
	const missingValues = [...shared, ...(entry.missingValues ?? [])];
	const numbers = Object.entries(entry.values ?? {}).map(
		([text, value]) => [normalText(text), numberIn(value)!] as const,
	);
	const mapped = { numbers, changesUnit: changesUnit(entry) };
	const local = { ...column, missingValues, mapped, decimal: entry.decimal ?? column.decimal };
	if (!changesUnit(entry)) return { local };
	const missing = missingCodeValues(column);
	const unreadable = isLenient(column) ? Number.NaN : Number.POSITIVE_INFINITY;
	const convert = (code: number) => {
		if (!Number.isFinite(code)) return code;
		const value = inSchemaUnit(code, entry);
		if (!Number.isFinite(Math.fround(value))) return unreadable;
		return missing.has(value) ? Number.NaN : value;
	};
	return { local, convert };
}

function restatedLabel(
	label: Exclude<Label, { kind: "none" | "survival" }>,
	entry: ColumnMapping,
): Restated<Label> {
	if (label.kind === "number") {
		const { local, convert } = restatedNumber({ ...label, name: label.column }, entry);
		const { missingValues, decimal, mapped } = local;
		return { local: { ...label, missingValues, decimal, mapped }, convert };
	}
	const { classes, otherwise } = label;
	const codes = [
		...listCodes(classes, entry),
		...(entry.missingValues ?? []).map((text): LocalCode => [text, Number.NaN]),
		...(otherwise === undefined ? [] : [[OTHER_CLASS, classes.indexOf(otherwise)] as const]),
	];
	const local = {
		...label,
		classes: codes.map(([text]) => text),
		mapped: writtenCodes(entry, categoryKey),
		...(otherwise && { otherwise: OTHER_CLASS }),
	};
	return { local, convert: recoder(codes) };
}

/** A missing value (NaN) and an unlisted one (-1) are not indices, and stay as they are. */
function recoder(codes: readonly LocalCode[]): Conversion {
	return (index) => (index >= 0 ? codes[index]![1] : index);
}
