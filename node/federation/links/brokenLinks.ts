/** Derives from the members' reports which pairs have no direct link, and describes them. */
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { BrokenLink } from "../../api/federation/links.ts";
import type { LinkReport } from "./linkReports.ts";

interface BrokenPair {
	/** Sorted. */
	readonly pair: readonly [PeerId, PeerId];
	readonly via: PeerId | undefined;
	readonly reportedBy: readonly PeerId[];
	/** If this node is one of the two and has no link to the other: the member whose report shows that the other runs. */
	readonly witness?: PeerId | undefined;
}

interface LinkedMember {
	readonly report: LinkReport | undefined;
	/** The members that it does not reach, or has only just reached again. */
	readonly missed: readonly PeerId[];
	/** Whether it has been linked here for long enough to have reached the others, or to have reported them. */
	readonly isSettled: boolean;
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
 * A member that is down or starting is in no pair: a missing link counts only if both ends are known to be running. A
 * report can add only pairs that include its sender. A missing link of this node also needs a witness, which could lie
 * that the other end is running.
 */
export function findBrokenPairs({ self, members, own, longMissing, linked }: KnownLinks): BrokenPair[] {
	const found = new Map<string, BrokenPair>();
	const add = (reporter: PeerId, peer: PeerId, via?: PeerId, witness?: PeerId): void => {
		const named = via === undefined ? [reporter, peer] : [reporter, peer, via];
		if (new Set(named).size < named.length || !named.every((one) => members.has(one))) return;
		const pair = [reporter, peer].sort() as [PeerId, PeerId];
		const earlier = found.get(pair.join());
		const reportedBy = [...new Set([...(earlier?.reportedBy ?? []), reporter])].sort();
		found.set(pair.join(), { pair, via: earlier?.via ?? via, reportedBy, witness });
	};

	const missingAt = new Map([...linked].map(([peer, { report }]) => [peer, new Set(report?.missing)]));
	for (const { peer, via } of own.relayed) add(self, peer, via);
	const witnesses = [...linked].filter(([, { isSettled }]) => isSettled);
	for (const peer of longMissing) {
		const [witness] = witnesses.find(([, { missed }]) => !missed.includes(peer)) ?? [];
		if (witness !== undefined) add(self, peer, undefined, witness);
	}

	for (const [reporter, { report, isSettled }] of linked) {
		for (const { peer, via } of report?.relayed ?? []) if (peer !== self) add(reporter, peer, via);
		if (!isSettled) continue;
		for (const peer of report?.missing ?? []) {
			const other = linked.get(peer);
			if (other?.isSettled && missingAt.get(peer)?.has(reporter)) add(reporter, peer);
		}
	}
	return [...found].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, pair]) => pair);
}

/** Returns the facts and sentences for a pair. If they rely on a single other member, the message names that member. */
export function describeBrokenLink(
	{ pair, via, reportedBy, witness }: BrokenPair,
	self: PeerId,
	nameOf: (peer: PeerId) => string,
): BrokenLink {
	const name = (peer: PeerId) => ({ peer, organization: nameOf(peer) });
	const [first, second] = pair.map(nameOf).sort();
	const isHearsay = reportedBy.length === 1 && reportedBy[0] !== self;
	const source = isHearsay ? `, according to ${nameOf(reportedBy[0] as PeerId)}` : "";
	const other = nameOf(pair[0] === self ? pair[1] : pair[0]);
	const evidence = witness === undefined ? "" : ` According to ${nameOf(witness)}, ${other} is running.`;
	const repair = `Run \`althing doctor\` at ${first} or ${second}: its route checks show what blocks the link. After fixing the problem, run it again to restore the link.`;
	const facts = { code: "link_broken" as const, pair: pair.map(name), reportedBy: [...reportedBy] };
	if (via === undefined)
		return {
			...facts,
			message: `${first} and ${second} have no link to each other${source}, and no member relays between them.${evidence}`,
			remedy: `${repair} Until then, a member that reaches both can relay their traffic, unless it has \`network.relay.forward: false\`.`,
		};
	return {
		...facts,
		via: name(via),
		message: `${first} and ${second} have no direct link${source}, so ${nameOf(via)} relays their encrypted traffic.`,
		remedy: repair,
	};
}
