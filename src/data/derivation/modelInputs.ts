/** What a trained model needs from a record in the registered schema, to predict or to test its cohort. */
import { evaluate } from "../expressions/evaluate.ts";
import type { Expression } from "../expressions/expression.ts";
import { categoryIndex } from "../features/categories.ts";
import type { ReadColumn } from "../features/cellCodes.ts";
import { columnsOf } from "../features/featureColumns.ts";
import type { DatasetSchema, Derivation, RegisteredSchema } from "../schema.ts";
import { type CompiledDerivation, compileDerivation, readableColumns, withSources } from "./compile.ts";
import { saturated } from "./deriveChunk.ts";

/** Registered columns in their schema's order, and the columns that are computed from them, in theirs. */
export interface Computation {
	readonly inputs: readonly ReadColumn[];
	readonly derived: readonly (readonly [name: string, expression: Expression])[];
}

export interface CohortTest extends Computation {
	readonly condition: Expression;
}

type ModelSchema = Pick<DatasetSchema, "features" | "derivation">;
type Codes = ReadonlyMap<string, Float64Array>;

/** Returns how a model's features follow from a record. Without a derivation, its inputs are its features. */
export function featureComputation({ features, derivation }: ModelSchema): Computation {
	const columns = columnsOf(features);
	if (derivation === undefined) return { inputs: columns, derived: [] };
	const names = columns.map(({ name }) => name);
	const { inputs, derived } = computationOf(derivation, compileDerivation(derivation), names);
	// Constant features read nothing, but a file needs one column to have rows.
	return { inputs: inputs.length > 0 ? inputs : inputColumns(derivation.from).slice(0, 1), derived };
}

/** Returns the test of `data.where`, or undefined if the job has none. */
export function cohortTest({ derivation }: ModelSchema): CohortTest | undefined {
	if (derivation?.where === undefined) return undefined;
	const compiled = compileDerivation(derivation);
	const condition = compiled.where!;
	return { ...computationOf(derivation, compiled, condition.columns), condition };
}

/** Whether a reader that knows only a model's features would misread a record. */
export function isComputed({ inputs, derived }: Computation): boolean {
	return derived.length > 0 || inputs.some(({ otherCode }) => otherCode !== undefined);
}

/**
 * Returns the codes of a model's features, derived ones included, as training sees them.
 * @param given row-major [rows, inputs] codes of the inputs of {@link featureComputation}
 * @returns row-major [rows, features]
 */
export function featureCodesOf(schema: ModelSchema, given: ArrayLike<number>, rows: number): Float64Array {
	const computation = featureComputation(schema);
	const { inputs, derived } = computation;
	const columnAt = (at: number) => new Float64Array(rows).map((_, row) => given[row * inputs.length + at]!);
	const values = evaluated(computation, new Map(inputs.map(({ name }, at) => [name, columnAt(at)])), rows);
	for (const [name] of derived) values.set(name, values.get(name)!.map(saturated));
	const columns = columnsOf(schema.features).map(({ name }) => values.get(name)!);
	const { length } = columns;
	return new Float64Array(rows * length).map((_, at) => columns[at % length]![Math.floor(at / length)]!);
}

/**
 * Counts the rows for which the cohort's condition is false or null.
 * @param codes `rows` codes for each input
 */
export function countOutside(test: CohortTest, codes: Codes, rows: number): number {
	return evaluate(test.condition, evaluated(test, codes, rows), rows).filter((code) => code !== 1).length;
}

function evaluated({ derived }: Computation, codes: Codes, rows: number): Map<string, Float64Array> {
	const values = new Map(codes);
	for (const [name, expression] of derived) values.set(name, evaluate(expression, values, rows));
	return values;
}

function computationOf(
	{ from }: Derivation,
	compiled: CompiledDerivation,
	results: readonly string[],
): Computation {
	const needed = withSources(compiled, results);
	return {
		inputs: inputColumns(from).filter(({ name }) => needed.has(name)),
		derived: [...compiled.derived].filter(([name]) => needed.has(name)),
	};
}

/** The registered label can be an input too, and keeps the rules by which training read it. */
export function inputColumns(schema: RegisteredSchema): readonly ReadColumn[] {
	const { label } = schema;
	const columns = readableColumns(schema);
	if (label.kind !== "class" || label.otherwise === undefined) return columns;
	const otherCode = categoryIndex(label.classes)(label.otherwise);
	return [...columns.slice(0, -1), { ...columns.at(-1)!, otherCode }];
}
