/** Applies a job's cohort and derived columns to rows in memory. */
import { compileDerivation, readableColumns } from "../../src/data/derivation/compile.ts";
import { registeredSchemaOf } from "../../src/data/derivation/effectiveSchema.ts";
import { evaluate } from "../../src/data/expressions/evaluate.ts";
import { categoryIndex } from "../../src/data/features/categories.ts";
import { codeOf } from "../../src/data/features/cellCodes.ts";
import { normalText } from "../../src/data/features/text.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import type { Table } from "./table.ts";

/** The codes of each column (src/data/features/featureEncoder.ts), by its name. */
export type Codes = Map<string, Float64Array>;

/** Returns the codes of a table's registered columns. */
export function codesOf(table: Table, schema: DatasetSchema): Codes {
	const registered = registeredSchemaOf(schema);
	const { label } = registered;
	return new Map(
		readableColumns(registered).map((column) => {
			const isLabel = label.kind === "class" && normalText(label.column) === column.name;
			const other = isLabel &&
				label.otherwise && { otherCode: categoryIndex(label.classes)(label.otherwise) };
			return [column.name, Float64Array.from(table.get(column.name)!, codeOf({ ...column, ...other }))];
		}),
	);
}

/** Returns the codes with those of the derived columns, and for each row whether it is in the cohort. */
export function derivedCodes(
	registered: Codes,
	{ derivation }: DatasetSchema,
	rows: number,
): { readonly codes: Codes; readonly inCohort: boolean[] } {
	const codes = new Map(registered);
	const compiled = derivation && compileDerivation(derivation);
	for (const [name, expression] of compiled?.derived ?? [])
		codes.set(name, evaluate(expression, codes, rows));
	const condition = compiled?.where ? evaluate(compiled.where, codes, rows) : new Float64Array(rows).fill(1);
	return { codes, inCohort: Array.from(condition, (code) => code === 1) };
}
