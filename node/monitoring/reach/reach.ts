/** Tests the connections to and from every member, and derives the firewall request. */
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { MemberReach, ReachReport } from "../../api/operations/reach.ts";
import { askTime } from "../../federation/memberClocks.ts";
import { chooseFailure, classifyHost, showAddress } from "../../network/libp2p/discovery/addressKinds.ts";
import type { Libp2pNetwork } from "../../network/libp2p/index.ts";
import { byRelay } from "../../network/libp2p/wire/circuits.ts";
import { blameClock, findSkewSeconds } from "./clock.ts";
import { explainInbound, InboundTest } from "./inbound.ts";
import { type Machine, readEndpoints } from "./machine.ts";
import { OutboundTest } from "./outbound.ts";
import { writeRequest } from "./requestText.ts";
import { deriveRules, needsInbound, type Situation } from "./rules.ts";

export interface ReachSubject {
	readonly network: Libp2pNetwork;
	/** Only a member is dialed back. */
	readonly isMember: boolean;
	/** This node's organization. */
	readonly organization: string;
	readonly machine: Machine;
	readonly nowMs: () => number;
}

/** Takes at most about 45 seconds with the default limits, and under a second if every connection works. */
export async function testNetwork(subject: ReachSubject): Promise<ReachReport> {
	const { network, isMember, machine } = subject;
	const ownHosts = machine.hosts;
	const outbound = new OutboundTest(network, ownHosts);
	const inbound = new InboundTest(network, isMember);
	const others = network.members().filter(({ peer }) => peer !== network.self);

	const [testedRelays, tested] = await Promise.all([
		testRelays(network, outbound),
		Promise.all(
			others.map(async ({ peer, organization }) => {
				const dialed = outbound.testMember(peer);
				// The outbound test may open the link over which the member is asked.
				if (!network.isLinked(peer)) await dialed;
				// Both are awaited at once, because an unhandled rejection would stop the node.
				const [ofInbound, ofOutbound] = await Promise.all([inbound.testMember(peer), dialed]);
				return { peer, organization, ...ofInbound, ...ofOutbound };
			}),
		),
	]);

	const aheadSeconds = await compareClocks(subject, new Set(others.map(({ peer }) => peer)));
	const skewSeconds = findSkewSeconds([...aheadSeconds.values()]);
	const relays = testedRelays.map(({ address, failure }) => ({
		address,
		...(failure && { failure: blameClock(failure, skewSeconds, subject.nowMs()) }),
	}));
	const members = tested.map(({ seenAs: _, failure: found, ...member }): MemberReach => {
		const failure = found && blameClock(found, skewSeconds, subject.nowMs());
		const connected = network.isLinked(member.peer);
		// `doctor`, `peers` and the dashboard then name the same obstacle.
		if (failure !== undefined && !connected) network.failures.tested(member.peer, failure);
		const clockAheadSeconds = aheadSeconds.get(member.peer);
		return { ...member, connected, hasRoute: hasRoute(network, member), failure, clockAheadSeconds };
	});

	const seenAs = tested
		.map((member) => member.seenAs)
		.find((host) => host !== undefined && classifyHost(host, ownHosts) !== "local");
	const situation: Situation = {
		members,
		relays,
		isMember,
		ownHosts,
		listening: readEndpoints(network.listenAddresses),
		advertised: readEndpoints(network.addresses()),
		seenAs,
	};
	const rules = deriveRules(situation);
	const isCutOff = members.length === 0 && relays.length > 0 && relays.every(({ failure }) => failure);
	return {
		connected: members.every(({ connected }) => connected) && !isCutOff,
		members,
		relays,
		inbound: {
			needed: needsInbound(situation),
			seenAs,
			failure: isMember ? await explainInbound(network, members, { ownHosts, seenAs }) : undefined,
		},
		...(skewSeconds !== undefined && { clock: { code: "clock", skewSeconds } }),
		rules,
		...(rules.length > 0 && { firewallRequest: writeRequest(rules, subject.organization, machine.name) }),
	};
}

/** A link that is still open proves little, because a firewall may refuse the next one. */
function hasRoute(
	network: Libp2pNetwork,
	{ peer, outbound, inbound }: Pick<MemberReach, "peer" | "outbound" | "inbound">,
): boolean {
	if (["direct", "proxy", "relay"].includes(outbound) || inbound === "direct") return true;
	// For a member that did not dial back, the connection that it opened is the best evidence.
	const hasDialedIn = network.configuredConnectionsTo(peer).some(({ direction }) => direction === "inbound");
	return inbound === "unknown" && hasDialedIn;
}

async function testRelays(network: Libp2pNetwork, outbound: OutboundTest): Promise<ReachReport["relays"]> {
	const groups = [...byRelay(network.relays.addresses(), network.self).values()];
	const relays = await Promise.all(
		groups.map(async (addresses) => {
			const probes = await Promise.all(addresses.map((address) => outbound.probeRelay(address)));
			const isUp = probes.some(({ route }) => route !== undefined);
			const failure = isUp ? undefined : chooseFailure(probes.flatMap(({ failures }) => failures));
			return { address: showAddress(addresses[0] ?? ""), failure };
		}),
	);
	if (relays.some(({ failure }) => failure === undefined)) network.relays.hurry();
	return relays;
}

/** Returns how many seconds each connected member's clock is ahead of this machine's. */
async function compareClocks(
	{ network, nowMs }: ReachSubject,
	members: ReadonlySet<PeerId>,
): Promise<Map<PeerId, number>> {
	const asked = network.peers().filter(({ peer }) => members.has(peer));
	const aheadMs = await askTime({ peers: () => asked, request: network.request.bind(network) }, nowMs);
	return new Map([...aheadMs].map(([peer, ms]) => [peer, Math.round(ms / 1000) || 0]));
}
