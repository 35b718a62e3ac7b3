/**
 * The open schema that a proposer publishes: the names and kinds of its columns, and the classes of its label. Bounds and
 * categories are left open, in a form that models can use even if the measurement finds nothing.
 */
import { AlthingError } from "../../../crypto/error.ts";
import { bucketName } from "../../../src/data/features/bucketName.ts";
import { bucketOfText } from "../../../src/data/features/buckets.ts";
import { categoryKey } from "../../../src/data/features/categories.ts";
import { isMissingWord } from "../../../src/data/features/cellCodes.ts";
import { DATE_ORDERS } from "../../../src/data/features/dateTexts.ts";
import { DEFAULT_TIME_UNIT } from "../../../src/data/features/durations.ts";
import { type DatedColumn, type FeatureColumn, isDated } from "../../../src/data/features/featureColumns.ts";
import { caseless, normalText } from "../../../src/data/features/text.ts";
import type { CycleName } from "../../../src/data/features/timestamps.ts";
import { keepsNa, MARKS_BESIDE_NA, VALUE_WORDS } from "../../../src/data/features/valueWords.ts";
import { isCodeName, isIdentifierName } from "../../../src/data/identifierNames.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import { isSameValue } from "../../../src/data/schemaDifferences.ts";
import { shortList } from "../../../src/data/shortList.ts";
import { formatOption } from "../../../src/shell.ts";
import type { OutlineRequest } from "../../api/jobs/jointTraining.ts";
import type { ColumnLook } from "../../data/describing/columnLook.ts";
import { missingCodesBeside, valuesAmong } from "../../data/describing/distinctValues.ts";
import type { FileLook } from "../../data/describing/fileLook.ts";
import { mayHoldCodes } from "../../data/describing/repeatedIds.ts";
import {
	cyclesFor,
	dateFormOf,
	mayBeNumericCodes,
	REPEATED_SHARE,
} from "../../data/describing/richColumns.ts";
import { featureOf } from "../../data/measuring/measuredSchema.ts";
import type { Declaration } from "../../data/measuring/measuringPlan.ts";
import { WIDE } from "../../data/measuring/ranges.ts";
import { declarationsOf, noColumn } from "../declarations.ts";
import { labelKindFor } from "../models.ts";

type Cells = ReadonlyMap<string, number>;

/** A text in fewer of the proposer's records is not stored as a bucket's label. A class needs as many records, or persons. */
export const MIN_NAMED_ROWS = 10;
const MAX_CLASSES = 100;
/** Every open category lists these, whatever its records hold, so that the measurement counts them like any other text. */
const WORD_BUCKETS = VALUE_WORDS.map((word) => bucketName(bucketOfText(word))).sort();

/** Whether a column's bounds or categories are left to the measurement. */
export function isOpen(column: FeatureColumn): boolean {
	if (column.kind === "category")
		return column.values.length === 0 || (keepsNa(column) && isSameValue(column.values, WORD_BUCKETS));
	if (column.kind === "number") return isSameValue(column.bounds, WIDE.numbers);
	return isDated(column) && isSameValue(column.bounds, WIDE.dates);
}

/**
 * @param header the columns whose names may be published, in an order that no record decides
 * @param look with all cells of the label counted: by persons, if the request names a person
 * @returns the schema, and warnings about the columns that it leaves out
 * @throws AlthingError `train.no_column`, `train.bad_declaration`, `train.no_features`
 */
export function openSchemaOf(
	request: OutlineRequest,
	header: readonly string[],
	look: FileLook,
): { schema: DatasetSchema; warnings: string[] } {
	const { label, person, features } = request;
	const chosen = features?.map(normalText);
	const stranger = [label, ...(person === undefined ? [] : [person]), ...(chosen ?? [])].find(
		(name) => !header.includes(name),
	);
	if (stranger !== undefined) throw noColumn(stranger, header);
	const declared = declarationsOf(request, header);

	const looks = new Map(look.columns.map((column) => [column.name, column]));
	const wanted = header.filter(
		(name) =>
			name !== label &&
			name !== person &&
			declared.get(name)?.kind !== "ignored" &&
			chosen?.includes(name) !== false,
	);
	const columns = wanted.flatMap((name) => {
		const known = declared.get(name);
		const seen = looks.get(name);
		return (known ? featureOf(name, known) : seen && openColumn(seen, look.cells.get(name)!)) ?? [];
	});
	if (columns.length === 0)
		throw new AlthingError(
			"train.no_features",
			"No column is left to learn from, apart from the label, identifiers and free text.",
		);

	const predicted = openLabel(request, declared.get(label), looks.get(label), look.cells.get(label));
	const unused = wanted.filter((name) => !columns.some((column) => column.name === name));
	return {
		schema: {
			name: "open",
			label: { kind: "none" },
			...(person !== undefined && { person }),
			// As a feature, the label may be missing at any member, and no member needs to say so.
			features: { scale: "symmetric", columns: [...columns, predicted] },
		},
		warnings:
			unused.length === 0
				? []
				: [
						`Left out as identifiers or free text: ${shortList(unused)}. To use one, declare it with --bounds or --categories.`,
					],
	};
}

function openColumn({ name, kind, words, isDuration }: ColumnLook, cells: Cells): FeatureColumn | undefined {
	if (kind === "names" || isIdentifierName(name)) return undefined;
	const present = [...cells]
		.map(([text, rows]) => ({ text: normalText(text), rows }))
		.filter(({ text }) => !isMissingWord(text));
	const rowsWith = (test: (cell: (typeof present)[number]) => boolean) =>
		present.filter(test).reduce((sum, { rows }) => sum + rows, 0);

	if (kind === "yes-no") {
		const spelled = words && { yes: [words.yes], no: [words.no] };
		return { name, kind, ...spelled, missing: "no", unreadable: "missing" };
	}
	if (kind === "date" || kind === "timestamp") {
		const [days = 0, moments = 0, annotated = 0] = ["day", "moment", "annotated"].map((form) =>
			rowsWith(({ text }) => formOf(text) === form),
		);
		const dated = { name, bounds: [...WIDE.dates], missing: WIDE.typicalDate, unreadable: "missing" };
		return withCycles(dated as DatedColumn, cyclesFor({ name, days, moments, annotated }));
	}
	if (isDuration) return { ...openNumber(name), unit: DEFAULT_TIME_UNIT };
	if (kind !== "number" || isCodeName(name))
		return mayHoldCodes(name, false) ? openCategory(name) : undefined;
	if (!present.every(({ text }) => /^[+-]?\d+(?:[.,]0+)?$/.test(text))) return openNumber(name);

	const numbers = present.map(({ text }) => Number.parseInt(text, 10)).sort((a, b) => a - b);
	const [all, repeated] = [rowsWith(() => true), rowsWith(({ rows }) => rows > 1)];
	// Numbers that were drawn independently from so short a span would repeat.
	if (repeated === 0 && numbers.at(-1)! - numbers[0]! < all ** 2 / 20) return undefined;

	const flagShare = rowsWith(({ text }) => [0, 1].includes(Number.parseInt(text, 10))) / all;
	const hasCodes =
		mayBeNumericCodes({ name, flagShare, magnitude: Math.max(-numbers[0]!, numbers.at(-1)!) }) &&
		mayHoldCodes(name, false) &&
		repeated > REPEATED_SHARE.numbers * all;
	return { ...openNumber(name), ...(hasCodes && { codes: true }) };
}

/** Returns a timestamp with these parts, or a date if there are none. */
export function withCycles(column: DatedColumn, parts: CycleName[]): DatedColumn {
	const { parts: _, ...dated } = column as DatedColumn & { parts?: unknown };
	return parts.length === 0 ? { ...dated, kind: "date" } : { ...dated, kind: "timestamp", parts };
}

/** The file's order of day and month is decided only when it is registered. */
function formOf(text: string): ReturnType<typeof dateFormOf> {
	return (
		DATE_ORDERS.map((order) => dateFormOf(text, order)).find((form) => form !== "annotated") ?? "annotated"
	);
}

function openCategory(name: string): FeatureColumn {
	const missingValues = [...MARKS_BESIDE_NA];
	return { name, kind: "category", values: [...WORD_BUCKETS], hashed: true, codes: true, missingValues };
}

/** Lists the classes, and keeps `NA` from matching a class `Na`. */
function labelWith(name: string, classes: readonly string[]): FeatureColumn {
	const missingValues = missingCodesBeside(classes);
	return {
		name,
		kind: "category",
		values: classes.toSorted(),
		...(missingValues.length > 0 && { missingValues }),
	};
}

function openNumber(name: string): Extract<FeatureColumn, { kind: "number" }> {
	return {
		name,
		kind: "number",
		bounds: [...WIDE.numbers],
		spacing: "logarithmic",
		missing: 0,
		unreadable: "missing",
	};
}

function openLabel(
	request: OutlineRequest,
	declared: Declaration | undefined,
	look: ColumnLook | undefined,
	cells: Cells = new Map(),
): FeatureColumn {
	const { label: name } = request;
	if (declared?.kind === "category") return labelWith(name, declared.values);
	if (declared !== undefined) return featureOf(name, declared)!;

	const classes = classesIn(cells);
	const rare = classes.filter(({ rows }) => rows < MIN_NAMED_ROWS).length;
	const wanted = labelKindFor(request);
	const isQuantity = look?.isMeasured === true || (rare > 0 && classes.length > 2);
	if (look?.kind === "number" && (wanted === undefined ? isQuantity : wanted === "number"))
		return { ...openNumber(name), ...(look.isDuration && { unit: DEFAULT_TIME_UNIT }) };
	if (rare === 0 && classes.length >= 2 && classes.length <= MAX_CLASSES)
		return labelWith(
			name,
			classes.map(({ text }) => text),
		);

	const why =
		classes.length < 2
			? "has fewer than two classes in this file"
			: classes.length > MAX_CLASSES
				? `has more than ${MAX_CLASSES} different values`
				: `has ${rare === 1 ? "a value" : `${rare} values`} in fewer than ${MIN_NAMED_ROWS} ${request.person === undefined ? "records" : "persons"}, which publishing would reveal`;
	throw new AlthingError(
		"train.bad_declaration",
		`Label "${name}" ${why}. List the classes to predict with ${formatOption("--categories", `${name}=A,B`)}, or give a number's range with --bounds.`,
		{ column: name },
	);
}

/** Returns each class in its most frequent spelling. */
function classesIn(cells: Cells): { text: string; rows: number }[] {
	const values = new Set(valuesAmong([...cells.keys()].map(normalText)));
	const byFrequency = [...cells]
		.filter(([text]) => values.has(normalText(text)))
		.sort(([, a], [, b]) => b - a);
	return [...Map.groupBy(byFrequency, ([text]) => categoryKey(normalText(text)))].map(([, spellings]) => ({
		text: normalText(spellings[0]![0]).replace(/(?<=^[+-]?\d+)[.,]0+$/, ""),
		rows: spellings.reduce((sum, [, count]) => sum + count, 0),
	}));
}

/** Says in words all that a column of an open schema publishes besides its name. */
export function openColumnText(column: FeatureColumn): string {
	const declared = "bounds" in column && !isOpen(column) ? `, ${column.bounds.join(" to ")}` : "";
	if (column.kind === "category") return isOpen(column) ? "category" : `one of ${column.values.join(", ")}`;
	if (column.kind === "yes-no") return `${column.yes?.[0] ?? "yes"} or ${column.no?.[0] ?? "no"}`;
	if (column.kind === "number")
		return `${column.codes ? "whole number that repeats" : "number"}${column.unit ? ` of ${column.unit}` : ""}${declared}`;
	return `${column.kind === "timestamp" && column.parts?.includes("hour") !== false ? "date and time" : "date"}${declared}`;
}

/** Makes the name of a job from a label, such as `length-of-stay`. */
export function jobNameFor(label: string): string {
	const words =
		caseless(label)
			.normalize("NFD")
			.replace(/\p{M}/gu, "")
			.match(/[a-z0-9]+/g) ?? [];
	const name = words.join("-").slice(0, 40).replace(/-$/, "");
	// Commands take a text of hexadecimal digits for an ID.
	return name === "" ? "training" : /^[0-9a-f]{4,}$|^[0-9a-f]{12}/.test(name) ? `predict-${name}` : name;
}
