/** Infers a schema from the records themselves, without noise. It is for rehearsal only (src/data/rehearsalSchema.ts). */
import { AlthingError } from "../../crypto/error.ts";
import {
	type ColumnLook,
	LIMIT_ADVICE,
	lookAcross,
	lookNotices,
	lookOf,
	readerOf,
} from "../../node/data/describing/columnLook.ts";
import { missingCodesBeside, valuesAmong } from "../../node/data/describing/distinctValues.ts";
import { namesOnlyRole } from "../../node/data/describing/repeatedIds.ts";
import { MAX_CATEGORIES, textCodesIn, withServedCodes } from "../../node/data/describing/richLooks.ts";
import { cellOf } from "../../node/models/cells.ts";
import { categoryIndex } from "../../src/data/features/categories.ts";
import { ANY_DATE, ANY_NUMBER, codeOf, isMissingWord } from "../../src/data/features/cellCodes.ts";
import { DEFAULT_TIME_UNIT } from "../../src/data/features/durations.ts";
import type { FeatureColumn } from "../../src/data/features/featureColumns.ts";
import { REHEARSAL_SCHEMA } from "../../src/data/rehearsalSchema.ts";
import { type DatasetSchema, registeredSchemaShape } from "../../src/data/schema.ts";
import { shortList } from "../../src/data/shortList.ts";
import { type Notify, rowCount, type Table } from "./table.ts";

/** The columns that are not features. */
export interface Roles {
	readonly label?: string | undefined;
	readonly person?: string | undefined;
	readonly clusters?: readonly string[] | undefined;
	readonly key?: string | undefined;
}

export interface Look extends ColumnLook {
	/** The column's categories in the user's order, if the user declared them. */
	readonly declared?: readonly string[] | undefined;
}

/**
 * Takes a column for the categories that the user declared, unless they are as many and as rare as ids.
 * @throws AlthingError `usage.invalid` if a cell has another value
 */
export function declaredLook(name: string, cells: readonly string[], declared: readonly string[]): Look {
	const counts = countsOf(cells);
	const indexOf = categoryIndex(declared);
	if ([...counts.keys()].some((text) => indexOf(text) < 0 && !isMissingWord(text)))
		throw unusable(`Column "${name}" has a value that --categories-file does not list. Add it.`);

	const look = lookOf(name, counts);
	const { hasGaps, isRepeatedId } = look;
	// A word such as "n/a" turns a data frame's measurements into texts.
	const isQuantity = look.isMeasured || look.kind === "date";
	if (isQuantity && counts.size > MAX_CATEGORIES && declared.some(isMissingWord)) return look;

	const codes = isRepeatedId
		? undefined
		: textCodesIn(
				name,
				[...counts].filter(([text]) => text !== ""),
			);
	const isIds =
		!codes && counts.size > MAX_CATEGORIES && (isRepeatedId || isMostlyRare(cells.filter(Boolean)));
	const kind = isIds ? "names" : "category";
	return { name, kind, hasGaps, isMeasured: false, declared, codes, ...(isRepeatedId && { isRepeatedId }) };
}

/**
 * Infers a column's kind, and says what becomes of the cells that do not fit it.
 * @param files the column's cells in each file
 */
export function lookAt(name: string, files: readonly (readonly string[])[], notify: Notify): ColumnLook {
	const look = lookAcross(name, files.map(countsOf));
	if (look.hasStrays) notify(strayNotice(look, files));
	if (look.hasShortYears)
		notify(
			`Column "${name}" has two-digit years. They are read as years from ${lastCentury().join(" to ")}. For another range, pass a --schema with the column's bounds.`,
		);

	const isUnlistable =
		look.kind === "category" &&
		!look.codes &&
		isMostlyRare(files.flat().filter((cell) => !isMissingWord(cell)));
	return isUnlistable ? { ...look, kind: "names" } : look;
}

/** The hundred years that end today. */
function lastCentury(): [string, string] {
	const today = new Date();
	const first = new Date(Date.UTC(today.getUTCFullYear() - 100, today.getUTCMonth(), today.getUTCDate() + 1));
	return [first.toISOString().slice(0, 10), today.toISOString().slice(0, 10)];
}

function strayNotice(look: ColumnLook, files: readonly (readonly string[])[]): string {
	const strays = files.flatMap((cells) => {
		const read = readerOf(look, [...new Set(cells)]);
		return cells.filter((cell) => read(cell) === Number.POSITIVE_INFINITY);
	});
	const texts = shortList(commonestFirst(strays).map((text) => JSON.stringify(text)));
	return `Column "${look.name}" has ${strays.length} cells that are not a ${look.kind}. They count as missing: ${texts}.${look.hasLimits ? ` ${LIMIT_ADVICE}` : ""}`;
}

/**
 * Takes a column for numbers if nothing but a name such as `donor` makes it an id. This suits jobs that name their columns,
 * whereas a model would learn from every column.
 */
export function withoutDoubtfulId(look: ColumnLook, cells: readonly string[]): ColumnLook {
	if (!look.isRepeatedId || !namesOnlyRole(look.name)) return look;
	const { kind, isMeasured } = lookOf("", countsOf(cells));
	return kind === "number" ? { ...look, kind, isMeasured } : look;
}

/** Whether the commonest values cover less than half of the cells, as with serial numbers and job titles. */
function isMostlyRare(cells: readonly string[]): boolean {
	const commonest = [...countsOf(cells).values()].sort((a, b) => b - a).slice(0, MAX_CATEGORIES);
	return 2 * commonest.reduce((sum, count) => sum + count, 0) < cells.length;
}

/** Returns a column that reads any number or date, or undefined for another kind. */
export function anyValueOf({ name, kind, cycles }: ColumnLook): FeatureColumn | undefined {
	if (kind === "number") return { ...ANY_NUMBER, name, missing: 0, unreadable: "missing" } as FeatureColumn;
	if (kind !== "date") return undefined;
	// These bounds give a two-digit year its century.
	const bounds = lastCentury();
	return {
		name,
		kind: cycles?.includes("hour") ? "timestamp" : kind,
		bounds,
		missing: bounds[0],
		unreadable: "missing",
	};
}

/**
 * Empties the cells that have no value, and gives each category or answer one spelling. It names all that this loses.
 * @param files the column's cells in each file
 */
export function settleCells(
	look: Look,
	files: readonly (readonly string[])[],
	notify: Notify,
): readonly (readonly string[])[] {
	const { kind, declared } = look;
	const texts = commonestFirst(files.flat());
	const values = declared ?? valuesAmong(texts);
	for (const notice of lookNotices(look, texts, values)) notify(notice);
	if (kind === "names") return files;

	const read = readerOf(look, texts, values);
	const spellings = Map.groupBy(texts, (text) => read(text));
	const settled = new Map(
		texts.map((text) => {
			const code = read(text);
			if (Number.isNaN(code)) return [text, ""];
			if (kind === "category") return [text, values[code] ?? text];
			return [text, kind === "yes-no" ? spellings.get(code)![0]! : text];
		}),
	);
	return files.map((cells) => cells.map((cell) => settled.get(cell)!));
}

/**
 * @param table with settled cells, numbers and dates in one format, and a label in every row
 * @param looks of the label and of every column that may become a feature
 * @throws AlthingError `usage.invalid` if the label or all features are unusable
 */
export function inferredSchema(
	table: Table,
	looks: readonly Look[],
	{ label, person, clusters, key }: Roles,
	notify: Notify,
): DatasetSchema {
	const others = withServedCodes(
		looks.filter(({ name }) => name !== label),
		rowCount(table),
	);
	const columns = others.flatMap((look) => featureOf(look, table.get(look.name)!, notify) ?? []);
	const unused = others.filter(({ name }) => !columns.some((column) => column.name === name));
	const leaveOut = (why: string, left: readonly ColumnLook[]) =>
		left.length > 0 && notify(`Left out as ${why}: ${left.map(({ name }) => name).join(", ")}.`);
	leaveOut(
		"ids or free text",
		unused.filter(({ kind }) => kind === "names"),
	);
	leaveOut(
		"constant or empty",
		unused.filter(({ kind }) => kind !== "names"),
	);
	if (columns.length === 0) throw unusable("No column is left to learn from. Check --ignore.");

	const labelLook = looks.find(({ name }) => name === label);
	return registeredSchemaShape.parse({
		name: REHEARSAL_SCHEMA,
		...(labelLook && { label: labelOf(labelLook, table.get(labelLook.name)!) }),
		...(person !== undefined && { person }),
		...(clusters !== undefined && { clusters }),
		...(key !== undefined && { key }),
		features: { scale: "symmetric", columns },
	});
}

function featureOf(look: Look, cells: readonly string[], notify: Notify): FeatureColumn | undefined {
	const { name, kind, words, declared, cycles } = look;
	const codes = look.codes && ({ codes: true } as const);
	const hasGaps = cells.includes("");
	if (kind === "number" || kind === "date") {
		const column = kind === "date" ? ANY_DATE : ANY_NUMBER;
		const values = valuesOf(column, cells);
		if (values[0] === values.at(-1) && !cycles?.includes("hour")) return undefined;
		const bounds =
			kind === "date" ? [values[0]!, Math.max(values[0]! + 1, values.at(-1)!)] : roundBounds(values);
		const missing = cellOf(column, values[values.length >> 1]!);
		return {
			...{ name, kind, bounds: bounds.map((bound) => cellOf(column, bound)) },
			...(kind === "date" ? cycles && { kind: "timestamp", parts: cycles } : codes && { codes: "nearest" }),
			...(look.isDuration && { unit: DEFAULT_TIME_UNIT }),
			...(hasGaps && { missing }),
		} as FeatureColumn;
	}

	const values = categoriesOf(cells);
	if (kind === "names" || values.length + Number(hasGaps) < 2) return undefined;
	if (kind === "yes-no")
		return {
			name,
			kind,
			...(words && { yes: [words.yes], no: [words.no] }),
			...(hasGaps && { missing: "no" }),
		};

	const listed = values.slice(0, MAX_CATEGORIES);
	if (listed.length < values.length && !codes)
		notify(
			`Column "${name}" has ${values.length} values. All but the ${MAX_CATEGORIES} most common count as one category.`,
		);
	const missingValues = missingCodesBeside(listed);
	return {
		name,
		kind: "category",
		values: ordered(listed, declared),
		...codes,
		...(missingValues.length > 0 && { missingValues }),
	};
}

function labelOf({ name: column, kind, isMeasured, declared }: Look, cells: readonly string[]) {
	const classes = categoriesOf(cells);
	if (classes.length < 2) throw unusable(`The label "${column}" needs at least two different values.`);
	if (isMeasured) return { kind: "number", column, bounds: roundBounds(valuesOf(ANY_NUMBER, cells)) };
	if (kind === "names" || kind === "date" || classes.length > MAX_CATEGORIES)
		throw unusable(`The label "${column}" must hold numbers or at most ${MAX_CATEGORIES} classes.`);
	return { kind: "class", column, classes: ordered(classes, declared) };
}

/** Returns the codes of the cells that have a value, in ascending order. */
function valuesOf(column: FeatureColumn, cells: readonly string[]): Float64Array {
	return Float64Array.from(cells, codeOf(column)).filter(Number.isFinite).sort();
}

/** Rounds the range of ascending values outward, so that no value is clamped. */
function roundBounds(values: Float64Array): [number, number] {
	const [least, largest] = [values[0]!, values.at(-1)!];
	const step = 10 ** Math.floor(Math.log10((largest - least) / 2));
	const rounded = (steps: number) => Number((steps * step).toPrecision(12));
	return [
		Math.min(least, rounded(Math.floor(least / step))),
		Math.max(largest, rounded(Math.ceil(largest / step))),
	];
}

/** Returns the categories that occur, the commonest first. */
function categoriesOf(cells: readonly string[]): string[] {
	return commonestFirst(cells).filter(Boolean);
}

function commonestFirst(cells: readonly string[]): string[] {
	return [...countsOf(cells)].sort(([, a], [, b]) => b - a).map(([text]) => text);
}

function ordered(categories: readonly string[], declared: readonly string[] | undefined): string[] {
	return declared?.filter((one) => categories.includes(one)) ?? inOrder(categories);
}

export function inOrder(texts: readonly string[]): string[] {
	return texts.toSorted(new Intl.Collator("en", { numeric: true }).compare);
}

export function countsOf(cells: readonly string[]): Map<string, number> {
	const counts = new Map<string, number>();
	for (const cell of cells) counts.set(cell, (counts.get(cell) ?? 0) + 1);
	return counts;
}

export function unusable(message: string): AlthingError {
	return new AlthingError("usage.invalid", message);
}
