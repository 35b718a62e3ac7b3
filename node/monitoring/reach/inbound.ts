/** Tests whether members can open a connection to this node, and explains a failure from what this node can observe. */
import { isIP } from "node:net";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { MemberReach, Obstacle, ReachReport } from "../../api/operations/reach.ts";
import { RESTART_THE_NODE } from "../../api/restartText.ts";
import { askDialBack } from "../../federation/dialBack.ts";
import { classifyHost } from "../../network/libp2p/discovery/addressKinds.ts";
import type { Libp2pNetwork } from "../../network/libp2p/index.ts";
import { isRelayed } from "../../network/libp2p/wire/circuits.ts";
import { authorityOf } from "../../outbound/failure.ts";
import { isLoopback } from "../../outbound/loopback.ts";
import { readEndpoints } from "./machine.ts";

type InboundFailure = NonNullable<ReachReport["inbound"]["failure"]>;

export interface InboundResult extends Pick<MemberReach, "inbound" | "untested"> {
	/** The address from which the member sees this node's direct connection. */
	readonly seenAs?: string | undefined;
}

/** More members at once could exceed this node's own limit on pending connections, and fail for that reason. */
const MAX_ASKED = 32;

/** The obstacles at an announced address that members would meet too. A closed port may only mean that NAT has no loopback. */
const SHARED_OBSTACLES: readonly Obstacle["code"][] = [
	"dns_unknown",
	"certificate_expired",
	"certificate_not_yet_valid",
	"certificate_name",
	"other_node",
];

export class InboundTest {
	readonly #network: Libp2pNetwork;
	readonly #isMember: boolean;
	#asked = 0;

	constructor(network: Libp2pNetwork, isMember: boolean) {
		this.#network = network;
		this.#isMember = isMember;
	}

	async testMember(peer: PeerId): Promise<InboundResult> {
		const network = this.#network;
		if (!this.#isMember) return { inbound: "unknown", untested: "not_member" };
		const connections = network.configuredConnectionsTo(peer);
		const isRelayedLink = connections.some(({ remoteAddr }) => isRelayed(remoteAddr.toString()));
		const undialed = isRelayedLink && network.addresses().some(isRelayed) ? "relay" : "failed";
		if (network.listenAddresses.length === 0) return { inbound: undialed };
		if (!network.isLinked(peer)) return { inbound: "unknown", untested: "not_connected" };
		this.#asked += 1;
		if (this.#asked > MAX_ASKED) return { inbound: "unknown", untested: "not_asked" };

		const answer = await askDialBack(network, peer);
		if (answer === undefined) return { inbound: "unknown", untested: "no_answer" };
		return {
			inbound: answer.reached ? "direct" : undialed,
			seenAs: await this.#keepOwn(peer, answer.seenAs),
		};
	}

	/** Returns the address from which a member sees this node, unless it belongs to a machine in between. */
	async #keepOwn(peer: PeerId, seenAs: string | undefined): Promise<string | undefined> {
		const { prober } = this.#network;
		const connections = this.#network.connectionsTo(peer);
		// Through a proxy, the member sees the proxy's address.
		if (connections.some(({ remoteAddr }) => prober.usesProxy(remoteAddr))) return undefined;
		if (seenAs === undefined || classifyHost(seenAs) !== "private") return seenAs;

		// No private address crosses the internet, so there it is that of the member's load balancer or container host.
		const dialed = connections.filter(({ direction }) => direction === "outbound");
		const arePrivate = await Promise.all(dialed.map(({ remoteAddr }) => prober.isPrivate(remoteAddr)));
		return arePrivate.includes(true) ? seenAs : undefined;
	}
}

/**
 * Returns why members cannot dial this node, or undefined if one can or nothing is known. A member does not say why its
 * dial failed.
 * @param seenAs the address from which members see this node, if it is not one of `ownHosts`
 */
export async function explainInbound(
	network: Libp2pNetwork,
	members: readonly Pick<MemberReach, "inbound">[],
	{ ownHosts, seenAs }: { readonly ownHosts: readonly string[]; readonly seenAs: string | undefined },
): Promise<InboundFailure | undefined> {
	if (members.some(({ inbound }) => inbound === "direct")) return undefined;
	const advertised = readEndpoints(network.addresses());
	const remote = advertised.filter(({ host }) => !isLoopback(host));
	const [first] = remote;
	if (network.listenAddresses.length === 0)
		return {
			obstacle: { code: "not_listening" },
			reason: "it has no listen address",
			advice: `Use a relay, or set network.listen in node.yaml and ${RESTART_THE_NODE}.`,
		};
	if (first === undefined)
		return {
			obstacle: { code: "loopback_only" },
			reason: "it advertises only loopback addresses, which other machines cannot dial",
			advice: `For members on other machines, use a relay, or change network.listen and network.announce in node.yaml and ${RESTART_THE_NODE}.`,
		};
	if (members.every(({ inbound }) => inbound === "unknown")) return undefined;

	const isAnnounced = advertised.some((endpoint) => classifyHost(endpoint.host, ownHosts) !== "local");
	const translated = remote.find(({ family }) => family === isIP(seenAs ?? ""));
	if (seenAs !== undefined && translated !== undefined && !isAnnounced) {
		const { host, port, kind } = translated;
		const suffix = kind === "tcp" ? "" : `/${kind}`;
		const announce = `/ip${isIP(seenAs)}/${seenAs}/tcp/${port}${suffix}`;
		return {
			obstacle: { code: "nat", host, port },
			reason: `it advertises ${authorityOf(host, port)}, but members see it as ${seenAs}, so its address is translated (NAT)`,
			advice: `Use a relay, or have the port forwarded, add ${announce} to network.announce in node.yaml, and ${RESTART_THE_NODE}.`,
		};
	}

	const { failures } = await network.prober.probe(isAnnounced ? network.addresses() : []);
	const shared = failures.find(({ failure }) => SHARED_OBSTACLES.includes(failure.obstacle.code))?.failure;
	if (shared !== undefined)
		return {
			obstacle: shared.obstacle,
			reason: `its own test of ${shared.address} failed too, because ${shared.reason}`,
			advice: "Correct network.announce in node.yaml, or the name or the certificate at that address.",
		};
	const { host, port } = first;
	return {
		obstacle: { code: "unanswered", host, port },
		reason: `their connections to ${authorityOf(host, port)} did not complete`,
		advice:
			"Use a relay, or have the port opened. `althing doctor` at a member names the obstacle that it meets.",
	};
}
