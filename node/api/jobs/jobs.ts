/** Jobs, their rounds and their plans. */

import { z } from "zod";
import { statedDisclosureSchema } from "#src/audit/statedDisclosureSchema.ts";
import { MAX_RECORD_CAP } from "#src/jobs/keys/recordCap.ts";
import { coverage } from "#src/jobs/results/coverageSchema.ts";
import { presentation } from "#src/jobs/results/presentationSchema.ts";
import { modelCost } from "#src/learning/formats/modelCostSchema.ts";
import { accountUnitSchema, privacyUnitSchema } from "#src/privacy/budget/records.ts";
import { heldOutMetrics } from "#src/techniques/training/evaluation/heldOutMetrics.ts";
import { count, jsonObject, peerId, time, upgradeNeeded } from "../common.ts";
import { deliveryRange } from "../data/deliveries.ts";
import { checkedForecast, forecast, forecastKeys } from "./forecast.ts";
import { JOB_STATES } from "./jobEnds.ts";
import { trainingPlan } from "./trainingPlan.ts";

/** The unit of privacy of an epsilon. */
export const unitFields = {
	unit: privacyUnitSchema.optional(),
	/**
	 * With the unit `person`, the number of participants at which a person may have rows and still be covered
	 * by the guarantee.
	 */
	sitesPerPerson: z.int().min(1).optional(),
};

export const jobState = z.enum(JOB_STATES);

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
		.describe("Set if jobs of this technique are reported to MLflow when it is configured."),
	singleOrganization: z.literal(true).optional().describe("Set if the job runs at this organization only."),
	measuresColumns: z
		.literal(true)
		.optional()
		.describe(
			"Set if the job measures column statistics for a training job that follows under the same name.",
		),
	partOf: z
		.string()
		.optional()
		.describe("If this job runs some analyses of a study that is held for review, the ID of that study."),
	dataset: z.string().optional(),
	state: jobState,
	/** This organization's decision. */
	decision: z.enum(["pending", "accepted", "rejected"]),
	proposer: peerId,
	createdAt: time,
	expiresAt: time.optional().describe("While the job is proposed: when the proposal expires, if it does."),
	awaited: z
		.array(z.string())
		.optional()
		.describe("While the job is proposed: the organizations whose decision it waits for."),
	without: z
		.array(z.string())
		.optional()
		.describe(
			"Once the job is completed: the members that took no part. `coverage` also lists those that dropped out.",
		),
	/** The number of rounds agreed so far, and the number planned. */
	round: count,
	rounds: count,
	finishesEarly: z
		.literal(true)
		.optional()
		.describe("Set if `rounds` is only an upper limit, and the job ends as soon as it has its result."),
	progress: z
		.object({
			phase: z.string().describe("What the job is doing, in words."),
			secondsLeft: count.optional().describe("An estimate, while the job is running."),
		})
		.optional()
		.describe("Present if the job cannot know its number of rounds in advance. Show it instead of `rounds`."),
	/** Why the job failed, is waiting, or was rejected. */
	reason: z.string().optional(),
});

export const roundView = z.object({
	round: count,
	attempt: count,
	/**
	 * The coordinator's term number. Absent in a job without a coordinator, where the cohort is this node and
	 * its neighbors.
	 */
	term: count.optional(),
	coordinator: peerId.optional(),
	cohort: z.array(peerId),
	survivors: z.array(peerId),
	/**
	 * Participants proven by this round to have failed input validation. They are excluded from the job's
	 * aggregates.
	 */
	excluded: z.array(peerId).optional(),
	/** With plaintext robust aggregation, the survivors whose updates the rule discarded. */
	leftOut: z.array(peerId).optional(),
	/**
	 * Set if this node saw the round complete with the fast protocol of secure aggregation, which does not
	 * allow for dropouts.
	 */
	fast: z.boolean().optional(),
	trainingLoss: z.number().optional(),
	/** Metrics of the model at the start of the round. */
	...heldOutMetrics.shape,
	/** The epsilon that the job has spent so far at this organization. */
	epsilonSpent: z.number().nonnegative(),
	bytesSent: count,
	bytesReceived: count,
	seconds: z.number().nonnegative(),
	finishedAt: time,
});

/** Omitted values are measured or assumed. The result reports the values used. */
export const jobPlanRequest = z.strictObject({
	spec: jsonObject,
	/** The number of records at the largest organization. */
	records: z.int().min(1).max(MAX_RECORD_CAP).optional(),
	roundTripMs: z.number().min(0).max(60_000).optional(),
	megabitsPerSecond: z.number().min(0.01).max(1e6).optional(),
	...forecastKeys,
});

export const jobPlan = z.object({
	/** For a training job, the predicted model quality, or the reason that there is no forecast. */
	forecast: forecast.optional(),
	noForecast: z.string().optional(),
	/** Notices about the job's settings. */
	notices: z.array(z.string()).optional(),
	/** The protocol that the job uses or would use. Absent if none supports it. */
	protocol: z.string().optional(),
	/** Whether the job file leaves the choice of protocol to the proposer. */
	isChosen: z.boolean(),
	participants: count,
	records: count,
	roundTripMs: z.number(),
	megabitsPerSecond: z.number(),
	/** The cost estimate for each protocol, fastest first. Empty for training jobs, which have no choice of protocol. */
	protocols: z.array(
		z.union([
			z.object({
				protocol: z.string(),
				seconds: z.number(),
				cpuSeconds: z.number(),
				bytes: z.number(),
				/** The number of sequential communication rounds. */
				rounds: count,
			}),
			z.object({ protocol: z.string(), refused: z.string() }),
		]),
	),
});

const cohortSecurity = z.object({
	/** The number of participants in one sum. */
	participants: count,
	/**
	 * Only in a job of version 0.5.0 or earlier that set `aggregation.cohortSize`: the number of cohorts, each unmasked
	 * separately. The other fields describe the largest one.
	 */
	cohorts: count.optional(),
	assumedCorrupt: count,
	quorum: count,
	minimumSurvivors: count,
	/** Whether each participant shares masks with all others, or only with its neighbors on a ring. */
	graph: z.enum(["complete", "ring"]),
	/**
	 * The number of members that hold a share of each participant's secrets. `threshold` of them can
	 * reconstruct these.
	 */
	shareHolders: count,
	threshold: count,
	maskedNeighbours: count,
	/** On a ring: the survivors required in any two windows of half the masked neighbors. */
	windowSurvivors: count.optional(),
});
export type CohortSecurity = z.infer<typeof cohortSecurity>;

export const jobDetail = jobSummary.extend({
	submittedBy: z.string().optional().describe("Who submitted the job, if it was submitted on this node."),
	decidedBy: z.string().optional().describe("Who approved or rejected the job here, unless the policy did."),
	spec: jsonObject,
	term: count.optional(),
	coordinator: peerId.optional(),
	/** In a job without a coordinator, the peers whose models this node averages, with their weights. */
	neighbours: z.array(z.object({ peer: peerId, weight: z.number() })).optional(),
	/** The minimum fraction by which one exchange reduces the disagreement between models. */
	spectralGap: z.number().optional(),
	participants: z.array(
		z.object({
			peer: peerId,
			organization: z.string(),
			decision: z.enum(["pending", "accepted", "rejected"]),
			reason: z.string().optional(),
			absentColumns: z
				.array(z.string())
				.optional()
				.describe("The proposed columns that are missing from this member's file."),
			namedCategories: z
				.array(z.object({ column: z.string(), values: z.array(z.string()) }))
				.optional()
				.describe(
					"For training without noise, this member's frequent categories that the schema does not list.",
				),
			upgrade: upgradeNeeded.optional(),
		}),
	),
	/** The per-record privacy guarantee over all rounds. Absent without differential privacy. */
	promise: z
		.object({ mechanism: z.string(), epsilon: z.number(), delta: z.number(), ...unitFields })
		.optional(),
	limit: z
		.object({ epsilon: z.number(), delta: z.number() })
		.optional()
		.describe(
			"For a job of `althing train`: the epsilon and delta that were entered or approved on this node. They bound the total cost of this job and the other releases that its model depends on.",
		),
	/**
	 * What the job reveals, to whom, and with what protection. After the decision on the job, it is the
	 * statement as it was at that time.
	 */
	disclosure: statedDisclosureSchema.optional(),
	earlierVersion: z
		.string()
		.optional()
		.describe("The version under which the job was proposed, if it is earlier than the node's."),
	assumedCorrupt: count.optional().describe("The number of corrupt members that the statement allows for."),
	/** Keys that other organizations have tested exactly against this organization's records so far. */
	keysQueried: count.optional(),
	/** The number of parameters in the trained model. */
	parameters: count.optional(),
	/** The deliveries that the job reads at this organization, if data was added after registration. */
	deliveries: deliveryRange.optional(),
	/** Notices for this organization. */
	notices: z.array(z.string()).optional(),
	codedNotices: z
		.array(z.object({ code: z.string(), message: z.string() }))
		.optional()
		.describe(
			"The `notices` that have a code: `job.trainer_error`, which repeats an event, `job.records_omitted`, `job.earlier_version` and, for a job of an earlier version, `job.epsilon_exceeded`.",
		),
	resultSplit: z
		.object({
			round: count,
			certifiedHash: z
				.string()
				.optional()
				.describe("The result that a quorum certified, if this node knows it."),
			members: z.array(
				z.object({
					peer: peerId,
					organization: z.string(),
					resultHash: z
						.string()
						.optional()
						.describe("The hash of the member's result. Absent if the member has not reported it."),
					software: z.string().optional().describe("The version that the member announces."),
					build: z.string().optional().describe("The build that the member announces."),
				}),
			),
		})
		.optional()
		.describe("The last round for which participants computed different results from the same sum."),
	bucketNames: z
		.array(z.object({ bucket: z.string(), text: z.string() }))
		.optional()
		.describe(
			"The values in this organization's data that correspond to hashed categories. Only roles that can approve jobs see them.",
		),
	fileWarnings: z
		.array(z.string())
		.optional()
		.describe(
			"How this organization's file differs from the other members'. Only roles that can approve jobs see this.",
		),
	/** The local effect of approving the job. Present until this organization decides. */
	here: z
		.object({
			/** The reason why the job cannot be approved. */
			refusal: z.string().optional(),
			/** The dataset's budget before the job and after all of its rounds. */
			budget: z
				.object({
					epsilonBefore: z.number().nonnegative(),
					epsilonAfter: z.number().nonnegative(),
					epsilonLimit: z.number().positive(),
					/** The unit of privacy of the total spending after the job. `mixed` is not a guarantee per person. */
					unit: accountUnitSchema.optional(),
					delta: z.number(),
				})
				.optional(),
		})
		.optional(),
	history: z.array(roundView),
	/** Metrics of the final model, once it is evaluated. Its `round` equals `rounds`. */
	finalEvaluation: roundView.optional(),
	/** Present for a completed job that was planned on this node before it was proposed. */
	forecast: checkedForecast.optional(),
	/**
	 * The secure aggregation parameters, derived from the participants. Present once the job has started here.
	 */
	secureSum: cohortSecurity.optional(),
	ring: z
		.object({ bits: count, reason: z.string() })
		.optional()
		.describe(
			"For a large model, the number of bits per value in secure aggregation, and the reason for it.",
		),
	/** Id of the latest model, once a round has been agreed. */
	model: z.string().optional(),
	/** `promise` and the rounds' `epsilonSpent` are those of this job alone. */
	modelCost: modelCost.optional(),
	/** A query's result, once its round has been agreed. */
	answer: jsonObject.optional(),
	held: z
		.object({
			analyses: z.array(count).describe("The zero-based indices of these analyses."),
			message: z.string(),
			part: z.string().optional().describe("The ID of the job that runs the other analyses."),
			partState: jobState.optional(),
		})
		.optional()
		.describe(
			"The analyses of an unfinished study that a member is holding for manual review, or has declined.",
		),
	partialAnswer: jsonObject
		.optional()
		.describe(
			"Like `answer`, once `held.part` is completed. Each held analysis is refused with `study.held`.",
		),
	coverage: coverage.optional(),
	presentation: presentation.optional(),
	localMetrics: z
		.literal(true)
		.optional()
		.describe(
			"Set if the job has no global model. Its rounds then show this organization's own metrics, without noise.",
		),
});

export const submittedJob = jobSummary.extend({
	disclosure: jobDetail.shape.disclosure,
	notices: jobDetail.shape.notices,
	notes: z.array(z.string()).optional().describe("Informational notes, such as where the schema comes from."),
	cannotRun: z
		.object({ code: z.string(), message: z.string() })
		.optional()
		.describe(
			"The reason why this organization refuses the job, if the job cannot run without this organization.",
		),
	plan: trainingPlan
		.optional()
		.describe("For a training job without `model`, the model and settings that the node chose."),
});

export type SubmittedJob = z.infer<typeof submittedJob>;
/** The stage that a job has reached. */
export type JobState = z.infer<typeof jobState>;
/** A job's identity and progress, as `job.list` returns them. */
export type JobSummary = z.infer<typeof jobSummary>;
/** The parameters of `job.plan`: a job, and the conditions to assume for it. */
export type JobPlanRequest = z.infer<typeof jobPlanRequest>;
/** The result of `job.plan`: a job's estimated cost under each protocol, or its forecast accuracy. */
export type JobPlan = z.infer<typeof jobPlan>;
/** A job in full, as `job.show` returns it. */
export type JobDetail = z.infer<typeof jobDetail>;
/** One round of a job, with its metrics. */
export type RoundView = z.infer<typeof roundView>;
