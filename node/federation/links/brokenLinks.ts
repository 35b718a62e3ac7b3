/** Derives from the members' reports which pairs have no direct link, and words them. */
import type { PeerId } from "../../../crypto/primitives/identity.ts";
import type { BrokenLink } from "../../api/operations/links.ts";
import type { LinkReport } from "./linkReports.ts";

interface BrokenPair {
	/** Sorted. */
	readonly pair: readonly [PeerId, PeerId];
	readonly via: PeerId | undefined;
	readonly reportedBy: readonly PeerId[];
}

interface LinkedMember {
	readonly report: LinkReport | undefined;
	/** Whether its release sends reports. */
	readonly reports: boolean;
	/** Whether it would by now have reported a member that it does not reach. */
	readonly isWitness: boolean;
}

interface KnownLinks {
	readonly self: PeerId;
	readonly members: ReadonlySet<PeerId>;
	readonly own: Pick<LinkReport, "relayed">;
	/** The members that have been missing here for so long that the others would have noticed a crash. */
	readonly longMissing: readonly PeerId[];
	readonly linked: ReadonlyMap<PeerId, LinkedMember>;
}

/**
 * A member that is merely down is in no pair: a missing link counts only if both ends are known to be running. A report
 * can add only pairs that include its sender, and none that includes this node, which knows its own links.
 */
export function findBrokenPairs({ self, members, own, longMissing, linked }: KnownLinks): BrokenPair[] {
	const found = new Map<string, BrokenPair>();
	const add = (reporter: PeerId, peer: PeerId, via?: PeerId): void => {
		const named = via === undefined ? [reporter, peer] : [reporter, peer, via];
		if (new Set(named).size < named.length || !named.every((one) => members.has(one))) return;
		const pair = [reporter, peer].sort() as [PeerId, PeerId];
		const earlier = found.get(pair.join());
		const reportedBy = [...new Set([...(earlier?.reportedBy ?? []), reporter])].sort();
		found.set(pair.join(), { pair, via: earlier?.via ?? via, reportedBy });
	};

	const missingAt = new Map([...linked].map(([peer, { report }]) => [peer, new Set(report?.missing)]));
	for (const { peer, via } of own.relayed) add(self, peer, via);
	for (const peer of longMissing)
		if ([...linked].some(([other, { isWitness }]) => isWitness && !missingAt.get(other)?.has(peer)))
			add(self, peer);

	for (const [reporter, { report }] of linked) {
		for (const { peer, via } of report?.relayed ?? []) if (peer !== self) add(reporter, peer, via);
		for (const peer of report?.missing ?? []) {
			const other = linked.get(peer);
			if (other !== undefined && (!other.reports || missingAt.get(peer)?.has(reporter))) add(reporter, peer);
		}
	}
	return [...found].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, pair]) => pair);
}

/** Attributes a pair that rests on the word of one other member. */
export function describeBrokenLink(
	{ pair, via, reportedBy }: BrokenPair,
	self: PeerId,
	nameOf: (peer: PeerId) => string,
): BrokenLink {
	const name = (peer: PeerId) => ({ peer, organization: nameOf(peer) });
	const [first, second] = pair.map(nameOf).sort();
	const isHearsay = reportedBy.length === 1 && reportedBy[0] !== self;
	const source = isHearsay ? `, according to ${nameOf(reportedBy[0] as PeerId)}` : "";
	const repair = `Run \`althing doctor\` at ${first} or ${second}, which names the obstacle and restores the link once it is removed.`;
	const facts = { code: "link_broken" as const, pair: pair.map(name), reportedBy: [...reportedBy] };
	if (via === undefined)
		return {
			...facts,
			message: `${first} and ${second} have no link to each other${source}, and no member relays between them.`,
			remedy: `${repair} Until then, a member that reaches both can relay, if it runs version 0.5.0 or later without \`network.relay.forward: false\`.`,
		};
	return {
		...facts,
		via: name(via),
		message: `${first} and ${second} have no direct link${source}, so ${nameOf(via)} relays their encrypted traffic.`,
		remedy: repair,
	};
}
