/** The kernel's record of the noise in a value, and the privacy events that follow from it. */

import type { FastSet } from "#crypto/aggregation/fastSums.ts";
import { type PrivacyEvent, selfComposed } from "../accounting/events.ts";
import type { Partition } from "../budget/records.ts";
import { organizationCosts, type Protected } from "../budget/units.ts";
import { effectiveNoiseMultiplier } from "../integerNoise.ts";
import { slackDelta } from "../noiseShares.ts";
import { releaseEvent } from "../planning/severalSites.ts";
import { slackEpsilon } from "../slack.ts";

/** Discrete Gaussian noise on a sum over units of privacy. Sigma and the sensitivity are in integer units. */
export interface GaussianMechanism {
	/** The released quantity, such as "update". */
	readonly name: string;
	/** The partitions that the sum is over. Empty for public values, such as zeros. */
	readonly reads: readonly Partition[];
	readonly sigma: number;
	/** The L2 bound on one unit's effect at one participant. */
	readonly sensitivity: number;
	/** The noise is one participant's share of the noise in a secure sum. */
	readonly isShare?: boolean;
	/** The value is sent without a mask, so a charge that can be refunded does not pay for it. */
	readonly isUnmasked?: boolean;
	/** The rate of the secret Poisson sample of units; 1 by default. */
	readonly samplingRate?: number;
	/** See `Origin`. */
	readonly sampleId?: string | undefined;
	readonly tail?: number;
	/** The sensitivity already covers a person at all of their participants. */
	readonly coversSites?: boolean;
	/**
	 * With correlated noise, how often a unit takes part in the job. The sensitivity is then that of one participation over
	 * all the rounds that it affects.
	 */
	readonly participations?: number;
	/** For the replay audit: see `Mechanism.pool`. */
	readonly pool?: string;
}

/** Plain data, so that it can leave a worker thread with its value. */
export type Draw =
	| {
			readonly kind: "gaussian";
			readonly mechanism: GaussianMechanism;
			/** The number of runs of the mechanism, and of samples in all of them. */
			readonly runs: number;
			readonly samples: number;
			/** The total variation distance of one sample from the exact distribution. */
			readonly samplerDistance: number;
			/** A second draw on the same values. The value also has a variant without it, for the sum of `set` alone. */
			readonly topUp?: { readonly sigma: number; readonly set: FastSet };
	  }
	/** A mechanism that derives its own event from its parameters, such as a private selection. */
	| { readonly kind: "event"; readonly reads: readonly Partition[]; readonly event: PrivacyEvent }
	/** Values that got no noise. */
	| { readonly kind: "exact" }
	/** Noise that a listed protocol accounts for itself. Its charge is not checked. */
	| { readonly kind: "protocol"; readonly samplerDistance: number };

/** The public facts on which the cost of a draw depends. */
export interface Setting {
	/** The guarantee that the job or query states; undefined without differential privacy. */
	readonly promise: (Protected & { readonly epsilon: number }) | undefined;
	/** Absent if no noise is shared. `known` shares may be known to an attacker; without it, no fast sum is covered. */
	readonly shares?:
		| { readonly honest: number; readonly contributors: number; readonly known?: number }
		| undefined;
	/** With correlated noise, the participations that this release is the first to reveal. */
	readonly newParticipations?: number;
}

/** The kinds of secure sum. A round opens at most one sum, so one charge pays for either. */
export const SUMS = ["full", "fast"] as const;
type Sum = (typeof SUMS)[number];

/**
 * Returns what the draws cost a unit that the account counts in one partition. An organization is in both partitions, and
 * a person at several participants may be.
 * @throws AlthingError `privacy.noise_too_fine`, `privacy.bad_noise_plan`
 */
export function eventsIn(
	partition: Partition,
	draws: readonly Draw[],
	setting: Setting,
	sum: Sum = "full",
): PrivacyEvent[] {
	return drawsIn(partition, draws, setting).map((draw) =>
		draw.kind === "event" ? draw.event : gaussianEvent(draw, setting, sum),
	);
}

function drawsIn(partition: Partition, draws: readonly Draw[], { promise }: Setting) {
	const spansPartitions = promise?.coversOrganization === true || (promise?.person?.sitesPerPerson ?? 1) > 1;
	return draws
		.filter((draw) => draw.kind === "event" || draw.kind === "gaussian")
		.filter((draw) => {
			const { reads } = draw.kind === "event" ? draw : draw.mechanism;
			return spansPartitions ? reads.length > 0 : reads.includes(partition);
		});
}

type GaussianDraw = Extract<Draw, { kind: "gaussian" }>;

/** Returns the sigma of the noise in a sum that no attacker knows. */
function hiddenSigma({ mechanism, topUp }: GaussianDraw, { shares }: Setting, sum: Sum): number {
	const { sigma, isShare } = mechanism;
	if (!isShare || shares === undefined) return sigma;
	if (topUp === undefined) return sigma * Math.sqrt(shares.honest);
	if (sum === "full") return Math.hypot(sigma, topUp.sigma) * Math.sqrt(shares.honest);

	// A job with sums of two counts on no other share.
	if (shares.honest === 1) return sigma;

	const { members, tolerated } = topUp.set;
	const { known = Infinity, contributors } = shares;
	// If two sums could open, their difference could show this participant's input under its own noise alone.
	return known > tolerated || members > contributors ? sigma : sigma * Math.sqrt(members - known);
}

function gaussianEvent(draw: GaussianDraw, setting: Setting, sum: Sum): PrivacyEvent {
	const { mechanism, runs } = draw;
	const { promise, newParticipations = 1 } = setting;
	const { isShare, sensitivity, samplingRate = 1, coversSites, participations } = mechanism;
	const sigma = hiddenSigma(draw, setting, sum);
	const noiseMultiplier = effectiveNoiseMultiplier({ sigma, sensitivity });
	const count = participations === undefined ? runs : newParticipations;

	// Sampling an organization's records does not hide whether the organization took part.
	if (promise?.coversOrganization)
		return organizationCosts(selfComposed({ kind: "gaussian", noiseMultiplier }, count))[0]!.event;

	const sites = {
		mechanism: isShare ? "distributed_gaussian" : "site_gaussian",
		sitesPerPerson: coversSites ? 1 : promise?.person?.sitesPerPerson,
	};
	return selfComposed(releaseEvent(sites, samplingRate, noiseMultiplier), count);
}

/** Returns the largest total variation distance of any sample from its exact distribution. */
export function samplerDistanceOf(draws: readonly Draw[]): number {
	return Math.max(0, ...draws.map((draw) => ("samplerDistance" in draw ? draw.samplerDistance : 0)));
}

/**
 * Returns the delta that the draws add because their noise is not exactly Gaussian, or a sample too large. See {@link slackDelta}.
 * @param epsilon of the guarantee that the delta belongs to; by default, an account's
 */
export function slackIn(
	partition: Partition,
	draws: readonly Draw[],
	setting: Setting,
	epsilon = slackEpsilon(setting.promise?.epsilon ?? 0),
): number {
	const { promise, shares } = setting;
	let slack = 0;
	for (const draw of drawsIn(partition, draws, setting)) {
		if (draw.kind !== "gaussian") continue;
		const { sigma: sigmaLocal, isShare, tail = 0 } = draw.mechanism;
		const maximumContributors = isShare ? (shares?.contributors ?? 1) : 1;
		const { samples: length, samplerDistance } = draw;
		slack += tail * draw.runs * (promise?.person?.sitesPerPerson ?? 1);
		slack += slackDelta({
			sigmaLocal,
			sigmaTopUp: draw.topUp?.sigma,
			length,
			maximumContributors,
			samplerDistance,
			epsilon,
		});
	}
	return slack;
}
