/** Tests whether this node can open a connection to a member. */
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { MemberReach, Obstacle } from "../../api/operations/reach.ts";
import { NO_ADDRESS } from "../../network/diagnosis/findings.ts";
import { chooseFailure } from "../../network/libp2p/discovery/addressKinds.ts";
import type { ProbeResult } from "../../network/libp2p/discovery/prober.ts";
import type { Libp2pNetwork } from "../../network/libp2p/index.ts";
import { circuitTo, isRelayed, relaysIn } from "../../network/libp2p/wire/circuits.ts";
import type { LinkFailure } from "../../network/port.ts";

export interface OutboundResult {
	readonly outbound: MemberReach["outbound"];
	readonly failure?: LinkFailure | undefined;
}

/** The obstacles that arise after a probe's last step, so that only an attempt to link can find them. */
const AFTER_HANDSHAKE: readonly Obstacle["code"][] = ["hello", "not_admitted", "version"];

export class OutboundTest {
	readonly #network: Libp2pNetwork;
	readonly #ownHosts: readonly string[];
	/** Members share their relays, and each is dialed once. */
	readonly #relays = new Map<string, Promise<ProbeResult>>();

	/** @param ownHosts the IP addresses of this machine */
	constructor(network: Libp2pNetwork, ownHosts: readonly string[]) {
		this.#network = network;
		this.#ownHosts = ownHosts;
	}

	probeRelay(address: string): Promise<ProbeResult> {
		return this.#relays.getOrInsertComputed(address, () => this.#network.prober.probe([address]));
	}

	/** Also links to a member that has become reachable, without waiting for the next scheduled dial. */
	async testMember(peer: PeerId): Promise<OutboundResult> {
		const network = this.#network;
		const routes = await network.routesTo(peer);
		const relays = network.isLinked(peer) ? [] : relaysIn(routes);
		const [direct, ...atRelays] = await Promise.all([
			network.prober.probe(routes),
			...relays.map((relay) => this.probeRelay(relay)),
		]);
		const failures = [
			...direct.failures,
			...atRelays
				.flatMap((probe) => probe.failures)
				.map(({ route, failure }) => ({ route: circuitTo(route, peer), failure })),
		];
		const isRelayUp = atRelays.some(({ route }) => route !== undefined);
		// Without any failure, the member was reached, or has no address that a probe can dial.
		if (isRelayUp || direct.route !== undefined || failures.length === 0) await network.linkNow(peer);

		if (direct.route !== undefined && network.detours.carrierOf(peer) !== undefined)
			await network.detours.linkDirectly(peer);

		const observed = chooseFailure(failures, this.#ownHosts);
		if (network.isLinked(peer)) return this.#describeLinked(peer, direct, observed);

		const last = network.failures.of(peer);
		const isAfterHandshake = last !== undefined && AFTER_HANDSHAKE.includes(last.obstacle.code);
		if (direct.route !== undefined)
			return { outbound: direct.route, failure: isAfterHandshake ? last : undefined };
		if (isRelayUp && isAfterHandshake) return { outbound: "relay", failure: last };
		if (isRelayUp)
			return last?.obstacle.code === "relay"
				? { outbound: "failed", failure: last }
				: { outbound: "unknown" };
		return { outbound: "failed", failure: observed ?? last ?? { ...NO_ADDRESS, address: "" } };
	}

	#describeLinked(peer: PeerId, direct: ProbeResult, observed: LinkFailure | undefined): OutboundResult {
		if (direct.route !== undefined) return { outbound: direct.route };
		// A member that relays is a stopgap, so the operator should still learn what to ask for.
		const connections = this.#network.configuredConnectionsTo(peer);
		if (connections.some(({ remoteAddr }) => isRelayed(remoteAddr.toString()))) return { outbound: "relay" };
		if (observed !== undefined) return { outbound: "failed", failure: observed };

		// The link was opened just now, at an address that libp2p resolved, such as /dnsaddr/.
		const dialed = connections.find(({ direction }) => direction === "outbound");
		if (dialed === undefined) return { outbound: "failed", failure: { ...NO_ADDRESS, address: "" } };
		return { outbound: this.#network.prober.usesProxy(dialed.remoteAddr) ? "proxy" : "direct" };
	}
}
