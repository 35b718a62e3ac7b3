/** A model's cohort and derived columns as exported files state them (docs/reference/model-formats.md). */
import { AlthingError } from "../../../crypto/error.ts";
import { derivationKeysOf } from "../../data/derivation/effectiveSchema.ts";
import {
	type Computation,
	cohortTest,
	featureComputation,
	isComputed,
} from "../../data/derivation/modelInputs.ts";
import type { Expression } from "../../data/expressions/expression.ts";
import { type DerivationKeys, derivationKeys } from "../../data/features/derivationKeys.ts";
import type { DatasetSchema } from "../../data/schema.ts";

type Records = Pick<DatasetSchema, "features" | "label" | "derivation">;

/** The metadata key of {@link derivationJson} in ONNX and XGBoost files. */
export const DERIVATION_KEY = "althing.derivation";

/** Readers refuse any other version. Raise it when an operator or a rule changes. */
const VERSION = 1;

/** Returns everything that a reader needs to compute the features, or undefined without a derivation. */
export function derivationJson(records: Records): object | undefined {
	if (records.derivation === undefined) return undefined;
	const cohort = cohortTest(records);
	return {
		version: VERSION,
		job: derivationKeysOf(records),
		...computationJson(featureComputation(records)),
		features: records.features,
		label: records.label,
		...(cohort && { cohort: { ...computationJson(cohort), ...expressionJson(cohort.condition) } }),
	};
}

/**
 * Whether a file that cannot compute expressions needs its reader to. Such a file leaves out the key under which
 * files name their columns. A reader that knows no derivations then fails, instead of taking a record's own column
 * for a derived one of the same name.
 */
export function needsDerivation(records: Records): boolean {
	return isComputed(featureComputation(records));
}

/**
 * Returns the keys under `data` of the job that trained a model.
 * @param derivation the result of {@link derivationJson}, as a file holds it
 * @throws AlthingError `learning.invalid_model`
 */
export function jobKeysIn(derivation: unknown): DerivationKeys | undefined {
	if (derivation === undefined) return undefined;
	const keys = derivationKeys.safeParse((derivation as { job?: unknown } | null)?.job);
	if (keys.success) return keys.data;
	throw new AlthingError(
		"learning.invalid_model",
		"The model's derivation is not valid. Export the model again.",
	);
}

function computationJson({ inputs, derived }: Computation): object {
	return { inputs, derived: derived.map(([name, expression]) => ({ name, ...expressionJson(expression) })) };
}

function expressionJson({ text, steps }: Expression): object {
	return { expression: text, steps };
}
