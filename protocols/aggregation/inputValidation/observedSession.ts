/**
 * What a member needs of a session that it has no part in, to judge how its inputs were screened: everybody's
 * adverts and sharings. A selection or a buffer may be smaller than a quorum, so others must be able to vote.
 */
import { equalBytes } from "../../../crypto/encoding/cbor.ts";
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
import type { Context } from "../runtime/context.ts";
import type { MessageOf, Proposal } from "../wire/messages.ts";

export type ShownSession = Pick<MessageOf<"records">, "adverts" | "bundles">;

/** What members outside the roster are shown before a proposal: with it, it would not fit into one message. */
export function recordsOf({ roster, bundles }: Sharing): MessageOf<"records"> {
	return {
		kind: "records",
		adverts: [...roster.adverts.values()],
		bundles: [...bundles.values()],
		metas: [],
	};
}

/** The session that a proposal follows from; undefined where it is another one than was shown, or a bad one. */
export function observedSharing(
	{ config, sidPre, graph, admission }: Context,
	{ rosterRoot, cohort: members, shareTree }: Proposal,
	shown: ShownSession,
): Sharing | undefined {
	const adverts = new Map(shown.adverts.map((advert) => [advert.author, advert]));
	const cohort = decodeMembers(graph.members, members);
	const { minimumSurvivors } = config;
	if (cohort === undefined || adverts.size < Math.max(3, minimumSurvivors)) return undefined;
	if (shown.adverts.some((advert) => advertFlaw(advert, sidPre, admission) !== undefined)) return undefined;
	const { roster } = rosterOf(adverts, graph, sidPre, minimumSurvivors);
	if (!equalBytes(roster.rosterRoot, rosterRoot)) return undefined;
	const bundles = new Map(shown.bundles.map((bundle) => [bundle.author, bundle]));
	if (bundles.size !== cohort.length || cohort.some((member) => !bundles.has(member))) return undefined;
	if (shown.bundles.some((bundle) => bundleFlaw(bundle, roster) !== undefined)) return undefined;
	if (!equalBytes(cohortTree(graph, bundles, bundleLeaf).root, shareTree)) return undefined;
	return { roster, cohort, bundles, shareSetHash: shareSetHashOf(roster.sid, members, shareTree) };
}
