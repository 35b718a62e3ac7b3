/** Finds the columns that a validation reads, and computes the derived ones and the cohort from them. */
import {
	type CompiledDerivation,
	compileDerivation,
	readableColumns,
	withSources,
} from "../../data/derivation/compile.ts";
import { saturated } from "../../data/derivation/deriveChunk.ts";
import { derivedFeature } from "../../data/derivation/derivedFeature.ts";
import { inputColumns } from "../../data/derivation/modelInputs.ts";
import { evaluate } from "../../data/expressions/evaluate.ts";
import type { Expression } from "../../data/expressions/expression.ts";
import type { ReadColumn } from "../../data/features/cellCodes.ts";
import { columnsOf, type FeatureColumn } from "../../data/features/featureColumns.ts";
import type { Derivation } from "../../data/schema.ts";
import type { Scorer } from "./scorer.ts";

export class NeededColumns {
	readonly derivation: Derivation;
	/** The registered and derived columns that exist. */
	readonly all: readonly FeatureColumn[];
	/** The model's own `where`. */
	readonly cohort: Expression | undefined;
	/** The caller's `where`. */
	readonly condition: Expression | undefined;
	readonly #compiled: CompiledDerivation;
	readonly #ofModel: readonly string[];

	/** @throws AlthingError `data.bad_derivation`, `expression.*` if `where` is not a condition on the model's columns */
	constructor(
		{ schema, outcomeColumns }: Pick<Scorer, "schema" | "outcomeColumns">,
		where: string | undefined,
	) {
		this.derivation = schema.derivation ?? { from: schema, columns: [] };
		this.#compiled = compileDerivation(this.derivation);
		this.cohort = this.#compiled.where;
		this.condition = compileDerivation({ ...this.derivation, where }).where;
		const { from, columns } = this.derivation;
		const derived = columns.map((one) => derivedFeature(one, this.#compiled.derived.get(one.name)!.type));
		this.all = [...readableColumns(from), ...derived];
		this.#ofModel = [...columnsOf(schema.features).map(({ name }) => name), ...outcomeColumns];
	}

	/** Returns the registered columns from which the model's inputs, its outcome and these further columns follow. */
	listSources(further: readonly string[] = []): ReadColumn[] {
		return this.traceSources([...this.#ofModel, ...further]);
	}

	/** Returns the registered columns from which these columns follow, whatever the model needs. */
	traceSources(names: readonly string[]): ReadColumn[] {
		const needed = withSources(this.#compiled, names);
		return inputColumns(this.derivation.from).filter(({ name }) => needed.has(name));
	}

	/** Adds every derived column whose sources are present. */
	derive(values: Map<string, Float64Array>, rows: number): void {
		for (const [name, expression] of this.#compiled.derived)
			if (expression.columns.every((source) => values.has(source)))
				values.set(name, evaluate(expression, values, rows));
	}

	/** Returns a column as a model sees it. Expressions use derived values before this step. */
	finish(name: string, codes: Float64Array): Float64Array {
		return this.#compiled.derived.has(name) ? codes.map(saturated) : codes;
	}
}
