/** Applies the protocol's rule of whom a round needs to a job, and puts its answer into words. */

import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { findShortfall, type Shortfall, type SumTerms } from "#protocols/aggregation/index.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { participationOf } from "../../admission/selection.ts";
import { deriveSumTerms } from "../../admission/sumProtection.ts";
import { organizationOf } from "../jobEvents.ts";
import { awayAmong, describeReach, type Lineup, type OutOfReach, type RunSurroundings } from "../run.ts";

/** See `RunKind.lacks`. */
export function lackedForRounds(
	gone: readonly PeerId[],
	{ spec, charter, participants }: Lineup,
): readonly PeerId[] {
	try {
		const { minimumSurvivors } = participationOf(spec, charter, participants.length);
		return findShortfall(deriveSumTerms(spec, charter, participants, minimumSurvivors), gone)?.lacked ?? [];
	} catch (error) {
		// These participants cannot be planned for, which the job reports when it opens its run.
		if (error instanceof AlthingError) return [];
		throw error;
	}
}

/** @param shortfall of a round whose connected participants all work */
export function explainShortfall(
	spec: ResolvedSpecification,
	node: RunSurroundings,
	terms: SumTerms,
	{ lacked, needed }: Shortfall,
): OutOfReach {
	const namesOf = (peers: readonly PeerId[]) =>
		peers.map((peer) => organizationOf(node.charter, peer)).join(", ");
	const excluded = findShortfall(terms, [])?.lacked;
	if (excluded !== undefined) {
		const reason = `${namesOf(excluded)} provably violated the protocol and can no longer contribute, and too few participants remain for a sum. Abort the job, and find the cause before you submit it again`;
		return { away: [], excluded, needed, reason };
	}

	const away = awayAmong(lacked, node);
	if (traitsOf(spec).fixedSet) {
		const reason = `every sum needs all participants, and the job resumes automatically once this node can reach ${namesOf(away)}`;
		return { away, needed, reason };
	}

	const participants = terms.electorate.members;
	const connected = participants.length - awayAmong(participants, node).length;
	if (connected >= needed) {
		const reason = `too few of the ${connected} connected participants can contribute to a sum; the job resumes automatically`;
		return { away, needed, reason };
	}

	return { away, needed, reason: describeReach(connected, participants.length, needed) };
}
