/**
 * Lets members outside the roster evaluate input validation from all adverts and sharings. They must be able
 * to vote, because the roster may be smaller than a quorum.
 */

import { equalBytes } from "#crypto/encoding/cbor.ts";
import { decodeMembers } from "../../memberSet.ts";
import {
	advertFlaw,
	bundleFlaw,
	bundleLeaf,
	cohortTree,
	rosterOf,
	type Sharing,
	shareSetHashOf,
} from "../cohort/cohort.ts";
import { countNeeded } from "../cohort/roundNeeds.ts";
import type { Context } from "../runtime/context.ts";
import type { MessageOf, Proposal } from "../wire/messages.ts";

export type ShownSession = Pick<MessageOf<"records">, "adverts" | "bundles">;

/** Returns the records for members outside the roster. They would not fit in the proposal's message. */
export function recordsOf({ roster, bundles }: Sharing): MessageOf<"records"> {
	return {
		kind: "records",
		adverts: [...roster.adverts.values()],
		bundles: [...bundles.values()],
		metas: [],
	};
}

/**
 * Rebuilds a proposal's share set from the records, or returns undefined if they are invalid or do not match.
 */
export function observedSharing(
	{ config, sidPre, graph, admission }: Context,
	{ rosterRoot, cohort: members, shareTree }: Proposal,
	shown: ShownSession,
): Sharing | undefined {
	const adverts = new Map(shown.adverts.map((advert) => [advert.author, advert]));
	const cohort = decodeMembers(graph.members, members);
	const minimumSize = countNeeded(config).roster;
	if (cohort === undefined || adverts.size < minimumSize) return undefined;
	if (shown.adverts.some((advert) => advertFlaw(advert, sidPre, admission) !== undefined)) return undefined;
	const { roster } = rosterOf(adverts, graph, sidPre, minimumSize);
	if (!equalBytes(roster.rosterRoot, rosterRoot)) return undefined;
	const bundles = new Map(shown.bundles.map((bundle) => [bundle.author, bundle]));
	if (bundles.size !== cohort.length || cohort.some((member) => !bundles.has(member))) return undefined;
	if (shown.bundles.some((bundle) => bundleFlaw(bundle, roster) !== undefined)) return undefined;
	if (!equalBytes(cohortTree(graph, bundles, bundleLeaf).root, shareTree)) return undefined;
	return { roster, cohort, bundles, shareSetHash: shareSetHashOf(roster.sid, members, shareTree) };
}
