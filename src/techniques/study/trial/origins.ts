/** Traces a job's columns to the registered ones. */
import { compileDerivation, withSources } from "#src/data/derivation/compile.ts";
import { labelName } from "#src/data/derivation/effectiveSchema.ts";
import type { Expression } from "#src/data/expressions/expression.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { StudySetting } from "../contract/table.ts";
import { Coder, type Coding } from "../recoding/codings.ts";
import { digestOf } from "./digest.ts";

export type Origins = ReturnType<typeof traceOrigins>;

/** @param registered the setting of the registered schema */
export function traceOrigins(schema: DatasetSchema, setting: StudySetting, registered: StudySetting) {
	const { derivation } = schema;
	const compiled = derivation ? compileDerivation(derivation) : { derived: new Map(), where: undefined };
	const label = labelName(schema);
	const digests =
		derivation?.columns.map((column) => ({ name: column.name, digest: digestOf(column) })) ?? [];
	const coder = new Coder(compiled, setting, registered);

	/** A digest, because the definitions can be far longer than the values that they are kept for. */
	function digestDefinitions(names: readonly string[]) {
		const all = withSources(compiled, names);
		return digestOf(digests.filter(({ name }) => all.has(name)));
	}

	return {
		coder,
		digestDefinitions,
		isDerived: (name: string) => compiled.derived.has(name),
		/** A cohort leaves out the rows without a label. */
		cohortColumns: [
			...(compiled.where?.columns ?? []),
			...(derivation && label !== undefined ? [label] : []),
		],
		sourcesOf: (names: readonly string[]) => withSources(compiled, names).difference(compiled.derived),
		/**
		 * Returns how the cohort and an analysis's own selection divide levels.
		 * @param orders the column of `onePerPerson`, if there is one
		 */
		codeSelection(conditions: readonly Expression[], orders: readonly string[]): Coding[] {
			const selecting = [...orders, ...(label !== undefined && compiled.derived.has(label) ? [label] : [])];
			return [
				...[compiled.where ?? [], conditions]
					.flat()
					.flatMap((one) => coder.codeCondition(one, digestOf([one.text, digestDefinitions(one.columns)]))),
				...selecting.flatMap((name) => coder.codeInput({ name, columns: [name] }, false)),
			];
		},
	};
}
