/** Relates the derivation of a job to that of the model which it evaluates or starts from. */
import { isDeepStrictEqual } from "node:util";
import type { Expression } from "../expressions/expression.ts";
import { type DerivationKeys, derivationKeysIn } from "../features/derivationKeys.ts";
import { columnsOf } from "../features/featureColumns.ts";
import type { DatasetSchema, Derivation } from "../schema.ts";
import { compileDerivation, withSources } from "./compile.ts";
import { derivationKeysOf, listLabelColumns } from "./effectiveSchema.ts";

/**
 * Returns the keys of an evaluation: the model's, with its cohort narrowed by the evaluation's own `where`.
 * @param model the schema that the model was trained with
 * @throws AlthingError `data.bad_derivation`, `expression.*` if `where` is not a condition on the model's columns
 */
export function evaluationKeys(model: DatasetSchema, own: DerivationKeys): DerivationKeys {
	const keys = { ...derivationKeysOf(model), ...derivationKeysIn(own) };
	const { derivation } = model;
	if (derivation?.where === undefined || own.where === undefined) return keys;
	const { text } = compileDerivation({ ...derivation, where: own.where }).where!;
	if (isWithin({ ...derivation, where: text }, derivation)) return keys;
	return { ...keys, where: `(${derivation.where}) and (${text})` };
}

/** Whether a job computes all derived columns of a model in the same way, on its cohort or a part of it. */
export function followsDerivation(
	{ derivation: job }: DatasetSchema,
	{ derivation: model }: DatasetSchema,
): boolean {
	if (model === undefined) return true;
	if (job === undefined) return false;
	const isComputed = (column: object) => job.columns.some((other) => isDeepStrictEqual(column, other));
	return model.columns.every(isComputed) && isWithin(job, { ...job, where: model.where });
}

/** Whether two schemas compute their derived features and label in the same way. Their cohorts may differ. */
export function hasSameExpressions(one: DatasetSchema, other: DatasetSchema): boolean {
	return isDeepStrictEqual(usedExpressions(one), usedExpressions(other));
}

function usedExpressions(schema: DatasetSchema): Map<string, string> {
	if (schema.derivation === undefined) return new Map();
	const names = [listLabelColumns(schema), columnsOf(schema.features).map(({ name }) => name)].flat();
	const used = withSources(compileDerivation(schema.derivation), names);
	const columns = schema.derivation.columns.filter(({ name }) => used.has(name));
	return new Map(columns.map(({ name, expression }) => [name, expression]));
}

/** Whether one `where` repeats every condition that the other joins with `and`. Both read the same columns. */
function isWithin(narrow: Derivation, wide: Derivation): boolean {
	const ids = new Map<string, number>();
	const [given, required] = [narrow, wide].map((one) => conjuncts(compileDerivation(one).where, ids));
	return required!.isSubsetOf(given!);
}

/** @param ids numbers the subtrees, so that equal ones of different expressions get the same number */
function conjuncts(condition: Expression | undefined, ids: Map<string, number>): Set<number> {
	if (condition === undefined) return new Set();
	const { steps } = condition;
	const idOf: number[] = [];
	for (const step of steps) {
		const subtree = JSON.stringify(
			"args" in step ? { ...step, args: step.args.map((at) => idOf[at]) } : step,
		);
		idOf.push(ids.getOrInsert(subtree, ids.size));
	}
	const reached = new Set([steps.length - 1]);
	const found = new Set<number>();
	for (const at of reached) {
		const step = steps[at]!;
		if (step.op === "and") for (const operand of step.args) reached.add(operand);
		else found.add(idOf[at]!);
	}
	return found;
}
