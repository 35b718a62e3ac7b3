/** Generates a schema template with placeholders for the user to fill in. */

import { Document, isMap, isPair, isScalar, isSeq, visit } from "yaml";
import { DEFAULT_TIME_UNIT, timeUnitIn } from "#src/data/features/durations.ts";
import type { EmbeddedColumn } from "#src/data/features/embeddedColumns.ts";
import { MIDDLE } from "#src/data/features/middles.ts";
import { MAX_DRAFTED_IGNORED_COLUMNS } from "#src/data/features/sourceColumns.ts";
import type { ColumnLook } from "./columnLook.ts";
import { missingCodesBeside } from "./distinctValues.ts";
import type { PersonChoice } from "./personChoice.ts";
import { MAX_CATEGORIES } from "./richLooks.ts";

/** The placeholder that the user must replace. A schema that contains it is invalid. */
export const FILL = "FILL";

/** A column's inferred properties, and any that the user has supplied. */
export interface ColumnChoice {
	readonly name: string;
	readonly kind: ColumnLook["kind"];
	readonly hasGaps: boolean;
	readonly unit?: string | undefined;
	readonly bounds?: readonly [number, number] | readonly [string, string] | undefined;
	readonly values?: readonly string[] | undefined;
	readonly words?: ColumnLook["words"];
	readonly cycles?: ColumnLook["cycles"];
	readonly codes?: ColumnLook["codes"];
	/** Null rejects records without a value. */
	readonly missing?: number | string | null | undefined;
	/** Cells that are not of the column's kind count as missing. */
	readonly isLenient?: boolean;
}

export interface SchemaChoice {
	/** The name of the schema. */
	readonly name: string;
	readonly label:
		| {
				readonly kind: "number";
				readonly column: string;
				readonly bounds?: readonly [number, number] | undefined;
		  }
		| { readonly kind: "class"; readonly column: string; readonly classes?: readonly string[] | undefined }
		| { readonly kind: "none"; readonly column?: undefined };
	readonly person?: PersonChoice | undefined;
	/** Unless it is a category with values, such a column is neither a feature nor ignored. */
	readonly clusters?: readonly string[] | undefined;
	readonly columns: readonly ColumnChoice[];
	readonly embedded?: readonly EmbeddedColumn[];
	/** Set for a file without a header. */
	readonly columnOrder?: readonly string[] | undefined;
	/** The columns whose values the operator declared public and had copied from a file. */
	readonly copied?: readonly string[];
	/** Whether `ignore` is left out if it would be too long for a job. */
	readonly omitsLongIgnore?: boolean;
	/** By the column's name. */
	readonly descriptions?: ReadonlyMap<string, string | undefined>;
}

const ABOUT = ` Dataset schema. All participating organizations need these columns, in any order, and this same schema.
 The schema is visible to every member and is included in every model. Replace each ${FILL} using public knowledge,
 such as the form on which the data was entered. Never use the records: the largest value in a dataset, or a rare
 category, can identify a person.
   bounds   minimum and maximum; values outside them are clamped. They may be 100 times too wide for the default
            model, but trees need close ones. A number that is a code should be { kind: category, values: [...] }
   values   the categories that get their own model input; all others share one
   missing  the value used for an empty cell, or ${MIDDLE} for the midpoint of the bounds; omit it to reject such records.
            Models read it. Studies and queries skip the cell instead`;
const ABOUT_CODES = `   codes    the default model learns a weight for each frequent value, without a list. Trees and studies use only listed values`;

/** Returns the schema template as commented YAML. */
export function proposalText({
	name,
	label,
	person,
	clusters = [],
	columns,
	embedded = [],
	columnOrder,
	copied = [],
	omitsLongIgnore = false,
	descriptions,
}: SchemaChoice): string {
	const about = (column: string) => ({ description: descriptions?.get(column) });
	const others = columns
		.filter(({ name: column }) => column !== label.column && column !== person)
		.filter(({ name: column, values }) => values !== undefined || !clusters.includes(column));
	const features = others.filter(({ kind }) => kind !== "names");
	const ignored = others.filter(({ kind }) => kind === "names");
	const isTooLong = omitsLongIgnore && ignored.length > MAX_DRAFTED_IGNORED_COLUMNS;
	const schema = {
		name,
		...(label.kind === "number" && {
			label: {
				kind: "number",
				column: label.column,
				...about(label.column),
				bounds: label.bounds ?? [FILL, FILL],
			},
		}),
		...(label.kind === "class" && {
			label: { kind: "class", column: label.column, ...about(label.column), classes: label.classes ?? FILL },
		}),
		...(person === undefined ? {} : { person }),
		...(clusters.length > 0 && { clusters: [...new Set(clusters)] }),
		features: {
			scale: "symmetric",
			columns: Object.fromEntries([
				...features.map((column) => [
					column.name,
					{ ...described(column, label.kind !== "none"), ...about(column.name) },
				]),
				...embedded.map(({ name, ...entry }) => [name, { ...entry, ...about(name) }]),
			]),
		},
		...(ignored.length === 0 || isTooLong ? {} : { ignore: ignored.map((column) => column.name) }),
		...(columnOrder === undefined ? {} : { columnOrder }),
	};
	// With YAML aliases, editing one column's bounds would change those of the others.
	const document = new Document(schema, { aliasDuplicateObjects: false });
	const hasCodes = Object.values(schema.features.columns).some((column) => "codes" in (column as object));
	const notes = [
		ABOUT,
		...(hasCodes ? [ABOUT_CODES] : []),
		...(isTooLong
			? [
					` The file's ${ignored.length} other columns are ignored. Because there are so many, the schema does not list them.`,
				]
			: []),
		...(copied.length > 0 ? [` ${copiedNote(copied)}`] : []),
	];
	document.commentBefore = notes.join("\n");
	comment(document, ["label", "column"], " the column to predict");
	if (label.kind === "class") comment(document, ["label", "classes"], " as spelled in the files: [no, yes]");
	if (person) comment(document, ["person"], " epsilon covers all rows with the same value");
	comment(document, ["clusters"], " each group lies within one organization");
	comment(document, ["ignore"], " never used as model inputs; for free text, pass --text COLUMN");
	comment(document, ["columnOrder"], " the file has no header: to rename a column, change it here and above");
	visit(document, {
		// One line for each column.
		Pair: (_, { key, value }, path) => {
			const isColumn = path.some(
				(node) => isPair(node) && isScalar(node.key) && node.key.value === "columns",
			);
			const isShort =
				isScalar(key) &&
				["bounds", "classes", "clusters", "ignore", "columnOrder"].includes(String(key.value));
			if ((isColumn && isMap(value)) || (isShort && isSeq(value))) value.flow = true;
		},
	});
	return document.toString({ lineWidth: 0, flowCollectionPadding: true });
}

/** Returns the label that a column's choice makes. */
export function labelChoice(choice: ColumnChoice | undefined): SchemaChoice["label"] {
	if (choice === undefined) return { kind: "none" };
	const { name: column, kind, bounds, values } = choice;
	if (kind === "number") return { kind, column, bounds: bounds as [number, number] | undefined };
	return { kind: "class", column, classes: values };
}

export function copiedNote(columns: readonly string[]): string {
	return `The values of ${columns.map((name) => JSON.stringify(name)).join(", ")} were copied from the records, without differential privacy. Review them before you share the schema.`;
}

const OPEN_PLACE = /^(?:features\.columns\.(?<column>.+)|label)\.(?<key>bounds|values|classes|missing)$/s;
const OPEN_HINTS: Readonly<Record<string, string>> = {
	bounds: "loose bounds are sufficient; see --bounds and --default-bounds",
	values: "see --categories and --copy-categories",
	classes: "see --categories and --copy-categories",
	missing: `a value, or ${MIDDLE}`,
};

/** Returns one indented line for each kind of placeholder, with its columns and the flags of `data describe` that fill it. */
export function openText(open: readonly string[]): string {
	const byKey = Map.groupBy(open, (path) => OPEN_PLACE.exec(path)?.groups?.key ?? path);
	return [...byKey]
		.map(([key, paths]) => {
			if (!Object.hasOwn(OPEN_HINTS, key)) return `  ${key}`;
			const columns = paths.map((path) => OPEN_PLACE.exec(path)?.groups?.column ?? "the label");
			return `  ${key} of ${columns.join(", ")} (${OPEN_HINTS[key]})`;
		})
		.join("\n");
}

/** Returns the paths that still hold a placeholder, such as `features.columns.age.bounds`. */
export function openIn(value: unknown, path: readonly string[] = []): string[] {
	if (value === FILL) return [path.join(".")];
	if (typeof value !== "object" || value === null) return [];
	const found = Object.entries(value).flatMap(([key, one]) =>
		openIn(one, Array.isArray(value) ? path : [...path, key]),
	);
	return [...new Set(found)];
}

/** @param isForModels whether the schema has a label. Studies and queries need a list of values even beside codes */
function described(
	{
		kind,
		hasGaps,
		unit,
		bounds,
		values,
		words,
		cycles,
		codes,
		isLenient = false,
		missing = hasGaps ? FILL : null,
	}: ColumnChoice,
	isForModels: boolean,
): object {
	const gaps = missing === null ? {} : { missing, ...(isLenient ? { unreadable: "missing" } : {}) };
	switch (kind) {
		case "number":
			return {
				kind,
				...(unit === undefined ? {} : { unit }),
				bounds: bounds ?? [FILL, FILL],
				...(codes && { codes: "nearest" }),
				...gaps,
			};
		case "date":
			return {
				...(cycles ? { kind: "timestamp", parts: cycles } : { kind }),
				bounds: bounds ?? [FILL, FILL],
				...gaps,
			};
		case "yes-no":
			return { kind, ...(words === undefined ? {} : { yes: [words.yes], no: [words.no] }), ...gaps };
		default: {
			const missingValues = missingCodesBeside(values ?? []);
			// A short list is easily written, and a complete one leaves nothing to codes.
			const hasCodes = codes !== undefined && codes.values > (values?.length ?? MAX_CATEGORIES);
			return {
				kind: "category",
				values: values ?? (hasCodes && isForModels ? [] : FILL),
				...(hasCodes && { codes: true }),
				...(missingValues.length > 0 && { missingValues }),
			};
		}
	}
}

function comment(document: Document, path: readonly string[], text: string): void {
	const node = document.getIn(path, true);
	if (isScalar(node) || isSeq(node)) node.comment = text;
}

const UNITS = [
	"kg",
	"g",
	"mg",
	"µg",
	"cm",
	"mm",
	"m",
	"km",
	"ml",
	"l",
	"mmol/l",
	"mg/dl",
	"g/dl",
	"mmhg",
	"bpm",
	"°c",
	"%",
	"years",
	"months",
	"weeks",
	"days",
	"hours",
	"minutes",
	"eur",
	"usd",
];

/** Returns the unit in a column name such as weight_kg or Height (cm). */
export function unitIn(name: string): string | undefined {
	const last = /(?:[_ ]|[([])([^\s_()[\]]+)[)\]]?$/.exec(name.trim())?.[1];
	return last !== undefined && UNITS.includes(last.toLowerCase()) ? last : undefined;
}

/** Returns the unit to draft for a column. Durations need one of time. */
export function draftedUnit({
	name,
	isDuration,
}: Pick<ColumnLook, "name" | "isDuration">): string | undefined {
	const unit = unitIn(name);
	return isDuration && timeUnitIn(unit) === undefined ? DEFAULT_TIME_UNIT : unit;
}

const LABELS = /^(?:label|target|class|outcome|result|diagnosis|y)$/i;

/** Guesses the label column from its name, or else picks the last column. */
export function likelyLabel(columns: readonly ColumnLook[]): ColumnLook | undefined {
	const others = columns.filter(({ kind }) => kind !== "names");
	return others.find(({ name }) => LABELS.test(name)) ?? others.at(-1);
}
