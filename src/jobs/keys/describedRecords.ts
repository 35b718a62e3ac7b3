/** Helpers for jobs in which all participants' datasets have the same schema, which the job states. */
import { z } from "zod";
import { encodeCanonical, equalBytes } from "../../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../../crypto/error.ts";
import { catalog } from "../../data/catalog.ts";
import { sharedSchema } from "../../data/formats/statedFormats.ts";
import { type DatasetSchema, datasetSchemaShape } from "../../data/schema.ts";
import type { OwnRecords, Unfit } from "../ownRecords.ts";
import type { Specification } from "../specification.ts";
import { jobName } from "./commonKeys.ts";

/** The `data` section of such a job. */
export const describedData = z.strictObject({
	set: jobName.describe("The name under which every organization registered its dataset."),
	description: datasetSchemaShape
		.optional()
		.describe(
			"The public schema of the dataset. By default, the submitter's registered schema, or that of the built-in dataset with this name.",
		),
});

/**
 * Returns the job with its schema filled in, without the keys that describe one organization's file.
 * @param own this organization's schema of the dataset, used if the submitter gave none
 * @throws AlthingError `job.unknown_data` if there is no schema and the dataset is not built in
 */
export function described<Spec extends Pick<Specification, "data">>(
	spec: Spec,
	own?: DatasetSchema,
): Spec & { data: { description: DatasetSchema } } {
	const { set } = spec.data;
	const description = spec.data.description ?? own ?? catalog.get(set)?.description;
	if (description === undefined) {
		throw new AlthingError(
			"job.unknown_data",
			`Dataset "${set}" is not built in. Add its public schema under data.description.`,
			{ set },
		);
	}
	return { ...spec, data: { ...spec.data, description: sharedSchema(description) } };
}

/** Normalizes Unicode, because the same letters can be encoded in two ways. */
function comparable(description: unknown): Uint8Array {
	return encodeCanonical(JSON.parse(JSON.stringify(description ?? null).normalize("NFC")));
}

/** Whether two schemas have the same features and label, so that a model for one also fits the other. */
export function isSameShape(one: DatasetSchema, other: DatasetSchema): boolean {
	return equalBytes(comparable([one.features, one.label]), comparable([other.features, other.label]));
}

/**
 * Refuses a job whose schema differs from the registered one. Reading the local file with another
 * organization's schema could fail on a single record, and dropping out would then reveal that record without
 * a charge.
 */
export function schemaMismatch({ data }: Specification, { description }: OwnRecords): Unfit | undefined {
	if (equalBytes(comparable(data.description), comparable(description))) return undefined;
	return {
		code: "policy.other_description",
		reason: `dataset ${data.set} is registered here with a different schema than the job's; agree on one schema`,
	};
}
