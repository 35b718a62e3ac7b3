/** Where a job stands at this moment, and what is found of a job file before it is proposed. */
import { z } from "zod";
import { STEPS } from "../../../protocols/wait.ts";
import { jsonObject, peerId } from "../common.ts";
import { jobDetail, jobSummary } from "./jobs.ts";

const count = z.int().nonnegative();

const jobNow = z.object({
	step: z.enum(["approval", "start", "queue", "preparation", "quorum", ...STEPS]),
	/** Whom it waits for and why, in words. */
	message: z.string(),
	/** That is worked on, from 0. */
	round: count.optional(),
	/** Since that round began here. */
	seconds: z.number().optional(),
	coordinator: peerId.optional(),
	members: z.array(
		z.object({
			peer: peerId,
			organization: z.string(),
			/** With this node. */
			connected: z.boolean(),
			/** Whether the step waits for it. */
			awaited: z.boolean(),
			part: z.enum(["undecided", "accepted", "rejected", "in_round", "not_asked", "dropped_out"]),
		}),
	),
});

export const jobStatus = jobSummary.extend({
	/** Absent once the job is over for this organization. */
	now: jobNow.optional(),
});

export const jobCheck = z.object({
	/** The job's retired options, and what replaces them. */
	notices: z.array(z.string()).optional(),
	/** None where this organization would propose and accept the job. Other members judge for themselves. */
	problems: z.array(
		z.object({
			code: z.string(),
			message: z.string(),
			/** Dotted, e.g. `privacy.epsilon`, where one key is at fault. */
			key: z.string().optional(),
			line: count.optional(),
		}),
	),
	/** For `job.submit`; absent where there are problems. */
	spec: jsonObject.optional(),
	/** With all members taking part; absent where the job cannot be planned. */
	cost: z
		.object({
			participants: count,
			rounds: count,
			parameters: count.optional(),
			/** Of the largest message of a round. */
			messageBytes: z.number(),
			/** Absent without differential privacy. */
			promise: z.object({ epsilon: z.number(), delta: z.number() }).optional(),
			disclosure: jobDetail.shape.disclosure,
			/** Of the data set here, before the job and after all of its rounds. */
			budget: jobDetail.shape.here.unwrap().shape.budget,
		})
		.optional(),
});

export type JobNow = z.infer<typeof jobNow>;
export type JobStatus = z.infer<typeof jobStatus>;
export type JobCheck = z.infer<typeof jobCheck>;
