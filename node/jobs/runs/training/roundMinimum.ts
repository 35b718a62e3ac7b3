/** How many participants a round of secure aggregation needs. */

import { AlthingError } from "../../../../crypto/error.ts";
import type { PeerId } from "../../../../crypto/primitives/identity.ts";
import type { AssignedCohort } from "../../../../protocols/aggregation/sum/treeProtocol.ts";
import { quorum } from "../../../../protocols/decision/index.ts";
import type { Charter } from "../../../../protocols/federation/index.ts";
import type { ResolvedSpecification } from "../../../../src/catalog/specification.ts";
import { participationOf } from "../../admission/selection.ts";
import { corruptionIn } from "../../admission/sumProtection.ts";
import type { Lineup } from "../run.ts";

/** Returns the number that can both decide a sum and fill it. */
export function neededForRound(
	spec: ResolvedSpecification,
	charter: Charter,
	participants: readonly PeerId[],
	minimumSurvivors: number,
): number {
	const corruption = corruptionIn(spec, charter, participants.length);
	return Math.max(quorum({ members: participants, corruption }), minimumSurvivors);
}

/** See `RunKind.lacks`. */
export function lackedForRounds(
	gone: readonly PeerId[],
	{ spec, charter, participants }: Lineup,
): readonly PeerId[] {
	try {
		const { minimumSurvivors, cohorts } = participationOf(spec, charter, participants.length);
		// Only the run knows who is in which cohort.
		if (cohorts !== undefined) return [];
		return participants.length - gone.length < neededForRound(spec, charter, participants, minimumSurvivors)
			? gone
			: [];
	} catch (error) {
		// These participants cannot be planned for, which the job reports when it opens its run.
		if (error instanceof AlthingError) return [];
		throw error;
	}
}

/** See `Run.lacks`. A round over a cohort tree needs the sums of more than half of the cohorts. */
export function lackedForCohorts(
	gone: readonly PeerId[],
	cohorts: readonly AssignedCohort[],
): readonly PeerId[] {
	const summing = cohorts.filter(
		({ electorate, minimumSurvivors }) =>
			electorate.members.filter((peer) => !gone.includes(peer)).length >= minimumSurvivors,
	);
	return 2 * summing.length > cohorts.length ? [] : gone;
}
