/**
 * Tests whether a new connection to a peer can be opened now. A probe takes the route of a real dial, and ends once the
 * Noise handshake has proved who answers. Neither node sees a libp2p connection, so open links are not disturbed.
 */
import { noise } from "@chainsafe/libp2p-noise";
import type { PrivateKey } from "@libp2p/interface";
import type { Multiaddr } from "@multiformats/multiaddr";
import { createLibp2p } from "libp2p";
import { Connector } from "#node/outbound/connector.ts";
import { dialFinding } from "../../diagnosis/findings.ts";
import type { LinkFailure } from "../../port.ts";
import type { NetworkLimits } from "../options.ts";
import { endpointOf, targetOf } from "../transports/endpoint.ts";
import { transport } from "../transports/transports.ts";
import { parseAddress } from "./addresses.ts";
import { classifyAddress, classifyHost, showAddress } from "./addressKinds.ts";

export interface ProbeResult {
	/** How the first address that answered was reached. */
	readonly route?: "direct" | "proxy";
	/** Why each address failed, in the given order. Empty if one answered. */
	readonly failures: readonly { readonly route: string; readonly failure: LinkFailure }[];
}

interface ProberDeps {
	readonly privateKey: () => PrivateKey;
	readonly prologue: Uint8Array;
	readonly connector: Connector | undefined;
	readonly limits: Pick<NetworkLimits, "probeMs" | "layeredDialMs">;
}

/** The part of libp2p's `TransportManager` that dials without the queue, which would merge dials to one peer. */
interface Transports {
	dial(
		address: Multiaddr,
		options: { signal: AbortSignal; skipStreamMuxerNegotiation: true },
	): Promise<unknown>;
}

/** The errors with which libp2p ends a handshake that has proved the expected identity: the gater's, and this node's own. */
const PROVED = ["ConnectionInterceptedError", "InvalidPeerIdError"];

export class Prober {
	readonly #deps: ProberDeps;
	readonly #connector: Connector;
	readonly #stopping = new AbortController();
	#transports: Promise<Transports> | undefined;

	constructor(deps: ProberDeps) {
		this.#deps = deps;
		this.#connector = deps.connector ?? new Connector();
	}

	/**
	 * Dials a peer's addresses at the same time, and resolves as soon as one answers.
	 * @param addresses each ends in the peer's id. Only TCP and WebSocket addresses are dialed.
	 * @param deadline replaces the time that each kind of route gets
	 */
	async probe(addresses: readonly string[], deadline?: AbortSignal): Promise<ProbeResult> {
		this.#transports ??= this.#createTransports();
		const transports = await this.#transports;
		const { probeMs, layeredDialMs } = this.#deps.limits;
		const answered = new AbortController();
		let route: ProbeResult["route"];

		const attempts = [...new Set(addresses)].map(async (text) => {
			const address = parseAddress(text);
			const endpoint = address && endpointOf(address);
			if (address === undefined || endpoint === undefined || !/\/p2p\/\w+$/.test(text)) return [];
			const isProxied = this.#connector.proxyFor(targetOf(endpoint)) !== undefined;
			const timeout = deadline ?? AbortSignal.timeout(isProxied ? layeredDialMs : probeMs);
			const signal = AbortSignal.any([timeout, answered.signal, this.#stopping.signal]);
			const error = await transports
				.dial(address, { signal, skipStreamMuxerNegotiation: true })
				.catch((cause: unknown) => cause);
			if (!PROVED.includes((error as Error).name)) {
				const finding = dialFinding(error, timeout.aborted, classifyAddress(text) === "local");
				return [{ route: text, failure: { ...finding, address: showAddress(text) } }];
			}
			route ??= isProxied ? "proxy" : "direct";
			answered.abort();
			return [];
		});

		const failures = (await Promise.all(attempts)).flat();
		return route === undefined ? { failures } : { route, failures: [] };
	}

	/** Whether a connection to this address goes through the proxy. */
	usesProxy(address: Multiaddr): boolean {
		const endpoint = endpointOf(address);
		return endpoint !== undefined && this.#connector.proxyFor(targetOf(endpoint)) !== undefined;
	}

	/** Whether a direct connection to this address is known to stay in private networks. */
	async isPrivate(address: Multiaddr): Promise<boolean> {
		const endpoint = endpointOf(address);
		if (endpoint === undefined) return false;
		const deadline = AbortSignal.timeout(this.#deps.limits.probeMs);
		const hosts = await this.#connector.resolve(targetOf(endpoint).host, deadline);
		return hosts.length > 0 && hosts.every((host) => classifyHost(host) !== "public");
	}

	stop(): void {
		this.#stopping.abort();
	}

	/** The node is never started, so it has no listener, timer or protocol. */
	async #createTransports(): Promise<Transports> {
		const { services } = await createLibp2p({
			start: false,
			privateKey: this.#deps.privateKey(),
			transports: [transport({ connector: this.#connector, maxConnections: 0 })],
			connectionEncrypters: [noise({ prologueBytes: this.#deps.prologue })],
			connectionGater: { denyOutboundEncryptedConnection: () => true },
			services: {
				probes: ({ transportManager }: { transportManager: Transports }) => ({ transportManager }),
			},
		});
		return services.probes.transportManager;
	}
}
