/** The job form in a federation of three, with the node's own parser behind it. */

import { signingKeyFromSeed } from "../../crypto/primitives/identity.ts";
import { checkJobFile } from "../../node/jobs/status/jobCheck.ts";
import { type OpenJob, parseOpenJob } from "../../src/catalog/protocolChoice.ts";
import { checkAnyJob, resolveSpecification } from "../../src/catalog/specification.ts";
import { asProposed, traitsOf } from "../../src/catalog/techniques.ts";
import { columnsOf } from "../../src/data/features/featureColumns.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { described } from "../../src/jobs/keys/describedRecords.ts";
import {
	isOpenTraining,
	openTrainingSchema,
	withPlan,
} from "../../src/techniques/training/job/openTraining.ts";
import { plannedJob } from "../../src/techniques/training/job/plannedJob.ts";
import type { Typed } from "../../web/pages/forms/fields.ts";
import { formOf } from "../../web/pages/newJob/form.ts";
import { placeProblem } from "../../web/pages/newJob/problems.ts";
import type { Member, Surroundings } from "../../web/pages/newJob/surroundings.ts";

export const MEMBERS: readonly Member[] = ["North", "South", "West"].map((organization, at) => ({
	peer: signingKeyFromSeed(new Uint8Array(32).fill(at)).peer,
	organization,
}));

/** As under the default charter, for a data scientist. */
const NO_EXACT = { together: "the charter does not allow it", alone: "only an admin may" };

export function surroundingsOf(
	schema: DatasetSchema,
	exactRefusals: Surroundings["exactRefusals"] = NO_EXACT,
): Surroundings {
	const { name, features } = schema;
	const header = columnsOf(features).map((column) => column.name);
	return {
		dataset: { name, schema, header },
		datasets: new Map([[name, name]]),
		members: MEMBERS,
		exactRefusals,
	};
}

export function resolvedJob(schema: DatasetSchema, typed: Typed) {
	return resolvedFile(formOf(surroundingsOf(schema), typed).file, schema);
}

export function resolvedFile(file: string, schema: DatasetSchema) {
	return resolved(parseOpenJob(file, "form"), schema);
}

/** Resolves a job as a node does, which plans one without a model. */
function resolved(job: OpenJob, own: DatasetSchema) {
	if (job.technique === "study") return resolveSpecification(asProposed(checkAnyJob(job)), own);
	if (!isOpenTraining(job)) return resolveSpecification(checkAnyJob(job), own);
	const open = openTrainingSchema.parse(job);
	const schema = described(open, own).data.description;
	// All records are sampled, which is the quickest to plan.
	const request = { dataset: open.data.set, schema, isFederated: false, trainingRows: 100, delta: 1e-6 };
	const planned = plannedJob({ ...request, epsilon: open.privacy.epsilon });
	return resolveSpecification(checkAnyJob(withPlan(open, planned)), own);
}

/** Returns the problems that the node finds without its policy and budget, at their places in the form. */
export async function problemsIn(schema: DatasetSchema, typed: Typed) {
	const { file, groups } = formOf(surroundingsOf(schema), typed);
	const { problems } = await checkJobFile(file, async (spec) => {
		traitsOf(resolved(spec, schema)).model?.parameters();
		return { problems: [] };
	});
	return problems.map((problem) => placeProblem(problem, groups));
}
