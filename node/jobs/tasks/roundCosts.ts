/** Derives what a round costs from the job's plan and the noise that was drawn. roundCharges.ts pays it. */

import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { disclosureOf, traitsOf } from "#src/catalog/techniques.ts";
import { exactItems } from "#src/jobs/disclosure.ts";
import type { JobPlan } from "#src/jobs/jobPlan.ts";
import { knownShares, type Participation } from "#src/jobs/participation.ts";
import type { SumPlan } from "#src/jobs/sumRounds.ts";
import { mayRunFastRounds } from "#src/jobs/traits.ts";
import type { ChargeRequest } from "#src/privacy/budget/charges.ts";
import { STANDING } from "#src/privacy/budget/settlement.ts";
import { withUnit } from "#src/privacy/budget/units.ts";
import { type Draw, type Setting, samplerDistanceOf } from "#src/privacy/kernel/draws.ts";
import { TABLE_SAMPLER_DISTANCE } from "#src/privacy/slack.ts";
import { mayOmitRecords } from "./hardLimit.ts";

export interface ChargedJob {
	readonly jobId: string;
	readonly spec: ResolvedSpecification;
	readonly submitter: PeerId;
	readonly participation: Participation;
	readonly plan: JobPlan & Pick<SumPlan, "paidParticipations" | "foresee">;
	/** The charter's minimum number of records. */
	readonly minimumRecords: number;
}

/** Whether a contribution has none of this node's records, and so costs nothing. */
export function isNoiseAlone({ spec }: ChargedJob, draws: readonly Draw[]): boolean {
	const readsNothing = (draw: Draw) => draw.kind === "gaussian" && draw.mechanism.reads.length === 0;
	return draws.length > 0 && draws.every(readsNothing) && mayOmitRecords(spec);
}

/**
 * With participants to spare, a fast session draws its noise in other sizes than a full one. A charge that is used again
 * after a restart must cover either, so it takes the bound of all sizes.
 */
export function chooseSamplerDistance({ spec, participation }: ChargedJob, draws: readonly Draw[]): number {
	const traits = traitsOf(spec);
	const hasSpare = !traits.fixedSet && participation.participants > participation.minimumSurvivors;
	const bound = hasSpare && mayRunFastRounds(traits) ? TABLE_SAMPLER_DISTANCE : 0;
	return Math.max(samplerDistanceOf(draws), bound);
}

/** The plans that have passed, because building a statement in every round is slow. */
const accounted = new WeakSet<JobPlan>();

/**
 * Call it before a job gets any record.
 * @throws AlthingError `privacy.unpaid` unless the job has a charge, or states that it reveals exact values
 */
export function requireAccounted({ spec, plan }: Pick<ChargedJob, "spec" | "plan">): void {
	if (accounted.has(plan)) return;
	const isExact = traitsOf(spec).promise === undefined;
	if ((isExact ? exactItems(disclosureOf(spec)) : plan.total).length === 0)
		throw new AlthingError(
			"privacy.unpaid",
			"The job was not given access to any records, because it has no budget charge and declares no exact disclosure. This is a bug in the technique; please report it.",
		);
	accounted.add(plan);
}

/** Returns the public facts from which the kernel derives what a round's noise costs. */
export function settingOf(
	{ spec, participation }: Pick<ChargedJob, "spec" | "participation">,
	newParticipations: number,
): Setting {
	const known = knownShares(participation);
	const shares = {
		honest: participation.minimumSurvivors - known,
		contributors: participation.participants,
		known,
	};
	return { promise: traitsOf(spec).promise, shares, newParticipations };
}

/** Returns the ledger's requests for what the plan says that a release costs. */
export function listChargeRequests(
	{ plan, spec, jobId, submitter }: ChargedJob,
	release: Parameters<ChargedJob["plan"]["charges"]>[0],
	chargeId: string,
	attempt: number,
): ChargeRequest[] {
	const requests = plan.charges(release).map(({ standing = false, ...cost }) => ({
		...cost,
		dataset: spec.data.set,
		jobId,
		round: release.round,
		attempt,
		chargeId: `${chargeId}/${cost.partition}${standing ? STANDING : ""}`,
		analyst: submitter,
	}));
	return withUnit(requests, traitsOf(spec).promise);
}
