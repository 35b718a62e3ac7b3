/** The short forms of `--where`, whose meaning depends on a dataset's columns. */
import { quotedName, quotedText } from "../../src/data/expressions/syntax.ts";
import { categoryIndex } from "../../src/data/features/categories.ts";
import { type FeatureColumn, wordsOf } from "../../src/data/features/featureColumns.ts";
import { caseless, normalText } from "../../src/data/features/text.ts";

const SHORT_CONDITION = /^([^=:]+)([=:])(.+)$/;
const SQL_IN_VALUE = /[<>='"()*/]|\s(?:and|or|[+-])\s/i;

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
