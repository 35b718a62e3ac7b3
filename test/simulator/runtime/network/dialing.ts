/** What a node learns from dialing: addresses, and the failures that its status and `doctor` show. */
import { type Multiaddr, multiaddr } from "@multiformats/multiaddr";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { dialFinding, NO_ADDRESS, TURNED_AWAY } from "#node/network/diagnosis/findings.ts";
import type { ProbeResult } from "#node/network/libp2p/discovery/prober.ts";
import { DEFAULT_LIMITS } from "#node/network/libp2p/options.ts";
import type { LinkFailure } from "#node/network/port.ts";
import { OutboundError } from "#node/outbound/failure.ts";
import type { Endpoint, NetworkHost } from "./internet.ts";

const PORT = 4001;
const DIAL_MS = 50;

export function formatAddress({ ip }: NetworkHost, peer?: PeerId): string {
	return `/ip4/${ip}/tcp/${PORT}${peer === undefined ? "" : `/p2p/${peer}`}`;
}

/** Stands for both `Prober` and `LinkFailures`. Every node knows every address. */
export class Dialing {
	readonly #own: Endpoint;

	constructor(own: Endpoint) {
		this.#own = own;
	}

	findAddresses(peer: PeerId): string[] {
		const host = this.#own.host.internet.hosts.get(peer);
		return host === undefined ? [] : [formatAddress(host, peer)];
	}

	listConnections(peer: PeerId): { direction: "inbound" | "outbound"; remoteAddr: Multiaddr }[] {
		const direction = this.#own.self < peer ? "outbound" : "inbound";
		return this.findAddresses(peer).map((address) => ({ direction, remoteAddr: multiaddr(address) }));
	}

	/** Returns why a peer has no link. */
	of(peer: PeerId): LinkFailure | undefined {
		const { internet } = this.#own.host;
		const host = internet.hosts.get(peer);
		if (host === undefined) return { ...NO_ADDRESS, address: "" };
		const isStranger =
			internet.endpoints.get(peer)?.options.membership.classify(this.#own.self) === "stranger";
		return (
			this.#dial(peer, host) ?? (isStranger ? { ...TURNED_AWAY, address: formatAddress(host) } : undefined)
		);
	}

	async probe(addresses: readonly string[]): Promise<ProbeResult> {
		const [route] = addresses;
		const peer = route?.split("/p2p/").at(-1) ?? "";
		const host = this.#own.host.internet.hosts.get(peer);
		if (route === undefined || host === undefined) return { failures: [] };
		const failure = this.#dial(peer, host);
		const isDropped = this.#own.host.internet.wires.findFault(this.#own.host, host) === "drop";
		return this.#own.process.later(isDropped ? DEFAULT_LIMITS.probeMs : DIAL_MS, () =>
			failure === undefined ? { route: "direct", failures: [] } : { failures: [{ route, failure }] },
		);
	}

	tested(): void {}

	usesProxy(): boolean {
		return false;
	}

	async isPrivate(): Promise<boolean> {
		return true;
	}

	#dial(peer: PeerId, host: NetworkHost): LinkFailure | undefined {
		const { wires, endpoints } = host.internet;
		const fault = wires.findFault(this.#own.host, host);
		if (fault === undefined && endpoints.has(peer)) return undefined;
		const isTimeout = fault === "drop";
		const cause = isTimeout
			? { reason: "there was no answer in time", isTimeout }
			: { reason: "the connection was refused", systemCode: "ECONNREFUSED" };
		const error = new OutboundError({ step: "tcp", host: host.ip, port: PORT, ...cause });
		return { ...dialFinding(error, isTimeout), address: formatAddress(host) };
	}
}
