/** The checks of `althing doctor` on whether this node reaches the members, and why not. */
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { type Electorate, quorum } from "../../protocols/decision/index.ts";
import type { BrokenLink } from "../api/federation/links.ts";
import type { DoctorReport } from "../api/operations/node.ts";
import type { Candidacy } from "../federation/candidacy.ts";
import { failureText, groupFailures, limitLinks } from "../network/diagnosis/failureText.ts";
import type { NetworkStatus } from "../network/libp2p/network.ts";
import type { PeerState } from "../network/port.ts";

type Check = DoctorReport["checks"][number];

/** Fails unless a member has this node's request to join and can still be reached. Also names unreached relays. */
export function candidacyChecks(candidacy: Candidacy, status: NetworkStatus | undefined): Check[] {
	const { state, detail, remedy, failure } = candidacy.report();
	const isWaiting = state === "delivered" && failure === undefined;
	// A missing reservation alone is expected, because a member that relays refuses candidates.
	const relays = (status?.relays ?? []).filter(
		(relay) => relay.failure !== undefined && relay.failure.address !== failure?.address,
	);
	return [
		{ name: "federation", state: isWaiting ? "warning" : "failed", detail, remedy },
		...relayChecks({ relays, peers: status?.peers ?? [] }),
	];
}

/**
 * Returns a summary, which fails without a quorum, and one check for each way in which members are unreachable.
 * @param neededForRounds the number of members with records that a round with default settings needs
 * @param withoutRecords the members that count toward the quorum only
 */
export function memberChecks(
	electorate: Electorate,
	neededForRounds: number,
	peers: readonly PeerState[],
	nameOf: (peer: PeerId) => string,
	withoutRecords: readonly PeerId[] = [],
): Check[] {
	const others = electorate.members.length - 1;
	const missing = peers
		.filter(({ peer, connected }) => !connected && electorate.members.includes(peer))
		.map(({ peer, failure }) => ({ peer, name: nameOf(peer), failure }));
	if (missing.length === 0)
		return [{ name: "peers", state: "ok", detail: `all ${others} other members are connected` }];
	const reachable = electorate.members.length - missing.length;
	const hasQuorum = reachable >= quorum(electorate);
	const uncounted = new Set([...withoutRecords, ...missing.map(({ peer }) => peer)]);
	const contributors = electorate.members.length - uncounted.size;
	const rounds =
		contributors >= neededForRounds
			? "they may be down; enough members remain for rounds with default settings, but a new job may wait for their answer"
			: `rounds stop while they are down: with default settings a round needs ${neededForRounds} members, and ${contributors} are reachable. Check the network and contact their operators`;
	const state = hasQuorum ? "warning" : "failed";
	return [
		{
			name: "peers",
			state,
			detail: `${missing.length} of ${others} other members are not connected: ${missing.map(({ name }) => name).join(", ")}`,
			remedy: hasQuorum
				? rounds
				: "no quorum: check the network and contact the other members. A member that lost its disk runs `althing restore` with its backup. If it has no backup and the rest are too few for a quorum, run `althing federation abandon` and found a federation anew",
		},
		...lostLinkChecks(missing, state),
	];
}

/** Returns one check for each way in which these members are unreachable. */
export function lostLinkChecks(missing: Parameters<typeof groupFailures>[0], state: Check["state"]): Check[] {
	return groupFailures(missing).map(({ names, failure }) => ({
		name: `link to ${names}`,
		state,
		detail: failureText(failure),
		remedy: failure.advice,
	}));
}

/** Reports each relay without a reservation. It fails if this node then has neither a relay nor a link. */
export function relayChecks({ relays, peers }: Pick<NetworkStatus, "relays" | "peers">): Check[] {
	const isCutOff = !relays.some(({ reserved }) => reserved) && !peers.some(({ connected }) => connected);
	const check = { name: "relay", state: isCutOff ? "failed" : "warning" } as const;
	return relays
		.filter(({ reserved }) => !reserved)
		.map(({ address, refusal, failure }): Check => {
			if (failure !== undefined) return { ...check, detail: failureText(failure), remedy: failure.advice };
			if (refusal === undefined)
				return { ...check, state: "warning", detail: `still connecting to ${address}` };
			const remedy = "Your network needs no change. Contact the relay's operator.";
			return { ...check, detail: `${address} was reached, but ${refusal}`, remedy };
		});
}

/** Warns of each pair of running members without a direct link, whether or not this node is one of them. */
export function brokenLinkChecks(links: readonly BrokenLink[]): Check[] {
	const { shown, rest } = limitLinks(links);
	const checks = shown.map((brokenLink): Check => {
		const names = brokenLink.pair.map(({ organization }) => organization).sort();
		const { message: detail, remedy } = brokenLink;
		return { name: `link between ${names.join(" and ")}`, state: "warning", detail, remedy, brokenLink };
	});
	return rest === undefined ? checks : [...checks, { name: "links", state: "warning", detail: rest }];
}
