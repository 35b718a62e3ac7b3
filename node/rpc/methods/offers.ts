/** The `data.*` methods for discovery: publishing schemas, and listing those of the federation. */
import { z } from "zod";
import { shortName } from "../../api/common.ts";
import { federationDatasets, foundSchema, publication, schemaRequest } from "../../api/data/offers.ts";
import { defineMethod } from "../registry.ts";

const named = z.strictObject({ name: shortName });

export const offerMethods = [
	defineMethod({
		name: "data.publish",
		summary: "Publish a dataset's name and public schema to the current and future members of the federation",
		roles: ["privacy_officer"],
		params: named.extend({
			accept: z
				.boolean()
				.optional()
				.describe("Publishes the schema even if it seems to be measured from the records"),
		}),
		result: publication,
		errors: ["data.not_found", "federation.not_member", "offers.measured_schema", "offers.past_limit"],
		service: "offers",
	}),
	defineMethod({
		name: "data.unpublish",
		summary: "Withdraw a published schema; members may have kept a copy",
		roles: ["privacy_officer"],
		params: named,
		result: z.object({}),
		errors: ["data.not_found"],
		service: "offers",
	}),
	defineMethod({
		name: "data.offers",
		summary:
			"List this organization's datasets and those that members publish, and where their schemas differ",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: z.strictObject({
			name: shortName.optional().describe("Lists only this dataset, with its schemas"),
		}),
		result: federationDatasets,
		errors: ["data.not_found"],
		service: "offers",
		operation: "list",
	}),
	defineMethod({
		name: "data.schema",
		summary:
			"Show the schema that a job on a dataset gets: this organization's, or else the one that the members publish",
		roles: ["data_scientist", "privacy_officer", "auditor"],
		params: schemaRequest,
		result: foundSchema,
		errors: ["data.not_found", "job.schemas_differ", "federation.ambiguous_member"],
		service: "offers",
	}),
] as const;
