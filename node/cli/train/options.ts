/** The options of `althing train`, and the columns that its flags declare. */

import { AlthingError } from "../../../crypto/error.ts";
import { isPositionalName } from "../../../src/data/columnOrder.ts";
import type { StatedFormats } from "../../../src/data/features/columnFormat.ts";
import type { EmbeddedColumn } from "../../../src/data/features/embeddedColumns.ts";
import { featuresSchema } from "../../../src/data/features/featureColumns.ts";
import { normalText } from "../../../src/data/features/text.ts";
import type { ModelFormat } from "../../api/jobs/models.ts";
import { rowsOf } from "../../data/files/separator.ts";
import { NAME_THE_HEADER } from "../../data/files/textLayout.ts";
import type { Declaration } from "../../data/measuring/measuringPlan.ts";
import type { Grounds } from "../data/statement/flags.ts";
import type { CohortOptions } from "../jobs/derivationArguments.ts";
import type { ModelFlags } from "./models.ts";

export interface ExportOptions {
	readonly format: ModelFormat;
	readonly output: string;
	readonly force: boolean;
}

interface CommonOptions extends CohortOptions, ModelFlags, ExportOptions {
	/** Column that the model predicts, from the records or derived. */
	readonly label?: string | undefined;
	readonly features?: readonly string[] | undefined;
	/** If absent, a file's noisy median or a job's default is used. */
	readonly rowsPerPerson?: number | undefined;
	/** The total epsilon of the command. */
	readonly epsilon: number;
	readonly delta: number;
}

/** The options for a registered dataset. */
export interface DatasetOptions extends CommonOptions {
	/** The dataset's name. */
	readonly data: string;
	/** Train with the other members. */
	readonly federation?: true | undefined;
	readonly sitesPerPerson?: number | undefined;
}

/** The options for a file. */
export interface TrainOptions extends CommonOptions, StatedFormats, Grounds {
	/** False for `--no-prompt`. */
	readonly prompt?: boolean | undefined;
	readonly label: string;
	/** The column that identifies persons. It makes the person the unit of privacy. */
	readonly person?: string | undefined;
	/** Stream the file regardless of its size. */
	readonly stream?: boolean | undefined;
	/** A catalog name or a YAML file. */
	readonly description?: string | undefined;
	/** A YAML file that maps the file's names, units and codes to `description`. */
	readonly mapping?: string | undefined;
	/** `age=0,110` each. */
	readonly bounds?: readonly string[] | undefined;
	/** Declarations of the form `ward=east,west`. */
	readonly categories?: readonly string[] | undefined;
	readonly ignore?: readonly string[] | undefined;
	/** The columns of `--text` and `--image`, with their encoders. */
	readonly embedded?: readonly EmbeddedColumn[] | undefined;
	readonly sheet?: string | undefined;
	/** The line that holds the column names, counted from 1. */
	readonly headerLine?: number | undefined;
}

const NUMBER = /^[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/i;
const MAX_VALUE_LENGTH = 200;

/**
 * The declarations of `--bounds`, `--categories`, `--text`, `--image` and `--ignore`, by column.
 * @throws AlthingError `train.no_column`, `train.bad_declaration`
 */
export function declarationsOf(
	{
		bounds = [],
		categories = [],
		ignore = [],
		embedded = [],
		label,
		person,
	}: Pick<TrainOptions, "bounds" | "categories" | "ignore" | "embedded" | "label" | "person">,
	header: readonly string[],
): Map<string, Declaration> {
	const declared = new Map<string, Declaration>();
	const declare = (column: string, declaration: Declaration): void => {
		if (!header.includes(column)) throw noColumn(column, header);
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
	for (const column of ignore) declare(normalText(column), { kind: "ignored" });
	return declared;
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
