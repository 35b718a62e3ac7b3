/**
 * Entries about jobs and their results. The job and its dataset are named in the `job` and `dataset` fields.
 */

import { z } from "zod";
import { SAFEGUARDS } from "../safeguards.ts";
import { statedDisclosureSchema } from "../statedDisclosureSchema.ts";
import { standingUse } from "./approvals.ts";
import { count, derivation, digest, label } from "./facts.ts";

const organization = z.object({ peer: label, organization: label });
/** If a person made the decision, the entry's actor is that person's token. */
const decision = {
	specificationHash: digest,
	by: z.enum(["policy", "person"]),
	role: label.optional(),
	/** The statement that was decided on, if the node has restarted since the proposal, perhaps in another version. */
	disclosure: statedDisclosureSchema.optional(),
};

/** A version of a trainer's code, the member that sent it, and the role of the person who decided. */
const codeDecision = { trainer: label, hash: digest, submitter: label, role: label };

export const jobEntries = {
	"code.approved": z
		.object({ ...codeDecision, previous: digest.optional() })
		.describe("A person approved a version of the code that comes with jobs."),
	"code.refused": z
		.object(codeDecision)
		.describe("A person refused a version of the code that comes with jobs."),
	"code.revoked": z.object({ trainer: label }).describe("All approvals of a trainer's code were withdrawn."),
	"schedule.added": z
		.object({ name: label, every: label, start: label, epsilon: z.number(), delta: z.number() })
		.describe("A job was scheduled to repeat, within this yearly budget."),
	"schedule.submitted": z
		.object({ name: label, epsilon: z.number(), delta: z.number(), tokenId: label.optional() })
		.describe("A schedule submitted this job, on behalf of whoever added it."),
	"schedule.removed": z.object({ name: label }).describe("A schedule was removed."),
	"job.proposed": z
		.object({
			name: label,
			technique: label,
			specificationHash: digest,
			submitter: organization,
			/** Absent for a single-organization job. */
			federationId: label.optional(),
			rounds: count,
			/** The job's privacy guarantee. Absent without differential privacy. */
			privacy: z
				.object({
					mechanism: label,
					epsilon: z.number(),
					delta: z.number(),
					/** Present if the unit of privacy is the person. The disclosure statement names any other unit. */
					person: z.object({ rowsPerPerson: count, sitesPerPerson: count }).optional(),
				})
				.optional(),
			/** The kind of run that executes the job (node/jobs/runs). */
			protocol: label,
			/** Whether contributions are masked, so that only their sum is revealed. */
			secureAggregation: z.boolean(),
			/** Inputs leave only masked, secret-shared, encrypted or blinded. Absent in entries of earlier releases. */
			hidesInputs: z.boolean().optional(),
			/** As the job's technique states them. Absent in entries of earlier releases. */
			safeguards: z.array(z.enum(SAFEGUARDS)).optional(),
			/** Whether the job matches records with those of other organizations by key. */
			comparesKeys: z.boolean().optional(),
			derivation,
			/** The statement when the proposal arrived. Absent in entries of earlier releases. */
			disclosure: statedDisclosureSchema.optional(),
		})
		.describe("This node learned of a job proposal."),
	"job.accepted": z
		/** Under a standing approval, `by` is `policy`, because nobody reviewed this job. */
		.object({
			...decision,
			standingApproval: standingUse.optional(),
			/** The id of the measurement whose approval by a person covers this training. */
			follows: label.optional(),
			/** The job has only these analyses of a held study, counted from 0. The decision is the one made on that study. */
			partOf: z.object({ job: label, analyses: z.array(count) }).optional(),
		})
		.describe(
			"This organization accepted a job: by policy, under a standing approval or by a person's decision.",
		),
	"job.refused": z
		.object({ ...decision, code: label.optional() })
		.describe("This organization refused a job."),
	"job.started": z
		.object({
			participants: z.array(organization),
			/** The submitter, if it contributes no records and only receives the results. */
			recipient: organization.optional(),
			/** What the submitter and the other participants had stated, by peer ID. Absent in entries of earlier releases. */
			software: z.record(z.string(), label).optional(),
		})
		.describe(
			"A job started with these participants. They receive its results, and so does the `recipient`, if it has one. Logged again when others join.",
		),
	"job.restarted": z
		.object({
			participant: organization,
			round: count,
			/** Whether this organization had already shared its inputs in the attempt. */
			afterInputs: z.boolean(),
		})
		.describe("An MPC attempt was abandoned because a participant restarted."),
	"job.ended": z
		.object({
			state: z.enum(["completed", "aborted", "rejected", "failed", "expired", "missed"]),
			code: label.optional(),
		})
		.describe("A job ended on this node."),
	"job.data_removed": z
		.object({ sizeBytes: count })
		.describe("An operator removed an ended job's models and round data from this node's disk."),
	"release.made": z
		.object({
			/** A round's result goes to the job's participants, and the last one also to its recipient. Other results go to the actor. */
			kind: z.enum(["round", "query", "tuning"]),
			round: count.optional(),
			/** The number of organizations that contributed to the result. */
			contributors: count,
			/** Whether this organization is among the contributors. */
			contributed: z.boolean(),
			mechanism: label,
			/** The charges that paid for the release on this node. */
			chargeIds: z.array(label),
			/** The job's epsilon so far. Absent without differential privacy. */
			epsilonSpent: z.number().optional(),
		})
		.describe("The result of a round, query or tuning run was released."),
	"model.exported": z
		.object({ model: label, format: label, file: label, sha256: digest, sizeBytes: count })
		.describe("A model file was exported to a caller."),
};
