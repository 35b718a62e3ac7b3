/** A job's live status, and the result of checking a job file. */

import { z } from "zod";
import { STEPS } from "#protocols/wait.ts";
import { derivation } from "#src/audit/entryTypes/facts.ts";
import { jsonObject, peerId } from "../common.ts";
import { schemaFit } from "../data/offers.ts";
import { brokenLink } from "../federation/links.ts";
import { jobCause } from "./jobCause.ts";
import { jobDetail, jobSummary, unitFields } from "./jobs.ts";
import { trainingPlan } from "./trainingPlan.ts";

const count = z.int().nonnegative();

const jobNow = z.object({
	step: z.enum(["approval", "start", "queue", "preparation", "quorum", ...STEPS]),
	/** A description of who the job is waiting for, and why. */
	message: z.string(),
	cause: jobCause.describe("The reason for waiting, in machine-readable form."),
	/** The round in progress, zero-based. */
	round: count.optional(),
	/** The time since that round began on this node. */
	seconds: z.number().optional(),
	coordinator: peerId.optional(),
	members: z.array(
		z.object({
			peer: peerId,
			organization: z.string(),
			/** Whether the member is connected to this node. */
			connected: z.boolean(),
			/** Whether the current step is waiting for the member. */
			awaited: z.boolean(),
			part: z.enum(["undecided", "accepted", "rejected", "in_round", "not_asked", "dropped_out"]),
		}),
	),
});

export const jobStatus = jobSummary.extend({
	/** The job's current state. Absent once the job has ended for this organization. */
	now: jobNow.optional(),
	/** The pairs of the job's members that have no direct link. Absent if there are none. */
	brokenLinks: z.array(brokenLink).optional(),
	held: jobDetail.shape.held,
	earlierVersion: jobDetail.shape.earlierVersion,
});

export const jobCheck = z.object({
	/** Notices about the job's settings, and warnings about the expected result. */
	notices: z.array(z.string()).optional(),
	notes: z
		.array(z.string())
		.optional()
		.describe("Notes on which members must take part, if that is not obvious."),
	unapprovedNote: z
		.string()
		.optional()
		.describe(
			"Present if the job reveals exact results, and the policy here does not require a second person to approve it.",
		),
	cannotRun: z
		.object({ code: z.string(), message: z.string() })
		.optional()
		.describe(
			"Why this organization would refuse the job, if the other members cannot run it without this organization.",
		),
	/** Empty if this organization would propose and accept the job. Other members apply their own policies. */
	problems: z.array(
		z.object({
			code: z.string(),
			message: z.string(),
			/** The dotted path of the key at fault, such as `privacy.epsilon`. */
			key: z.string().optional(),
			line: count.optional(),
			analysis: z
				.object({ index: count, message: z.string() })
				.optional()
				.describe(
					"If the problem is in one of a study's analyses: its zero-based index, and the message without the analysis's name.",
				),
			nextStep: z
				.object({
					purpose: z.string(),
					text: z.string(),
					job: jsonObject.optional(),
					method: z.string().optional(),
					params: jsonObject.optional(),
				})
				.optional()
				.describe(
					"For a study's first problem, the suggested next step: a corrected `job` that passes this check, or else the `method` and `params` that show what is needed. `text` is a sentence that starts with `purpose` and ends with a line for a job file or a shell.",
				),
		}),
	),
	/**
	 * The spec to pass to `job.submit`. Absent if there are problems, unless this organization only lacks the dataset and
	 * the other members are enough.
	 */
	spec: jsonObject.optional(),
	/** For a training job without `model`, what the node would submit. */
	plan: trainingPlan.optional(),
	/** How the job fits the members' published schemas. Absent if it cannot be planned, or runs at one organization. */
	schemas: schemaFit.optional(),
	/** The cost if all members participate. Absent if the job cannot be planned. */
	cost: z
		.object({
			participants: count,
			rounds: count,
			/** Whether `rounds` is a maximum. */
			finishesEarly: z.literal(true).optional(),
			parameters: count.optional(),
			/** The size of a round's largest message. */
			messageBytes: z.number(),
			/** For a large model, the number of bits per value in secure aggregation, and the reason for it. */
			ring: z.object({ bits: count, reason: z.string() }).optional(),
			/** The job's privacy guarantee. Absent without differential privacy. */
			promise: z.object({ epsilon: z.number(), delta: z.number(), ...unitFields }).optional(),
			disclosure: jobDetail.shape.disclosure,
			/** The cohort, derived columns, label and features, if the job chooses any. */
			derivation,
			/** The local dataset's budget before the job and after all of its rounds. */
			budget: jobDetail.shape.here.unwrap().shape.budget,
			/** The epsilon that this budget would report as spent if the job were its only charge. */
			ledgerEpsilon: z.number().nonnegative().optional(),
			/** The public size that this organization would declare, if the job asks for one. */
			declaredSize: count.optional(),
		})
		.optional(),
});

export type JobNow = z.infer<typeof jobNow>;
export type JobStatus = z.infer<typeof jobStatus>;
export type JobCheck = z.infer<typeof jobCheck>;
