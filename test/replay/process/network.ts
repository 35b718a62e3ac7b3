/** Takes the place of node/network/libp2p/index.ts: the simulated network, with every packet reported to the audit. */
import { AsyncLocalStorage } from "node:async_hooks";
import { decodeCanonical } from "#crypto/encoding/cbor.ts";
import { rememberHash, sha256 } from "#crypto/primitives/hash.ts";
import { signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import type { NetworkOptions } from "#node/network/libp2p/options.ts";
import type { Network, Packet } from "#node/network/port.ts";
import { SimulatedWorld, type SimulationClock } from "#testnet/simulate/network.ts";
import { observed } from "./taps.ts";

const clock: SimulationClock = {
	nowMs: () => performance.now(),
	after(delayMs, callback) {
		if (delayMs > 0) {
			const timer = setTimeout(callback, delayMs);
			return () => clearTimeout(timer);
		}
		const immediate = setImmediate(callback);
		return () => clearImmediate(immediate);
	},
};

export const world = new SimulatedWorld({ clock, seed: 1 });

export async function requireListenable(): Promise<void> {}

export async function createLibp2pNetwork({ identitySeed, membership }: NetworkOptions): Promise<object> {
	const network = world.join(signingKeyFromSeed(identitySeed).peer, membership);
	// Handlers run as the node that registered them, whoever sent the packet.
	const { bind } = AsyncLocalStorage;
	const sent = (channel: string, packet: Packet): Packet => {
		observed.packet(channel, kindOf(packet.body), packet);
		return packet;
	};
	const port: Network = {
		self: network.self,
		// A job's first round is a full one and the later ones are fast where they can be.
		versions: { of: () => ({}), allowsFastRounds: () => true },
		async send(to, channel, packet) {
			// The federation's signature of a model would race with the exports that carry it. It signs public hashes only.
			if (channel === "key-requests" && kindOf(packet.body).includes("signature")) return;
			// As the real network does; the audit log takes the hash from there.
			if (packet.blob !== undefined) rememberHash(packet.blob, sha256(packet.blob));
			await network.send(to, channel, sent(channel, packet));
		},
		onMessage: (prefix, handler) => network.onMessage(prefix, bind(handler)),
		request: (to, method, packet, options) => network.request(to, method, sent(method, packet), options),
		onRequest: (method, handler, options) =>
			network.onRequest(
				method,
				bind(async (from, packet) => sent(`answer to ${method}`, await handler(from, packet))),
				options,
			),
		announce: (topic, body) => network.announce(topic, sent(topic, { body }).body),
		onAnnouncement: (topic, handler) => network.onAnnouncement(topic, bind(handler)),
		peers: () => network.peers(),
		onPeerChange: (handler) => network.onPeerChange(bind(handler)),
	};
	return {
		...port,
		learn: () => {},
		allAddressesOf: async () => [],
		addresses: () => [`/ip4/127.0.0.1/tcp/1/p2p/${network.self}`],
		relays: { addresses: () => [] },
		encryption: () => ["/noise"],
		reportFault: () => {},
		stop: async () => network.stop(),
	};
}

/** The nested `kind` fields of a message. */
function kindOf(body: Uint8Array): string {
	const kinds = (value: unknown): string[] =>
		typeof value !== "object" || value === null || ArrayBuffer.isView(value)
			? []
			: Object.entries(value).flatMap(([key, inner]) => {
					// A session's message is encoded by itself.
					const isSession = key === "kind" && (inner === "session" || inner === "fast") && "body" in value;
					if (isSession) return [inner, kindOf(value.body as Uint8Array)];
					return key === "kind" ? [`${inner}`] : kinds(inner);
				});
	try {
		return kinds(decodeCanonical(body)).join("/");
	} catch {
		return "";
	}
}
