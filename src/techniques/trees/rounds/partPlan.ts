/** The integer scale, sensitivity and noise of one part of a round's vector, in a ring of 32 or 64 bits. */

import { knownShares, type Participation } from "#src/jobs/participation.ts";
import { MAX_SIGMA } from "#src/privacy/integerNoise.ts";
import { planNoiseShares } from "#src/privacy/noiseShares.ts";
import type { ResolvedTreeJob } from "../job/treeJob.ts";
import type { StepSize } from "../state/step.ts";

export interface PartPlan {
	readonly length: number;
	/** The integer units per record or person, or per organization if the privacy unit is `client`. */
	readonly scale: number;
	/** L2, in integer units. */
	readonly sensitivity: number;
	/** Both are 0 without noise. Sigma is per participant, in integer units. */
	readonly noiseMultiplier: number;
	readonly sigmaLocal: number;
}

export interface Part extends StepSize {
	/** The number of records or persons at each participant that the sums need room for. */
	readonly records: number;
	readonly noiseMultiplier: number;
}

export interface Room {
	/** The bound on the participants' total, and also on its noise, in integer units. */
	readonly sumBound: number;
	/** How much further floating-point error can move two neighboring vectors apart, in records and in L2 norm. */
	readonly arithmeticError: number;
}

export const NOISE_TAIL = 12;
const MAX_SCALE = 2 ** 16;
/** The smallest sigma that the proof for distributed noise covers. */
const MIN_SIGMA = 4;
/** Generous margins for floating-point error in a record's norm and in the rounding of a coordinate. */
const LENGTH_MARGIN = 1 + 2 ** -20;
const ROUNDING_MARGIN = 1 + 2 ** -4;

/**
 * The positive half of the 32-bit ring, divided equally between the sums and their noise. Coordinates are so small that
 * {@link ROUNDING_MARGIN} covers their floating-point error.
 */
export const NARROW_ROOM: Room = { sumBound: 2 ** 30, arithmeticError: 0 };

/**
 * The same for 64 bits, where a participant's noisy integers must also be exact in doubles.
 *
 * Histograms are exact, but a coordinate is a scaled inner product of up to `cells` of their values. Its error is at most
 * (cells + 4) 2^-53 times the sum of its terms' magnitudes. Those sums have an L2 norm of at most `records`, since each
 * record adds at most 1 to it. Both neighbors have such an error.
 */
export function wideRoom({ participants }: Participation, records: number, cells: number): Room {
	return {
		sumBound: Math.min(participants * 2 ** 52, 2 ** 62),
		arithmeticError: 2 * (cells + 4) * 2 ** -53 * records,
	};
}

export function protectsOrganizations({ privacy }: ResolvedTreeJob): boolean {
	return privacy.mechanism !== "none" && privacy.unit === "client";
}

/** Plans the finest integer scale at which the participants' sums and their noise fit, if there is one. */
export function planPart(
	spec: ResolvedTreeJob,
	who: Participation,
	{ length, touched, records, noiseMultiplier }: Part,
	room: Room,
): PartPlan | undefined {
	const { participants, minimumSurvivors } = who;
	const [units, changed] = protectsOrganizations(spec) ? [1, length] : [records, touched];
	const counts =
		spec.privacy.mechanism === "site_gaussian"
			? { minimumSurvivors: 1, knownShares: 0, maximumContributors: 1 }
			: { minimumSurvivors, knownShares: knownShares(who), maximumContributors: participants };
	for (
		let scale = Math.min(MAX_SCALE, Math.floor(room.sumBound / (participants * units)));
		scale >= 1;
		scale >>= 1
	) {
		const reach = scale * (LENGTH_MARGIN + room.arithmeticError) + Math.sqrt(changed) * ROUNDING_MARGIN;
		if (noiseMultiplier === 0) return { length, scale, sensitivity: reach, noiseMultiplier, sigmaLocal: 0 };
		const sensitivity = Math.max(reach, (MIN_SIGMA * Math.sqrt(counts.minimumSurvivors)) / noiseMultiplier);
		const { sigmaLocal } = planNoiseShares({ ...counts, noiseMultiplier, sensitivity });
		if (sigmaLocal <= MAX_SIGMA && NOISE_TAIL * sigmaLocal * Math.sqrt(participants) < room.sumBound)
			return { length, scale, sensitivity, noiseMultiplier, sigmaLocal };
	}
	return undefined;
}
