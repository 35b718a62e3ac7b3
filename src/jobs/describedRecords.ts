/** Jobs on records that every organization has in one shape: described in the job, the same for all. */
import { z } from "zod";
import { encodeCanonical, equalBytes } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { catalog } from "../data/catalog.ts";
import { sharedSchema } from "../data/formats/statedFormats.ts";
import { type DatasetSchema, datasetSchemaShape } from "../data/schema.ts";
import { jobName } from "./commonKeys.ts";
import type { OwnRecords, Specification, Unfit } from "./technique.ts";

/** The key `data` of such a job's file. */
export const describedData = z.strictObject({
	set: jobName.describe("name under which every organization registered its own records"),
	description: datasetSchemaShape
		.optional()
		.describe("public description of the records; may be left out for a built-in data set"),
});

/**
 * A job with its schema filled in, without the keys that describe one organization's file.
 * @param own this organization's description of the set, for a submitter who left it out
 * @throws AlthingError `job.unknown_data` when the set is not built in and none was given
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
			`data set "${set}" is not built in: give its public description under data.description`,
			{ set },
		);
	}
	return { ...spec, data: { ...spec.data, description: sharedSchema(description) } };
}

/** The same letters may be stored in two ways. */
function comparable(description: unknown): Uint8Array {
	return encodeCanonical(JSON.parse(JSON.stringify(description ?? null).normalize("NFC")));
}

/** Whether a model of the one kind of records is a model of the other. */
export function isSameShape(one: DatasetSchema, other: DatasetSchema): boolean {
	return equalBytes(comparable([one.features, one.label]), comparable([other.features, other.label]));
}

/**
 * Reading our file by a description of somebody else's choice could fail on a single record, and our dropping out
 * would tell of it, unpaid for.
 */
export function otherDescription({ data }: Specification, { description }: OwnRecords): Unfit | undefined {
	if (equalBytes(comparable(data.description), comparable(description))) return undefined;
	return {
		code: "policy.other_description",
		reason: `data set ${data.set} is registered here under another description than the job's; agree on one`,
	};
}
