/** Jobs, their rounds and their plans. */

import { z } from "zod";
import { statedDisclosureSchema } from "../../../src/audit/statedDisclosureSchema.ts";
import { count, jsonObject, peerId, time, upgradeNeeded } from "../common.ts";
import { checkedForecast, forecast, forecastKeys } from "./forecast.ts";
import { heldOutMetrics } from "./metrics.ts";
import { presentation } from "./presentation.ts";

export const jobState = z.enum([
	"proposed",
	/** Started, but this node runs as many jobs as it may: begins by itself. */
	"queued",
	"running",
	/** Too few participants or no quorum in reach: goes on by itself. */
	"waiting",
	"completed",
	"failed",
	"aborted",
	"rejected",
]);

export const jobSummary = z.object({
	id: z.string(),
	name: z.string(),
	technique: z.string(),
	techniqueTitle: z
		.string()
		.optional()
		.describe("The technique's name for display, if it is not obvious from `technique`."),
	tracked: z
		.literal(true)
		.optional()
		.describe("Jobs of this technique are reported to MLflow, if that is configured."),
	singleOrganization: z.literal(true).optional().describe("The job runs at this organization only."),
	dataset: z.string().optional(),
	state: jobState,
	/** This organization's decision. */
	decision: z.enum(["pending", "accepted", "rejected"]),
	proposer: peerId,
	createdAt: time,
	/** Rounds agreed so far, and planned. */
	round: count,
	rounds: count,
	/** Why it failed, waits or was rejected. */
	reason: z.string().optional(),
});

export const roundView = z.object({
	round: count,
	attempt: count,
	/** None in a job without a coordinator, whose cohort is this node and its neighbours. */
	term: count.optional(),
	coordinator: peerId.optional(),
	cohort: z.array(peerId),
	survivors: z.array(peerId),
	/** Proven, up to this round, to have broken the rules of its screening: out of the job's sums. */
	excluded: z.array(peerId).optional(),
	/** Robustness in the clear: survivors whose vectors the rule left out. */
	leftOut: z.array(peerId).optional(),
	trainingLoss: z.number().optional(),
	/** Of the model that the round started from. */
	...heldOutMetrics.shape,
	/** Spent by the job so far at this organization. */
	epsilonSpent: z.number().nonnegative(),
	bytesSent: count,
	bytesReceived: count,
	seconds: z.number().nonnegative(),
	finishedAt: time,
});

/** What is not given is measured, or assumed as the answer says. */
export const jobPlanRequest = z.strictObject({
	spec: jsonObject,
	/** Of the largest organization. */
	records: z.int().min(1).max(1e9).optional(),
	roundTripMs: z.number().min(0).max(60_000).optional(),
	megabitsPerSecond: z.number().min(0.01).max(1e6).optional(),
	...forecastKeys,
});

export const jobPlan = z.object({
	/** Of a training: how good its model will be, or why that cannot be told. */
	forecast: forecast.optional(),
	noForecast: z.string().optional(),
	/** That the job has, or would have; absent where none can carry it out. */
	protocol: z.string().optional(),
	/** Whether its file leaves the choice to whoever proposes it. */
	isChosen: z.boolean(),
	participants: count,
	records: count,
	roundTripMs: z.number(),
	megabitsPerSecond: z.number(),
	/** The quickest one first; none for a training, which has no choice. */
	protocols: z.array(
		z.union([
			z.object({
				protocol: z.string(),
				seconds: z.number(),
				cpuSeconds: z.number(),
				bytes: z.number(),
				/** Messages one after another. */
				rounds: count,
			}),
			z.object({ protocol: z.string(), refused: z.string() }),
		]),
	),
});

export const jobDetail = jobSummary.extend({
	spec: jsonObject,
	term: count.optional(),
	coordinator: peerId.optional(),
	/** A job without a coordinator: whose models this node takes, with their weights. */
	neighbours: z.array(z.object({ peer: peerId, weight: z.number() })).optional(),
	/** Share by which an exchange brings all models together at least. */
	spectralGap: z.number().optional(),
	participants: z.array(
		z.object({
			peer: peerId,
			organization: z.string(),
			decision: z.enum(["pending", "accepted", "rejected"]),
			reason: z.string().optional(),
			upgrade: upgradeNeeded.optional(),
		}),
	),
	/** What it promises each record over all its rounds; absent for a job without differential privacy. */
	promise: z.object({ mechanism: z.string(), epsilon: z.number(), delta: z.number() }).optional(),
	/** What it reveals, to whom, and under which protection. */
	disclosure: statedDisclosureSchema.optional(),
	/** Keys that other organizations have tested exactly against this organization's records so far. */
	keysQueried: count.optional(),
	/** Of the model that it trains. */
	parameters: count.optional(),
	/** What this organization should know about it. */
	notices: z.array(z.string()).optional(),
	/** While this organization has not decided: what approving it means here. */
	here: z
		.object({
			/** Why it cannot be approved. */
			refusal: z.string().optional(),
			/** Of the data set, as its account states it before the job and after all of its rounds. */
			budget: z
				.object({
					epsilonBefore: z.number().nonnegative(),
					epsilonAfter: z.number().nonnegative(),
					epsilonLimit: z.number().positive(),
					delta: z.number(),
				})
				.optional(),
		})
		.optional(),
	history: z.array(roundView),
	/** Of the model after the last round, once that is evaluated; its `round` equals `rounds`. */
	finalEvaluation: roundView.optional(),
	/** Of a completed job that was planned here before it was proposed. */
	forecast: checkedForecast.optional(),
	/** What its sums are secured by, computed from its participants; once it has begun here. */
	secureSum: z
		.object({
			participants: count,
			cohorts: count.optional(),
			assumedCorrupt: count,
			quorum: count,
			minimumSurvivors: count,
			graph: z.enum(["complete", "ring"]),
			shareHolders: count,
			threshold: count,
			maskedNeighbours: count,
			windowSurvivors: count.optional(),
		})
		.optional(),
	/** Id of the latest model, once a round has been agreed. */
	model: z.string().optional(),
	/** What a query found, once its round has been agreed. */
	answer: jsonObject.optional(),
	presentation: presentation.optional(),
	localMetrics: z
		.literal(true)
		.optional()
		.describe("The job has no global model. Its rounds show this organization's own metrics, without noise."),
});

export type JobState = z.infer<typeof jobState>;
export type JobSummary = z.infer<typeof jobSummary>;
export type JobPlanRequest = z.infer<typeof jobPlanRequest>;
export type JobPlan = z.infer<typeof jobPlan>;
export type JobDetail = z.infer<typeof jobDetail>;
export type RoundView = z.infer<typeof roundView>;
