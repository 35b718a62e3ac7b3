/** The forms of `--where` and `--by` whose meaning depends on a dataset's columns. */
import { AlthingError } from "#crypto/error.ts";
import { readableColumns } from "#src/data/derivation/compile.ts";
import { effectiveSchema } from "#src/data/derivation/effectiveSchema.ts";
import { derivationKeys } from "#src/data/features/derivationKeys.ts";
import { isDated } from "#src/data/features/featureColumns.ts";
import { caseless } from "#src/data/features/text.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { checkValue } from "#src/yaml/issues.ts";
import { type CohortOptions, cohortKeysOf, derivedColumnOf } from "../../training/derivationArguments.ts";
import { asExpression, shortConditionOf } from "../../training/shortConditions.ts";
import type { ListedDimension } from "./queryArguments.ts";

const ENDS_WITH_DATE = /\d{4}-\d\d-\d\d\s*$/;

/**
 * Separates a query's own short conditions from the SQL that selects its cohort.
 * @param schema undefined if the dataset is not registered on this node
 * @throws AlthingError `usage.invalid`
 */
export function queryCohortOf({ where = [], derive }: CohortOptions, schema: DatasetSchema | undefined) {
	const known = schema ? readableColumns(schema) : [];
	const columns = [...known, ...(derive ?? []).map(derivedColumnOf)];
	// A query's own conditions compare no dates.
	const dates = known.filter(isDated);
	const texts = where.map((text) => (ENDS_WITH_DATE.test(text) ? asExpression(text, dates) : text));
	const { short, sql } = Object.groupBy(texts, (text) => (shortConditionOf(text, columns) ? "short" : "sql"));
	return { conditions: short, keys: cohortKeysOf({ where: sql, derive }) };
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
	if (column?.kind !== "category") return text;
	if (column.values.length > 0) return { column: column.name, categories: column.values };
	throw new AlthingError(
		"query.invalid",
		`Column "${column.name}" contains codes, but the schema lists none of them, so a query cannot group by it. List its values in the schema.`,
	);
}
