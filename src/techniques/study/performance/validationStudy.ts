/** A study that only validates models, and that may therefore read a file which each member names for it. */
import { AlthingError } from "../../../../crypto/error.ts";
import { columnsNamed, statesOrder } from "../../../data/columnOrder.ts";
import { registeredSchemaOf } from "../../../data/derivation/effectiveSchema.ts";
import type { DatasetSchema } from "../../../data/schema.ts";
import type { Specification } from "../../../jobs/specification.ts";
import type { ResolvedStudyJob } from "../job/studyJob.ts";

export function isValidationStudy(spec: Specification): boolean {
	if (spec.technique !== "study") return false;
	return (spec as ResolvedStudyJob).analyses.every(({ kind }) => kind === "model_performance");
}

/**
 * Returns why members cannot register their files with a submitter's schema, if they cannot. By position, it would read
 * whatever a file holds. With a key, other jobs could match the file's records while it is registered.
 */
export function explainUnfitSchema(schema: DatasetSchema): string | undefined {
	if (!("columns" in schema.features) || statesOrder(schema)) return "matches columns by position";
	return schema.key === undefined ? undefined : "has a key";
}

/** @throws AlthingError `job.invalid` */
export function requireFileValidation(job: ResolvedStudyJob): void {
	const lack = findLack(job);
	if (lack !== undefined)
		throw new AlthingError("job.invalid", `takesFile needs ${lack}.`, { key: "takesFile" });
}

function findLack(job: ResolvedStudyJob): string | undefined {
	const { data, predictions, takesFile } = job;
	if (takesFile === undefined) return undefined;
	if (predictions === undefined || predictions.testSetsOf !== undefined || !isValidationStudy(job))
		return "a study that only measures a stored model, on other records than its test sets";

	const schema = registeredSchemaOf(data.description);
	// A file is registered under the schema's name, and members check only that the job's dataset is not one of their own.
	if (schema.name !== data.set) return "a schema with the name of the dataset";
	const unfit = explainUnfitSchema(schema);
	if (unfit !== undefined) return `another schema, because this one ${unfit}`;
	const names = columnsNamed(schema);
	return takesFile.targets.every((name) => names.includes(name))
		? undefined
		: "targets that the schema names";
}
