/**
 * Calibrates the noise of an MPC job.
 *
 * A program declares its noised vectors and their L2 sensitivities. With K such vectors, each gets noise of z
 * sqrt(K) times its sensitivity, where z is the noise multiplier for the job's epsilon and delta. Together
 * they cost as much as one Gaussian mechanism with multiplier z. Every result includes
 * all parties' inputs, so the honest parties' noise is always present.
 */
import { AlthingError } from "#crypto/error.ts";
import { countNorms } from "../../data/persons/contributions.ts";
import { type ContributionChoice, contributionBoundsOf } from "../../jobs/keys/contributionBounds.ts";
import { knownShares, type Participation } from "../../jobs/participation.ts";
import { calibrateNoiseMultiplier } from "../../privacy/accounting/calibration.ts";
import { gaussian } from "../../privacy/accounting/events.ts";
import { planNoiseShares, slackDelta } from "../../privacy/noiseShares.ts";
import { accountedDelta, MAX_SAMPLER_DISTANCE, slackEpsilon } from "../../privacy/slack.ts";
import type { MpcJob } from "./specification.ts";
import type { NoisedVector } from "./stageCircuit.ts";
import type { NoiseShare, PlannedStage } from "./stagePlan.ts";

type StageNoise = Pick<PlannedStage, "noise" | "event" | "extraDelta">;

const NO_NOISE: StageNoise = { noise: [], event: undefined, extraDelta: 0 };
/** Noise shares are doubles, which hold every integer up to 64 times this. */
const MAX_SIGMA = 2 ** 47;

/**
 * Returns the noise and the privacy cost of a program's outputs.
 * @param vectors those that the program noises
 * @throws AlthingError `privacy.*`, `mpc.number_too_large`
 */
export function plannedNoise(
	privacy: MpcJob["privacy"],
	who: Participation,
	vectors: readonly NoisedVector[],
): StageNoise {
	if (privacy.mechanism === "none" || vectors.length === 0) return NO_NOISE;
	const { epsilon, delta } = privacy;
	const noiseMultiplier = calibrateNoiseMultiplier({
		epsilon,
		delta: accountedDelta(delta),
		samplingProbability: 1,
		steps: 1,
	});
	const records = recordsPerUnit(privacy);
	const noise = vectors.map((vector) =>
		shareOf(
			{ ...vector, sensitivity: vector.sensitivity * records },
			noiseMultiplier * Math.sqrt(vectors.length),
			who,
		),
	);
	return {
		noise,
		event: gaussian(noiseMultiplier),
		extraDelta: slackDelta({
			sigmaLocal: Math.min(...noise.map(({ sigmaLocal }) => sigmaLocal)),
			length: noise.reduce((sum, { length }) => sum + length, 0),
			maximumContributors: who.participants,
			samplerDistance: MAX_SAMPLER_DISTANCE,
			epsilon: slackEpsilon(epsilon),
		}),
	};
}

/**
 * Returns the sensitivity to one unit of privacy, in multiples of a record's. A person's rows add up within a group
 * and across participants, and are orthogonal across groups.
 */
function recordsPerUnit(privacy: ContributionChoice): number {
	const bounds = contributionBoundsOf(privacy);
	return bounds === undefined ? 1 : bounds.sitesPerPerson * Math.sqrt(countNorms(bounds).l2Squared);
}

function shareOf(vector: NoisedVector, noiseMultiplier: number, who: Participation): NoiseShare {
	const { sigmaLocal } = planNoiseShares({
		noiseMultiplier,
		sensitivity: vector.sensitivity,
		minimumSurvivors: who.participants,
		knownShares: knownShares(who),
		maximumContributors: who.participants,
	});
	if (sigmaLocal <= MAX_SIGMA) return { ...vector, sigmaLocal };
	throw new AlthingError(
		"mpc.number_too_large",
		"The noise is too large to compute with. Raise privacy.epsilon, or lower privacy.rowsPerPerson or privacy.sitesPerPerson.",
	);
}
