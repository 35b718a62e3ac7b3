/** A relay at the size that the manual states. */
import { noise } from "@chainsafe/libp2p-noise";
import { circuitRelayTransport } from "@libp2p/circuit-relay-v2";
import { identify } from "@libp2p/identify";
import { multiaddr } from "@multiformats/multiaddr";
import { createLibp2p } from "libp2p";
import { expect, it, onTestFinished } from "vitest";
import { createNode, multiplexer, privateKeyOf } from "#node/network/libp2p/config.ts";
import type { Gate } from "#node/network/libp2p/gate.ts";
import { DEFAULT_LIMITS, type NetworkOptions } from "#node/network/libp2p/options.ts";
import { Forwarding } from "#node/network/libp2p/relays/forwarding.ts";
import { Relays } from "#node/network/libp2p/relays/relays.ts";
import { transport } from "#node/network/libp2p/transports/transports.ts";
import { federationNames } from "#node/network/libp2p/wire/names.ts";
import { FEDERATION, peerOf, seedOf, silentLog, until } from "../network/fixtures.ts";
import { relayNamed } from "./relays.ts";

const PEERS = 256;
const names = federationNames(FEDERATION, "test");

/** Starts a member's libp2p node, with a gate that admits everybody. */
async function member(name: string, options: Partial<NetworkOptions>, use: string[] = []) {
	const relays = new Relays({
		self: peerOf(name),
		use,
		limits: DEFAULT_LIMITS,
		log: silentLog,
		membership: { classify: () => "member", isFormerMember: () => false },
		lastSeenMs: Date.now,
		linkedConnection: () => undefined,
		onReserved() {},
	});
	const gate = { connectionGater: () => ({}), service: () => () => ({}) } as unknown as Gate;
	const forwarding = new Forwarding({
		serves: options.relay?.serve === true,
		forwards: false,
		limits: DEFAULT_LIMITS,
		log: silentLog,
		isMember: () => true,
		linkedConnection: () => undefined,
	});
	const deps = {
		privateKey: privateKeyOf(seedOf(name)),
		limits: DEFAULT_LIMITS,
		names,
		gate,
		relays,
		forwarding,
	};
	const node = await createNode({ listen: [], ...options } as NetworkOptions, deps);
	await node.start();
	onTestFinished(async () => {
		relays.stop();
		await node.stop();
	});
	return { node, relays };
}

/** Starts a bare node that holds a reservation, and returns its address. */
async function reservedAt(relay: string) {
	const peer = await createLibp2p({
		addresses: { listen: [`${relay}/p2p-circuit`] },
		connectionMonitor: { enabled: false },
		transports: [
			transport({ maxConnections: 8 }),
			circuitRelayTransport({ reservationCompletionTimeout: 60_000 }),
		],
		connectionEncrypters: [noise({ prologueBytes: names.prologue })],
		streamMuxers: [multiplexer()],
		services: { identify: identify({ runOnConnectionOpen: false }) },
	});
	onTestFinished(() => peer.stop());
	return multiaddr(`${relay}/p2p-circuit/p2p/${peer.peerId}`);
}

const serving = { listen: ["/ip4/127.0.0.1/tcp/0"], relay: { serve: true } };

it.each([
	["althing relay", async () => (await relayNamed("r")).address],
	["a member", async () => String((await member("r", serving)).node.getMultiaddrs()[0])],
])(
	"%s links one node to 255 others, and then grants it a reservation",
	{ tags: "slow", timeout: 300_000 },
	async (_, start) => {
		const relay = await start();
		const { node, relays } = await member("a", {}, [relay]);

		for (let others = 1; others < PEERS; others++) await node.dial(await reservedAt(relay));
		relays.start(node);

		await until(() => relays.states()[0]?.reserved === true, "the reservation");
		expect(node.getConnections()).toHaveLength(PEERS);
	},
);
