/**
 * Privacy planning and empirical privacy audits. A noise multiplier is the standard deviation divided by the
 * L2 sensitivity.
 */

import { z } from "zod";
import { MAX_SITES_PER_PERSON } from "#src/jobs/keys/privacyUnit.ts";
import type { CallContext } from "../call.ts";
import { jsonObject, shortName, time } from "../common.ts";
import { allocationStrategies } from "./allocationStrategies.ts";

const positive = z.number().positive().finite();
const probability = z.number().gt(0).lte(1);
const rounds = z.int().min(1).max(10_000_000);
const sitesPerPerson = z
	.int()
	.min(1)
	.max(MAX_SITES_PER_PERSON)
	.optional()
	.describe(
		"The maximum number of participants that hold the same person, under distributed noise; 1 by default",
	);
const target = { epsilon: positive.max(1000), delta: z.number().gt(0).lt(1), sitesPerPerson };
/** Infinite values are omitted, because JSON cannot represent them. */
const nonnegative = z.number().nonnegative();

const strategy = z.enum(allocationStrategies);

export const planRequest = z.strictObject({
	...target,
	strategy: strategy.default("optimal"),
	/** For the geometric strategy: the ratio between the budget shares of consecutive rounds. */
	ratio: positive.default(1.05),
	phases: z
		.array(
			z.strictObject({
				name: z.string().min(1).max(63),
				rounds: rounds.default(1),
				samplingProbability: probability.default(1),
				/** In the same units as the noise. */
				sensitivity: positive.default(1),
				/** Utility lost per round for each unit of noise variance. */
				weight: positive.default(1),
			}),
		)
		.min(1)
		.max(64),
});

export const allocation = z.object({
	phases: z.array(
		z.object({
			name: z.string(),
			rounds,
			noiseMultiplier: positive,
			sigma: positive,
			/** The cost of this phase in isolation. Epsilons of different phases must not be added. */
			epsilonAlone: nonnegative,
		}),
	),
	epsilon: nonnegative,
	delta: z.number(),
	loss: nonnegative,
});

/** Rounds of DP-SGD with Poisson sampling and Gaussian noise. */
export const roundsRequest = z.strictObject({
	dataset: shortName,
	samplingProbability: probability,
	noiseMultiplier: positive,
	rounds,
	sitesPerPerson,
});

export const cost = z.object({
	/** The epsilon spent so far, at the account's delta. `after` also includes the estimated rounds. */
	before: nonnegative,
	after: nonnegative,
	cost: nonnegative,
	/** The delta at which the epsilons are stated. */
	delta: nonnegative.optional(),
	/** Whether the rounds fit in the dataset's account and in all of its ancestors. */
	fits: z.boolean(),
	/** The maximum number of such rounds that fit in the dataset's account. */
	largestRounds: z.int().nonnegative(),
});

export const forecastRequest = z.strictObject({
	dataset: shortName,
	/** The recent period from which spending is extrapolated. */
	windowDays: z
		.number()
		.min(1 / 24)
		.max(3650)
		.default(30),
});

export const forecastView = z.object({
	/** The limit, minus any delegated budget. */
	epsilonLimit: nonnegative,
	epsilonSpent: nonnegative,
	/** The delta at which the epsilons are stated. */
	delta: nonnegative.optional(),
	recentCharges: z.int().nonnegative(),
	/** Absent when nothing was charged in the window, or the budget lasts beyond the horizon. */
	exhaustedAt: time.optional(),
	course: z.array(z.object({ at: time, epsilon: nonnegative })),
});

/** Omits datasets that were not charged in the window or whose budget lasts beyond the horizon. */
export const exhaustion = z.object({
	accounts: z.array(
		z.object({
			account: z.string(),
			exhaustedAt: time,
			limitedBy: z.string().optional().describe("The ancestor account whose limit is reached first"),
		}),
	),
});

export const optimizeRequest = z.strictObject({
	...target,
	/** The total over all organizations. It must be public, or a public estimate. */
	records: z.int().min(1).max(1e12),
	parameters: z.int().min(1).max(1e9),
	/** The maximum acceptable noise-to-signal ratio. */
	utilityLimit: positive.default(1),
	clipping: z
		.array(z.strictObject({ norm: positive, signal: positive }))
		.min(1)
		.max(16)
		.default([{ norm: 1, signal: 0.3 }]),
	/** The maximum number of per-example gradients in the whole job. Defaults to 100 epochs. */
	largestWork: positive.optional(),
	samplingProbabilities: z.array(probability).min(1).max(16).default([0.001, 0.005, 0.02, 0.1, 0.5]),
	rounds: z.array(rounds).min(1).max(16).default([30, 100, 300, 1000, 3000]),
	/** Additional epsilons for which to find the best setting. */
	frontier: z.array(positive.max(1000)).max(16).default([]),
});

const setting = z.object({
	samplingProbability: probability,
	rounds,
	clippingNorm: positive,
	noiseMultiplier: positive,
	noiseToSignal: nonnegative,
});

export const optimization = z.object({
	best: setting,
	meetsLimit: z.boolean(),
	/** If greater than 1, the factor by which the noise-to-signal ratio exceeds `utilityLimit`. */
	excess: nonnegative,
	/** The record count or epsilon that would meet the limit, with everything else unchanged. */
	wouldMeet: z.object({ records: z.int(), epsilon: positive.optional() }).optional(),
	/** The Pareto frontier of epsilon and noise. */
	frontier: z.array(setting.extend({ epsilon: positive })),
});

export const auditRequest = z.strictObject({
	dataset: shortName,
	/** The job spec, from a file or from `job.show`. Its dataset name is replaced by `dataset`. */
	spec: jsonObject,
	/** The attacker's view: every round's aggregate, or only the final model. */
	attacker: z.enum(["sums", "model"]).default("sums"),
	canaries: z.int().min(50).max(100_000).default(2000),
	/** The number of rounds to run. Defaults to the job's rounds, up to 200 unless its optimizer is automatic. */
	rounds: z.int().min(1).max(10_000).optional(),
	/**
	 * The assumed number of participants, of which `corruption` are corrupt. With three or more, the attacker
	 * is a participant and knows its own noise. Defaults to 3, or to 1 for a single-organization job.
	 */
	participants: z.int().min(1).max(64).optional(),
	corruption: z.int().min(0).max(63).default(0),
	/** The probability of reporting a violation for a correct mechanism. */
	significance: z.number().gt(0).lt(0.5).default(0.01),
});

const rate = z.object({ measured: z.number(), lower: z.number(), upper: z.number() });

export const auditView = z.object({
	canaries: z.int(),
	rounds,
	significance: z.number(),
	delta: z.number(),
	claimedEpsilon: nonnegative,
	/** The empirical lower bound on epsilon, which is the larger of the two tests' bounds. */
	epsilonLower: nonnegative,
	violated: z.boolean(),
	inconclusive: z
		.boolean()
		.describe(
			"Whether there were too few canaries or rounds to refute the claim, even if the job had added no noise.",
		),
	ceiling: z
		.object({
			epsilonLower: nonnegative,
			oneRunEpsilon: nonnegative,
			gaussianEpsilon: nonnegative.optional(),
		})
		.describe(
			"The largest `epsilonLower`, `oneRun.epsilonLower` and `independent.gaussianEpsilonLower` that this audit could have shown.",
		),
	oneRun: z.object({
		guesses: z.int(),
		correct: z.int(),
		epsilonLower: nonnegative,
		refutesClaim: z.boolean(),
	}),
	independent: z.object({
		epsilonLower: nonnegative,
		gaussianEpsilonLower: nonnegative,
		refutesClaim: z.boolean(),
		truePositiveRate: rate,
		falsePositiveRate: rate,
	}),
});

/** Plans and audits on a worker thread. Nothing is charged. */
export interface PrivacyService {
	plan(params: z.output<typeof planRequest>, context: CallContext): Promise<z.input<typeof allocation>>;
	/** Throws `data.not_found`, as `forecast` and `audit` do. */
	cost(params: z.output<typeof roundsRequest>, context: CallContext): Promise<z.input<typeof cost>>;
	forecast(
		params: z.output<typeof forecastRequest>,
		context: CallContext,
	): Promise<z.input<typeof forecastView>>;
	/** Returns a forecast for each dataset whose budget will run out. */
	exhaustion(params: { windowDays: number }, context: CallContext): Promise<z.input<typeof exhaustion>>;
	optimize(
		params: z.output<typeof optimizeRequest>,
		context: CallContext,
	): Promise<z.input<typeof optimization>>;
	/** Throws `job.invalid`, `audit.unsupported`; a violation is a result, not an error. */
	audit(params: z.output<typeof auditRequest>, context: CallContext): Promise<z.input<typeof auditView>>;
}
