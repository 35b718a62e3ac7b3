/** A study that only validates models, and that may therefore read a file which each member names for it. */
import { AlthingError } from "#crypto/error.ts";
import { columnsNamed, statesOrder } from "#src/data/columnOrder.ts";
import { registeredSchemaOf } from "#src/data/derivation/effectiveSchema.ts";
import { columnsOf, isLenient } from "#src/data/features/featureColumns.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { Specification } from "#src/jobs/specification.ts";

/** The keys of a resolved study that decide whether it may take files. */
interface Study {
	readonly analyses: readonly { readonly kind: string }[];
	readonly data: { readonly set: string; readonly description: DatasetSchema };
	readonly privacy: { readonly mechanism: string };
	readonly predictions?: { readonly testSetsOf?: readonly string[] | undefined } | undefined;
	readonly takesFile?: { readonly targets: readonly string[] } | undefined;
}

export function isValidationStudy(spec: Specification): boolean {
	return spec.technique === "study" && onlyValidates(spec as Specification & Study);
}

function onlyValidates({ analyses }: Study): boolean {
	return analyses.every(({ kind }) => kind === "model_performance");
}

/**
 * Returns why members cannot register their files with a submitter's schema, if they cannot. By position, it would read
 * whatever a file holds. With a key, other jobs could match the file's records while it is registered.
 * @param isPrivate whether the validation has noise
 */
export function explainUnfitSchema(schema: DatasetSchema, isPrivate: boolean): string | undefined {
	if (!("columns" in schema.features) || statesOrder(schema)) return "matches columns by position";
	if (schema.key !== undefined) return "has a key";
	const strict = isPrivate ? findStrictColumn(schema) : undefined;
	return (
		strict &&
		`can cause a file to be rejected because of a single value in column "${strict}", and noise would not hide that rejection`
	);
}

/**
 * Returns a column in which one cell can keep a file from being registered. The submitter chooses which cells, such as
 * one person's id under `missingValues`, and sees who then stays out.
 */
function findStrictColumn({ features, label, clusters = [] }: DatasetSchema): string | undefined {
	const feature = columnsOf(features).find(
		(one) => one.kind !== "category" && one.kind !== "text" && !isLenient(one),
	);
	// Unlike a feature that a job chooses as its label, a registered label must not be missing.
	return feature?.name ?? clusters[0] ?? (label.kind === "none" ? undefined : label.column);
}

/** @throws AlthingError `job.invalid` */
export function requireFileValidation(job: Study): void {
	const lack = findLack(job);
	if (lack !== undefined)
		throw new AlthingError("job.invalid", `takesFile needs ${lack}.`, { key: "takesFile" });
}

function findLack(job: Study): string | undefined {
	const { data, predictions, takesFile } = job;
	if (takesFile === undefined) return undefined;
	if (predictions === undefined || predictions.testSetsOf !== undefined || !onlyValidates(job))
		return "a study that only evaluates a stored model, on records other than its test sets";

	const schema = registeredSchemaOf(data.description);
	// A file is registered under the schema's name, and members check only that the job's dataset is not one of their own.
	if (schema.name !== data.set) return "a schema with the same name as the dataset";
	const unfit = explainUnfitSchema(schema, job.privacy.mechanism !== "none");
	if (unfit !== undefined) return `another schema, because this one ${unfit}`;
	const names = columnsNamed(schema);
	return takesFile.targets.every((name) => names.includes(name))
		? undefined
		: "targets that the schema names";
}
