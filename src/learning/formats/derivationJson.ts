/** A model's cohort and derived columns as exported files state them (docs/reference/model-formats.md). */
import { AlthingError } from "#crypto/error.ts";
import { derivationKeysOf } from "../../data/derivation/effectiveSchema.ts";
import {
	type Computation,
	cohortTest,
	featureComputation,
	isComputed,
} from "../../data/derivation/modelInputs.ts";
import type { Expression } from "../../data/expressions/expression.ts";
import { type DerivationKeys, derivationKeys, derivationKeysIn } from "../../data/features/derivationKeys.ts";
import { hasRichColumns } from "../../data/features/featureColumns.ts";
import type { DatasetSchema } from "../../data/schema.ts";

type Records = Pick<DatasetSchema, "features" | "label" | "derivation">;

/** The metadata key of {@link derivationJson} in ONNX and XGBoost files. */
export const DERIVATION_KEY = "althing.derivation";

/** Readers refuse a version that they do not know. Add one when an operator or a rule changes. */
const VERSIONS = { plain: 1, richColumns: 2 };

/**
 * Returns everything that a reader needs to compute the features. Undefined if they are registered columns of the plain
 * kinds.
 */
export function derivationJson(records: Records): object | undefined {
	const isRich = hasRichColumns((records.derivation?.from ?? records).features);
	if (records.derivation === undefined && !isRich) return undefined;
	const cohort = cohortTest(records);
	return {
		version: isRich ? VERSIONS.richColumns : VERSIONS.plain,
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
	if (keys.success) return derivationKeysIn(keys.data);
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
