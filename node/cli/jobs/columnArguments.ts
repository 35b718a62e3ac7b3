/** The forms of `--where` and `--by` whose meaning depends on a dataset's columns. */
import { readableColumns } from "../../../src/data/derivation/compile.ts";
import { effectiveSchema } from "../../../src/data/derivation/effectiveSchema.ts";
import { quotedName, quotedText } from "../../../src/data/expressions/syntax.ts";
import { categoryIndex } from "../../../src/data/features/categories.ts";
import { derivationKeys } from "../../../src/data/features/derivationKeys.ts";
import { type FeatureColumn, wordsOf } from "../../../src/data/features/featureColumns.ts";
import { caseless, normalText } from "../../../src/data/features/text.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import { checkValue } from "../../../src/yaml/issues.ts";
import { type CohortOptions, cohortKeysOf, derivedColumnOf } from "./derivationArguments.ts";
import type { ListedDimension } from "./queryArguments.ts";

const SHORT_CONDITION = /^([^=:]+)([=:])(.+)$/;
const ENDS_WITH_DATE = /\d{4}-\d\d-\d\d\s*$/;
const SQL_IN_VALUE = /[<>='"()*/]|\s(?:and|or|[+-])\s/i;

/**
 * Separates a query's own short conditions from the SQL that selects its cohort.
 * @param schema undefined if the dataset is not registered on this node
 * @throws AlthingError `usage.invalid`
 */
export function queryCohortOf({ where = [], derive }: CohortOptions, schema: DatasetSchema | undefined) {
	const known = schema ? readableColumns(schema) : [];
	const columns = [...known, ...(derive ?? []).map(derivedColumnOf)];
	// A query's own conditions compare no dates.
	const dates = known.filter(({ kind }) => kind === "date");
	const texts = where.map((text) => (ENDS_WITH_DATE.test(text) ? asExpression(text, dates) : text));
	const { short, sql } = Object.groupBy(texts, (text) => (shortConditionOf(text, columns) ? "short" : "sql"));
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

/** Rewrites `column=value` and `column:min..max` in SQL. Other conditions are SQL already. */
export function asExpression(text: string, columns: readonly FeatureColumn[]): string {
	const short = shortConditionOf(text, columns);
	const column = columns.find(({ name }) => caseless(name) === caseless(short?.name ?? ""));
	if (short === undefined || column === undefined) return text;
	const [name, value] = [quotedName(column.name), normalText(short.value)];
	const literal = (given: string) => (column.kind === "number" ? given : quotedText(given.trim()));
	if (short.sign === ":") {
		const ends = value.split("..");
		return ends.length === 2 ? `${name} between ${ends.map(literal).join(" and ")}` : text;
	}
	if (column.kind !== "yes-no") return `${name} = ${literal(value)}`;
	const { yes, no } = wordsOf(column);
	const isAmong = (words: readonly string[]) => words.map(caseless).includes(caseless(value));
	return isAmong(yes) || isAmong(no) ? `${name} = ${isAmong(yes)}` : text;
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
