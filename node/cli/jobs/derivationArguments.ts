/** Converts the options `--where` and `--derive` into the keys that select a cohort and derive columns. */
import { AlthingError } from "../../../crypto/error.ts";
import { readableColumns } from "../../../src/data/derivation/compile.ts";
import { categoryIndex } from "../../../src/data/features/categories.ts";
import type { FeatureColumn } from "../../../src/data/features/featureColumns.ts";
import { caseless } from "../../../src/data/features/text.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import type { JsonObject } from "../../api/common.ts";

export interface CohortOptions {
	readonly where?: readonly string[] | undefined;
	readonly derive?: readonly string[] | undefined;
}

export const WHERE_OPTION = [
	"--where <condition>",
	"filter by an SQL condition, column=value or column:min..max; repeat to require several conditions",
] as const;

export const DERIVE_OPTION = [
	"--derive <column>",
	"compute a column: NAME=EXPRESSION, or NAME:MIN..MAX=EXPRESSION for a number or date; repeat for each",
] as const;

const DERIVE = /^([^=:]+)(?::([^=]+?)\.\.([^=]+))?=(.+)$/s;
const SHORT_CONDITION = /^([^=:]+)([=:])(.+)$/;
const SQL_IN_VALUE = /[<>='"()*/]|\s(?:and|or|[+-])\s/i;

/**
 * Parses `NAME=EXPRESSION`, or `NAME:MIN..MAX=EXPRESSION` for a number or a date.
 * @throws AlthingError `usage.invalid`
 */
export function derivedColumnOf(text: string): JsonObject & { readonly name: string } {
	const [, name, least, largest, expression] = DERIVE.exec(text) ?? [];
	if (name === undefined || expression === undefined)
		throw new AlthingError(
			"usage.invalid",
			`--derive must be NAME=EXPRESSION, or NAME:MIN..MAX=EXPRESSION for a number or a date, not "${text}".`,
			{ option: "--derive" },
		);
	const bounds =
		least === undefined || largest === undefined ? {} : { bounds: [least, largest].map(boundOf) };
	return { name: name.trim(), expression: expression.trim(), ...bounds };
}

/** Anything but a number stays text, which the node accepts only as a date. */
function boundOf(text: string): number | string {
	return text.trim() !== "" && Number.isFinite(Number(text)) ? Number(text) : text.trim();
}

/** @throws AlthingError `usage.invalid` */
export function cohortKeysOf({ where = [], derive }: CohortOptions): {
	where?: string;
	derive?: JsonObject[];
} {
	// The line break ends a comment.
	const all = where.length > 1 ? where.map((text) => `(${text}\n)`).join(" and ") : where[0];
	return {
		...(all === undefined ? {} : { where: all }),
		...(derive && { derive: derive.map(derivedColumnOf) }),
	};
}

/**
 * Separates a query's own short conditions from the SQL that selects its cohort.
 * @param schema undefined if the dataset is not registered on this node
 * @throws AlthingError `usage.invalid`
 */
export function queryCohortOf({ where = [], derive }: CohortOptions, schema: DatasetSchema | undefined) {
	const columns = [...(schema ? readableColumns(schema) : []), ...(derive ?? []).map(derivedColumnOf)];
	const { short, sql } = Object.groupBy(where, (text) => (shortConditionOf(text, columns) ? "short" : "sql"));
	return { conditions: short, keys: cohortKeysOf({ where: sql, derive }) };
}

/**
 * Splits a `--where` of the form `column=value` or `column:min..max`. Returns undefined for an SQL expression.
 * @param columns the dataset's columns, as far as they are known
 */
export function shortConditionOf(
	text: string,
	columns: readonly (FeatureColumn | { name: string })[],
): { readonly name: string; readonly sign: string; readonly value: string } | undefined {
	const [, name = "", sign, value = ""] = SHORT_CONDITION.exec(text) ?? [];
	if (sign === undefined) return undefined;
	const column = columns.find((one) => caseless(one.name) === caseless(name));
	if (column === undefined && /[<>!'"()*/+%]|\S\s+\S/.test(name) && !(sign === ":" && value.includes("..")))
		return undefined;
	// A category may look like SQL, as in income=>50K.
	const isListed = column !== undefined && "values" in column && categoryIndex(column.values)(value) >= 0;
	return isListed || !SQL_IN_VALUE.test(value) ? { name, sign, value } : undefined;
}
