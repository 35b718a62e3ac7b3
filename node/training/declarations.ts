/** Parses the flags that declare public knowledge about columns, for `train` and `data describe`. */
import { AlthingError } from "../../crypto/error.ts";
import { isPositionalName } from "../../src/data/columnOrder.ts";
import { ANY_NUMBER } from "../../src/data/features/cellCodes.ts";
import type { EmbeddedColumn } from "../../src/data/features/embeddedColumns.ts";
import { columnsOf, type FeatureColumn, featuresSchema } from "../../src/data/features/featureColumns.ts";
import { normalText } from "../../src/data/features/text.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import type { PersonChoice } from "../data/describing/personChoice.ts";
import { rowsOf } from "../data/files/separator.ts";
import { NAME_THE_HEADER } from "../data/files/textLayout.ts";
import type { Declaration } from "../data/measuring/measuringPlan.ts";

interface Declaring {
	readonly label: string | undefined;
	readonly person?: PersonChoice | undefined;
	readonly bounds?: readonly string[] | undefined;
	readonly categories?: readonly string[] | undefined;
	readonly ignore?: readonly string[] | undefined;
	readonly embedded?: readonly EmbeddedColumn[] | undefined;
}

const NUMBER = /^[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/i;
const MAX_VALUE_LENGTH = 200;

/**
 * The declarations of `--bounds`, `--categories`, `--text`, `--image` and `--ignore`, by column.
 * @throws AlthingError `train.no_column`, `train.bad_declaration`
 */
export function declarationsOf(
	{ bounds = [], categories = [], ignore = [], embedded = [], label, person }: Declaring,
	header: readonly string[],
): Map<string, Declaration> {
	const declared = new Map<string, Declaration>();
	const names = new Set(header);
	const declare = (column: string, declaration: Declaration): void => {
		if (!names.has(column)) throw noColumn(column, header);
		if (declared.has(column)) throw badDeclaration(column, "it is declared twice");
		if (column === label && declaration.kind === "ignored") throw badDeclaration(column, "it is the label");
		if (column === person && declaration.kind !== "ignored")
			throw badDeclaration(column, "it identifies persons, so it cannot be a feature");
		declared.set(column, declaration);
	};
	const flags = [
		[bounds, parseBounds],
		[categories, parseCategories],
	] as const;
	for (const [texts, parse] of flags) {
		for (const text of texts.map(normalText)) {
			// A column's name may itself contain "=".
			const [column = text.split("=")[0]!] = header
				.filter((name) => text.startsWith(`${name}=`))
				.sort((a, b) => b.length - a.length);
			if (!header.includes(column)) throw noColumn(column, header);
			declare(column, parse(column, text.slice(column.length + 1), column === label));
		}
	}
	for (const { name, ...declaration } of embedded) {
		if (name === label) throw badDeclaration(name, "it is the label");
		declare(name, declaration);
	}
	// A column's name may itself contain a comma.
	const split = (text: string) => (names.has(text) ? text : rowsOf(text, ",", true).flat().map(normalText));
	for (const column of ignore.map(normalText).flatMap(split)) declare(column, { kind: "ignored" });
	return declared;
}

/**
 * Returns the columns of `--bounds` and `--categories` as a schema, which chooses between the labels and the codes of an
 * SPSS, Stata or SAS file. Names in those files have no `=`. {@link declarationsOf} reports a faulty flag.
 */
export function sketchDeclaredSchema({
	bounds = [],
	categories = [],
}: Omit<Declaring, "label">): DatasetSchema {
	const columns = [
		...categories.map((text): FeatureColumn => ({ kind: "category", ...splitDeclaration(text) })),
		...bounds.map((text): FeatureColumn => ({ ...ANY_NUMBER, name: splitDeclaration(text).name })),
	];
	return { name: "declared", label: { kind: "none" }, features: { scale: "none", columns } };
}

/** Splits `ward="east",west` at its first `=`, and removes the quotes. */
export function splitDeclaration(text: string): { name: string; values: string[] } {
	const [name = "", ...rest] = normalText(text).split("=");
	return { name, values: rowsOf(rest.join("="), ",", true).flat().map(normalText) };
}

/** Returns the columns that may become the person, because no flag makes them the label or declares their values. */
export function listPersonCandidates(header: readonly string[], flags: Declaring): string[] {
	const declared = [...columnsOf(sketchDeclaredSchema(flags).features), ...(flags.embedded ?? [])];
	return header.filter((name) => name !== flags.label && !declared.some((one) => one.name === name));
}

/** Reads `0,110` or `1920-01-01,2030-12-31`. @throws AlthingError `train.bad_declaration` */
export function parseBounds(column: string, text: string, isLabel: boolean): Declaration {
	const parts = text.split(",").map((part) => part.trim());
	const numbers = parts.map((part) =>
		NUMBER.test(part) && Number.isFinite(Math.fround(Number(part))) ? Number(part) : part,
	);
	const declaration =
		typeof numbers[0] === "number" || isLabel
			? { kind: "number", bounds: numbers }
			: { kind: "date", bounds: parts };
	if (featuresSchema.safeParse({ scale: "symmetric", columns: [{ name: column, ...declaration }] }).success)
		return declaration as Declaration;
	const dates = isLabel ? "" : ", or two dates such as 1920-01-01,2030-12-31";
	throw badDeclaration(column, `bounds are two increasing numbers such as 0,110${dates}`);
}

/** Reads `east,west`; a value with a comma is quoted as in CSV. @throws AlthingError `train.bad_declaration` */
export function parseCategories(column: string, text: string, isLabel: boolean): Declaration {
	const values = rowsOf(text, ",", true).flat().map(normalText);
	if (values.length < (isLabel ? 2 : 1))
		throw badDeclaration(
			column,
			`list ${isLabel ? "at least two classes" : "its categories"}, separated by commas`,
		);
	if (values.some((value) => value === "" || value.length > MAX_VALUE_LENGTH))
		throw badDeclaration(column, `a value has 1 to ${MAX_VALUE_LENGTH} characters`);
	if (new Set(values).size < values.length) throw badDeclaration(column, "a value is listed twice");
	return { kind: "category", values };
}

export function noColumn(column: string, header: readonly string[]): AlthingError {
	return new AlthingError(
		"train.no_column",
		`The file has no column "${column}". Its columns: ${header.join(", ")}.${header.every(isPositionalName) ? ` ${NAME_THE_HEADER}` : ""}`,
		{
			column,
		},
	);
}

export function badDeclaration(column: string, why: string): AlthingError {
	return new AlthingError(
		"train.bad_declaration",
		`The declaration of column "${column}" is not valid: ${why}.`,
		{ column },
	);
}
