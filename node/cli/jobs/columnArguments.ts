/** The forms of `--where` and `--by` whose meaning depends on a dataset's columns. */
import { readableColumns } from "../../../src/data/derivation/compile.ts";
import { effectiveSchema } from "../../../src/data/derivation/effectiveSchema.ts";
import { categoryIndex } from "../../../src/data/features/categories.ts";
import { derivationKeys } from "../../../src/data/features/derivationKeys.ts";
import type { FeatureColumn } from "../../../src/data/features/featureColumns.ts";
import { caseless } from "../../../src/data/features/text.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import { checkValue } from "../../../src/yaml/issues.ts";
import { type CohortOptions, cohortKeysOf, derivedColumnOf } from "./derivationArguments.ts";
import type { ListedDimension } from "./queryArguments.ts";

const SHORT_CONDITION = /^([^=:]+)([=:])(.+)$/;
const SQL_IN_VALUE = /[<>='"()*/]|\s(?:and|or|[+-])\s/i;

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

/**
 * Completes a `--by` that only names a column with that column's public categories. Returns any other text as it is.
 * @param cohort the query's `where` and `derive`
 * @throws AlthingError `query.invalid`, `data.bad_derivation`, `expression.*`
 */
export function withCategories(
	text: string,
	schema: DatasetSchema | undefined,
	cohort: object,
): string | ListedDimension {
	if (schema === undefined || /[=:]/.test(text)) return text;
	const keys = checkValue(cohort, derivationKeys, { code: "query.invalid", root: "query" });
	const columns = readableColumns(effectiveSchema(schema, keys, "statistics"));
	const column = columns.find(({ name }) => caseless(name) === caseless(text));
	if (column?.kind === "yes-no") return { column: column.name, categories: ["no", "yes"] };
	return column?.kind === "category" ? { column: column.name, categories: column.values } : text;
}
