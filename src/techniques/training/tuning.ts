/**
 * Private hyperparameter tuning on one organization's records. Each trial runs the whole job locally and is
 * scored by noisy sums over the test set.
 *
 * A trial costs the job's rounds on the training set and one Gaussian mechanism on the test set. Each
 * partition is charged its own `repeatAndSelect` event.
 */

import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import type { RoundCharge } from "../../jobs/charges.ts";
import type { Participation } from "../../jobs/participation.ts";
import { createTrainer, type Trainer, type TrainerOptions } from "../../learning/trainer.ts";
import { epsilonBounds } from "../../privacy/accounting/accountant.ts";
import { gaussian, type PrivacyEvent } from "../../privacy/accounting/events.ts";
import { repeatedSlackDelta } from "../../privacy/accounting/rdp/repeatAndSelect.ts";
import { latticeSlack, sigmaFor } from "../../privacy/integerNoise.ts";
import { requireCovered } from "../../privacy/kernel/coverage.ts";
import { type Draw, samplerDistanceOf } from "../../privacy/kernel/draws.ts";
import { Noise } from "../../privacy/kernel/noise.ts";
import type { Noised } from "../../privacy/kernel/opaque.ts";
import { Padding } from "../../privacy/kernel/padding.ts";
import { seal } from "../../privacy/kernel/sealing.ts";
import {
	accountedDelta,
	DELTA_RESERVE,
	MAX_SAMPLER_DISTANCE,
	requireSlackFits,
	slackEpsilon,
} from "../../privacy/slack.ts";
import { maxTrials, type TrialLaw } from "../../privacy/tuning/trialCount.ts";
import { type Trial, tunePrivately } from "../../privacy/tuning/tuning.ts";
import { disposing } from "../../resources.ts";
import type { JobSpec } from "./job/jobSchema.ts";
import { checkJobSpec, type ResolvedJobSpec, resolveJobSpec } from "./job/jobSpec.ts";
import type { SharedNoise } from "./job/privacyChoice.ts";
import { LocalTrainer } from "./local/contribution.ts";
import type { LocalData } from "./local/localData.ts";
import { ownSlack, totalCharges, trainingCharges } from "./plan/charges.ts";
import { fitsPublicBatch } from "./plan/declaredBatch.ts";
import { noiseLevelOf, planTraining } from "./plan/plan.ts";
import type { TrainingPlan } from "./plan/trainingPlan.ts";
import { initialState, withNetwork } from "./release/globalState.ts";
import { applyRelease } from "./release/release.ts";
import {
	MAX_SCORE_SUMS,
	measureFor,
	meritOf,
	SCORE_SENSITIVITY,
	scoreOfBest,
	scoreSums,
	type TuningMeasure,
} from "./tuningScore.ts";

/** The settings that may differ between candidates. None of them changes the cost of a trial. */
const tuningCandidateSchema = z
	.strictObject({
		serverLearningRate: z
			.number()
			.positive()
			.optional()
			.describe("Replaces the job's `training.serverLearningRate`."),
		momentum: z.number().min(0).lt(1).optional().describe("Replaces the job's `training.momentum`."),
		optimizer: z.enum(["sgd", "adam"]).optional().describe("Replaces the job's `training.optimizer`."),
		clippingNorm: z.number().positive().optional().describe("Replaces the job's `privacy.clippingNorm`."),
		clipping: z
			.enum(["flat", "per_layer", "automatic"])
			.optional()
			.describe("Replaces the job's `privacy.clipping`."),
	})
	.describe("The settings of the job that this candidate changes.");

export const tuningSchema = z.strictObject({
	candidates: z
		.array(tuningCandidateSchema)
		.min(1)
		.max(1000)
		.describe("The hyperparameter settings from which each trial draws one."),
	epsilon: z.number().min(0.01).max(100).describe("The record-level epsilon of the whole tuning."),
	delta: z.number().positive().max(1e-2).describe("The delta of the whole tuning."),
	meanTrials: z
		.number()
		.gt(1)
		.max(1000)
		.default(10)
		.describe("The mean number of trials. The actual number is secret."),
	shape: z
		.union([z.number().gt(-1).lte(1), z.literal("poisson")])
		.default(1)
		.describe("The distribution of the number of trials: 1 for geometric, 0 for logarithmic, or `poisson`."),
	score: z
		.enum(["auc", "accuracy"])
		.optional()
		.describe(
			"The metric that ranks a classifier's trials. The default is `accuracy`. Use `auc` if a class is rare, because accuracy then cannot separate good models from useless ones. Regression trials are ranked by their loss.",
		),
});

type TuningCandidate = z.infer<typeof tuningCandidateSchema>;
export type Tuning = z.infer<typeof tuningSchema>;

/** A single organization, which adds all the noise. */
const ALONE: Participation = { participants: 1, corruption: 0, minimumSurvivors: 1 };
const WIDTH = 1e-3;

export interface TuningPlan {
	/** One job per candidate, with the epsilon of one trial. */
	readonly jobs: readonly ResolvedJobSpec[];
	readonly law: TrialLaw;
	readonly measure: TuningMeasure;
	readonly scoreSigma: number;
	/** The charges to record before the first trial. */
	readonly charges: readonly RoundCharge[];
	/**
	 * The probability of more trials is charged to delta. The outcome is revealed only when this many would
	 * have finished.
	 */
	readonly maxTrials: number;
}

/** Part of delta for more trials than {@link TuningPlan.maxTrials}. */
const TRIALS_SHARE = 2 ** -14;
/** The total variation distance of a score's noise from the ideal. */
const SCORE_DISTANCE = latticeSlack({ length: MAX_SCORE_SUMS }) + MAX_SAMPLER_DISTANCE;

/**
 * Calibrates a trial's noise so that the whole tuning stays within its epsilon and delta.
 * @throws AlthingError `tuning.unsupported` unless the job's rounds are plain sampled sums and the score fits,
 *   `tuning.unreachable_target`, `job.batch_too_small`, `job.invalid`, and as {@link planTraining}
 */
export function planTuning(spec: JobSpec, tuning: Tuning, trainingRows: number): TuningPlan {
	requireSampledSums(spec);
	if (!fitsPublicBatch(spec, trainingRows)) {
		throw new AlthingError(
			"job.batch_too_small",
			"training.expectedBatch is smaller than the batch that this organization samples. For tuning, set it to about samplingRate x this organization's records.",
		);
	}
	const { meanTrials, shape } = tuning;
	const epsilon = usableEpsilon(spec, tuning);
	const law = { meanTrials, shape };
	const delta = accountedDelta(tuning.delta);
	const costs = (event: PrivacyEvent): number =>
		epsilonBounds({ kind: "repeatAndSelect", event, ...law }, delta).upper;
	// All candidates have the same privacy cost.
	const eventAt = (trialEpsilon: number): PrivacyEvent => {
		const job = variantOf(spec, {}, { epsilon: trialEpsilon, delta: tuning.delta });
		return trainingPart(job, planTraining(job, ALONE));
	};
	const trialEpsilon = largest((value) => costs(eventAt(value)) <= epsilon, 0.01, Math.min(100, epsilon));
	const scoreMultiplier = 1 / largest((value) => costs(gaussian(1 / value)) <= epsilon, 1e-6, 20);
	const jobs = tuning.candidates.map((candidate) =>
		variantOf(spec, candidate, { epsilon: trialEpsilon, delta: tuning.delta }),
	);
	const [first] = jobs as [ResolvedJobSpec];
	const plan = planTraining(first, ALONE);
	const scoreSigma = sigmaFor({ noiseMultiplier: scoreMultiplier, sensitivity: SCORE_SENSITIVITY });
	let slack = 0;
	for (let round = 0; round < first.training.rounds; round++)
		slack += trainingCharges(first, plan, ALONE, {
			round,
			level: noiseLevelOf(plan, round, first.training.rounds, {}),
			// This bounds every candidate's samplers, whatever their sigma. runTuning enforces it.
			samplerDistance: MAX_SAMPLER_DISTANCE,
			newCycles: 0,
		})[0]!.extraDelta;
	const scoreSlack = (1 + Math.exp(slackEpsilon(epsilon))) * SCORE_DISTANCE;
	const tail = TRIALS_SHARE * tuning.delta;
	requireSlackFits(tuning, tuningSlack(first, plan, { ...tuning, epsilon }));

	const charge = (partition: RoundCharge["partition"], event: PrivacyEvent, each: number): RoundCharge => ({
		partition,
		event: { kind: "repeatAndSelect", event, ...law },
		extraDelta: repeatedSlackDelta(meanTrials, each) + tail,
	});
	return {
		jobs,
		law,
		measure: measureFor(plan, tuning.score),
		scoreSigma,
		charges: [
			charge("train", trainingPart(first, plan), slack),
			charge("heldOut", gaussian(scoreMultiplier), scoreSlack),
		],
		maxTrials: maxTrials(law, tail),
	};
}

/**
 * Returns the epsilon to calibrate for. Slack grows with e^epsilon, and outgrows a usual delta above about 40. A guarantee at
 * a smaller epsilon implies the stated one.
 */
function usableEpsilon(spec: JobSpec, tuning: Tuning): number {
	const job = variantOf(spec, {}, { epsilon: tuning.epsilon, delta: tuning.delta });
	const plan = planTraining(job, ALONE);
	// The other half is for the trials' own plan, whose vector may be longer.
	const limit = (DELTA_RESERVE * tuning.delta) / 2;
	return largest((epsilon) => tuningSlack(job, plan, { ...tuning, epsilon }) <= limit, 0.01, tuning.epsilon);
}

/** Returns the slack that the guarantee of the whole tuning needs. */
function tuningSlack(
	job: ResolvedJobSpec,
	plan: TrainingPlan,
	{ epsilon, delta, meanTrials }: Tuning,
): number {
	const ofTrial = ownSlack(job, plan, ALONE, epsilon) + (1 + Math.exp(epsilon)) * SCORE_DISTANCE;
	return repeatedSlackDelta(meanTrials, ofTrial) + TRIALS_SHARE * delta;
}

export interface Tuned {
	/** The index of the chosen candidate; undefined if no trial was drawn. */
	readonly candidate: number | undefined;
	/** The chosen trial's noisy score, in the plan's measure. As the best of several, it is optimistic by about its noise. */
	readonly score?: number | undefined;
	/** An interval that contains the chosen trial's true score with at least 95% confidence. */
	readonly scoreInterval?: [low: number, high: number] | undefined;
}

/**
 * Times a trial and discards its result. The duration determines when the outcome may be revealed.
 * @returns milliseconds
 */
export async function rehearse(
	plan: TuningPlan,
	data: LocalData,
	options: Omit<TrainerOptions, "model">,
): Promise<number> {
	const [job] = plan.jobs as readonly [ResolvedJobSpec];
	await using trainer = disposing(await createTrainer({ ...options, model: planTraining(job, ALONE).model }));
	return await new Padding().rehearsedMs("trial", () => trialOf(job, plan, data, trainer));
}

/**
 * Runs the trials, which must already be charged. The duration reveals their number and must stay private.
 */
export async function runTuning(
	plan: TuningPlan,
	data: LocalData,
	options: Omit<TrainerOptions, "model">,
): Promise<Noised<Tuned>> {
	const { jobs, law, charges, measure, scoreSigma: sigma } = plan;
	const model = planTraining(jobs[0]!, ALONE).model;
	await using trainer = disposing(await createTrainer({ ...options, model }));
	const candidates = jobs.map((_, index) => index) as [number, ...number[]];
	const trial = (index: number) => trialOf(jobs[index]!, plan, data, trainer);
	const best = await tunePrivately({ candidates, law, trial });
	const scored = best?.output && scoreOfBest(measure, best.output, { sigma, meanTrials: law.meanTrials });
	// Each trial has been checked against the event that these repeat.
	const draws = charges.map(
		({ partition, event }) => ({ kind: "event", reads: [partition], event }) as const,
	);
	return seal({ candidate: best?.candidate, ...scored }, draws);
}

/** @returns in `output` the trial's noisy sums, unless it diverged */
async function trialOf(
	spec: ResolvedJobSpec,
	tuning: TuningPlan,
	data: LocalData,
	trainer: Trainer,
): Promise<Trial<Float64Array | undefined>> {
	const plan = planTraining(spec, ALONE);
	// Pass no test records, so that the rounds' evaluations reveal nothing about them.
	const { heldOut } = data;
	const none = { ...heldOut, rows: 0, features: new Float32Array(0), labels: new Float32Array(0) };
	const siteTrainer = new LocalTrainer({ spec, plan, data: { train: data.train, heldOut: none }, trainer });
	const drawn: Draw[] = [];
	let state = initialState(spec, plan, "tuning", randomBytes(32));
	try {
		for (let round = 0; round < spec.training.rounds; round++) {
			const { vector: sum, draws } = await siteTrainer.contribute(round, state);
			drawn.push(
				...draws.filter((draw) => draw.kind !== "gaussian" || draw.mechanism.reads.includes("train")),
			);
			({ state } = applyRelease({ spec, plan, round, state, sum, survivors: 1 }));
		}
		state = withNetwork(plan, state);
	} catch (error) {
		// Divergence depends only on released values, so this counts as an ordinary trial with the worst score.
		if (error instanceof AlthingError && error.code === "learning.not_finite")
			return { score: Number.NEGATIVE_INFINITY, output: undefined };
		throw error;
	}
	const sums = await scoreSums(tuning.measure, { spec, plan, trainer }, state.parameters, heldOut);
	const noise = new Noise();
	noise.add(sums, {
		name: "trial score",
		reads: ["heldOut"],
		sensitivity: SCORE_SENSITIVITY,
		sigma: tuning.scoreSigma,
	});

	requireCharged([...drawn, ...noise.draws], tuning);
	return { score: meritOf(sums), output: sums };
}

/** Checks a trial's noise against the events that the tuning's charges repeat. */
function requireCharged(draws: readonly Draw[], { charges, jobs }: TuningPlan): void {
	const costs = charges.flatMap(({ event, ...cost }) =>
		event.kind === "repeatAndSelect" ? { ...cost, event: event.event } : [],
	);
	requireCovered(draws, costs, { promise: jobs[0]!.privacy as SharedNoise });
	if (samplerDistanceOf(draws) <= MAX_SAMPLER_DISTANCE) return;
	throw new AlthingError(
		"privacy.misuse",
		"A sampler deviates from its exact distribution by more than the privacy charge for tuning allows.",
	);
}

function trainingPart(job: ResolvedJobSpec, plan: TrainingPlan): PrivacyEvent {
	return totalCharges(job, plan).find(({ partition }) => partition === "train")!.event;
}

/** The job with a candidate's settings, and with the privacy of one trial. @throws AlthingError `job.invalid` */
function variantOf(
	spec: JobSpec,
	candidate: TuningCandidate,
	privacy: { readonly epsilon: number; readonly delta: number },
): ResolvedJobSpec {
	const { clippingNorm, clipping, ...training } = candidate;
	const given = Object.fromEntries(
		Object.entries({ clippingNorm, clipping }).filter(([, value]) => value !== undefined),
	);
	return resolveJobSpec(
		checkJobSpec({
			...spec,
			training: { ...spec.training, ...training },
			// A trial scores only the global model.
			personalization: undefined,
			privacy: { ...spec.privacy, ...given, ...privacy },
		}),
	);
}

function requireSampledSums({ privacy, model }: JobSpec): void {
	if (model.start !== undefined)
		throw new AlthingError("tuning.unsupported", "Tuning starts from random parameters. Remove model.start.");
	const fits =
		privacy.mechanism === "distributed_gaussian" &&
		privacy.unit === "record" &&
		privacy.correlation === "none" &&
		privacy.noiseSchedule !== "adaptive" &&
		privacy.clipping !== "adaptive";
	if (fits) return;
	throw new AlthingError(
		"tuning.unsupported",
		"Tuning requires privacy.mechanism distributed_gaussian with privacy.unit record, and does not support correlated noise, adaptive noise or adaptive clipping.",
	);
}

/** Finds the largest value that is good, within 0.1%. `good` must be monotonic. */
function largest(good: (value: number) => boolean, least: number, most: number): number {
	if (good(most)) return most;
	if (!good(least)) {
		throw new AlthingError(
			"tuning.unreachable_target",
			"Even the noisiest trials exceed this epsilon and delta. Allow a larger budget or fewer trials.",
		);
	}
	let [low, high] = [least, most];
	while (high > low * (1 + WIDTH)) {
		const middle = Math.sqrt(low * high);
		if (good(middle)) low = middle;
		else high = middle;
	}
	return low;
}
