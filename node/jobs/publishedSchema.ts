/** Gives a job the schema that the other members publish, if its submitter has no records of the dataset. */
import { AlthingError, hasCode } from "../../crypto/error.ts";
import { type Charter, listMembersWithRecords } from "../../protocols/federation/index.ts";
import { isMapping } from "../../src/yaml/schemaForms.ts";
import type { JsonObject } from "../api/common.ts";
import { describeSchemaSource, resolveSchema } from "../data/offers/datasetSchema.ts";
import type { JobsOptions } from "./jobsOptions.ts";

/** The techniques whose jobs have one schema for all members. A job that names none trains in the federation. */
const TECHNIQUES: readonly unknown[] = ["study", "query", "federated_learning", undefined];

/**
 * Returns the job with `data.description`, and notes for its submitter. Any other job is returned as it is.
 * @param job not validated yet, but with peer ids in place of names
 * @throws AlthingError `job.unknown_data`, `job.schemas_differ`
 */
export function withPublishedSchema(
	job: JsonObject,
	charter: Charter,
	{ self, datasets, offersOf }: Pick<JobsOptions, "self" | "datasets" | "offersOf">,
): { readonly job: JsonObject; readonly notes: string[] } {
	const { technique, data, model, waitFor } = job;
	const unchanged = { job, notes: [] };
	if (offersOf === undefined || !TECHNIQUES.includes(technique) || !isMapping(data)) return unchanged;
	// Every node that runs a custom trainer needs its own records, the submitter too.
	if (isMapping(model) && model.kind === "trainer") return unchanged;
	const { set, description } = data;
	if (typeof set !== "string" || datasets.get(set) !== undefined) return unchanged;

	const omitted = describeOmittedChecks(job);
	if (description !== undefined) {
		const source = `This organization has no records of dataset ${set}, so the job uses the schema given in its data.description setting. A member whose schema differs will refuse the job.`;
		return { job, notes: [source, ...omitted] };
	}

	const others = listMembersWithRecords(charter).filter(({ peer }) => peer !== self.peer);
	const known = { own: undefined, others, offersOf };
	try {
		const found = resolveSchema(set, known, Array.isArray(waitFor) ? waitFor : []);
		return {
			job: { ...job, data: { ...data, description: found.schema } },
			notes: [describeSchemaSource(set, found), ...omitted],
		};
	} catch (error) {
		throw hasCode(error, "data.not_found")
			? new AlthingError("job.unknown_data", error.message, { set })
			: error;
	}
}

/** Names the check of a study that needs the submitter's own records. */
function describeOmittedChecks({ technique, privacy }: JsonObject): string[] {
	if (technique !== "study") return [];
	return [
		isMapping(privacy) && privacy.mechanism === "none"
			? "Without records, this node cannot check whether the study would reveal small groups. Each participant checks that on its own records, and may hold the study for its privacy officer."
			: "This node does not know how many records the participants have, so it cannot warn you if the noise will be too large to show confidence intervals. To find out, ask a participant to run `althing job check` on the job file.",
	];
}
