/** Dataset discovery: the schemas that members publish, and how they compare. */
import { z } from "zod";
import type { CallContext } from "../call.ts";
import { jsonObject, peerId, shortName } from "../common.ts";
import { datasetDetail } from "./datasets.ts";

const member = z.object({
	peer: peerId,
	organization: z.string(),
	/** Whether this is the caller's own organization. */
	self: z.boolean(),
});

/** A part of a schema, such as `column age` or `label`, as text. A side that lacks the part is absent. */
const difference = z.object({
	part: z.string(),
	expected: z.string().optional(),
	found: z.string().optional(),
});

export const federationDatasets = z.object({
	/** Empty if this node is not a member of a federation. */
	members: z.array(
		member.extend({
			/** False until a valid list arrives: the member is offline, or sent an invalid one. */
			known: z.boolean(),
			/** Whether the member is connected. If false, its published schemas may be out of date. */
			connected: z.boolean(),
		}),
	),
	datasets: z.array(
		z.object({
			name: shortName,
			/** The holder whose schema the others are compared with: this organization, or one with the most common schema. */
			reference: member,
			/** The reference schema as text. Only if one dataset was requested. */
			parts: z.array(z.object({ part: z.string(), value: z.string() })).optional(),
			holders: z.array(
				member.extend({
					/** Whether the schema is published. It can be false only for this organization's own datasets. */
					published: z.boolean(),
					/** Why publishing this organization's schema needs `accept`. */
					warning: z.string().optional(),
					/** The unit of privacy that the schema implies. */
					unit: z.enum(["record", "person"]),
					differences: z.array(difference),
					/** The schema. Present only if one dataset was requested. */
					schema: jsonObject.optional(),
				}),
			),
		}),
	),
});

export const publication = z.object({
	name: shortName,
	/** The published schema, exactly as the members receive it with the dataset's name. */
	schema: jsonObject,
});

export const schemaRequest = z.strictObject({
	name: shortName,
	waitFor: z
		.union([z.string(), z.array(z.string())])
		.optional()
		.describe("As in a job file. If it lists members that publish the dataset, only their schemas count"),
});

/** The schema that this node gives a job on a dataset. */
export const foundSchema = z.object({
	name: shortName,
	source: z.enum(["own", "published", "built_in"]),
	/** The members that publish this schema. Empty for another source. */
	publishers: z.array(member.omit({ self: true })),
	/** Says where the schema comes from. Absent for this organization's own dataset. */
	note: z.string().optional(),
	/** The public schema, as in `data.show`. */
	records: jsonObject,
	columns: datasetDetail.shape.columns,
});

/** How a job fits the members' published schemas. It is advice: members can lie, and they apply their own policies. */
export const schemaFit = z.object({
	members: z.array(
		member.extend({
			/**
			 * `not_needed`: the job reads none of its records. `unknown`: the member has sent no valid
			 * list of published schemas.
			 */
			fit: z.enum(["matches", "differs", "unpublished", "unknown", "not_needed"]),
			message: z.string(),
			/** The differences from the job's schema, if the technique requires the same one. */
			differences: z.array(difference).optional(),
		}),
	),
	/** The minimum number of members that must accept the job. */
	needed: z.int(),
	/** Whether enough members remain. `unknown` if that depends on members without a published schema. */
	enough: z.enum(["yes", "no", "unknown"]),
	summary: z.string(),
});

export type FederationDatasets = z.infer<typeof federationDatasets>;
export type Publication = z.infer<typeof publication>;
export type SchemaRequest = z.infer<typeof schemaRequest>;
export type SchemaView = z.infer<typeof foundSchema>;
export type SchemaFit = z.infer<typeof schemaFit>;

export interface OfferService {
	/** Throws `data.not_found`, `federation.not_member`, `offers.measured_schema` or `offers.past_limit`. */
	publish(params: { name: string; accept?: boolean | undefined }, context: CallContext): Promise<Publication>;
	/** Throws `data.not_found`. Does nothing if the dataset is not published. */
	unpublish(params: { name: string }, context: CallContext): Promise<void>;
	/** Throws `data.not_found` if nobody is known to have the named dataset. */
	list(params: { name?: string | undefined }): Promise<FederationDatasets>;
	/** Throws `data.not_found`, `job.schemas_differ` or `federation.ambiguous_member`. */
	schema(params: SchemaRequest): Promise<SchemaView>;
}
