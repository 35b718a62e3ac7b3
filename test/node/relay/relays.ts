/** Relays and outbound-only members on loopback. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { onTestFinished } from "vitest";
import type { Libp2pNetwork, NetworkOptions } from "#node/network/libp2p/index.ts";
import { type RelayOptions, type RunningRelay, startRelay } from "#node/relay/server.ts";
import {
	connected,
	FEDERATION,
	peerOf,
	seedOf,
	silentLog,
	startNode,
	TestMembership,
	until,
} from "../network/fixtures.ts";

export type TestRelay = RunningRelay & { readonly address: string };

/** Starts a relay that is stopped after the test. Given an earlier relay's address, it listens there. */
export async function relayNamed(
	name: string,
	options: Partial<RelayOptions> & { at?: string } = {},
): Promise<TestRelay> {
	const listen = [options.at?.replace(/\/p2p\/.*/, "") ?? "/ip4/127.0.0.1/tcp/0"];
	const relay = await startRelay({
		identitySeed: seedOf(name),
		federationId: FEDERATION,
		listen,
		log: silentLog,
		...options,
	});
	onTestFinished(() => relay.stop());
	return { ...relay, address: relay.addresses[0] as string };
}

/** Starts a member of a, b and c that has no listen address. */
export function hidden(
	name: string,
	use: readonly string[],
	options: Partial<NetworkOptions> = {},
): Promise<Libp2pNetwork> {
	return startNode(name, new TestMembership(["a", "b", "c"]), { listen: [], relay: { use }, ...options });
}

/** Starts a and b, which know only the relays, and waits for their link. b echoes requests. */
export async function hiddenPair(use: readonly string[], options: Partial<NetworkOptions> = {}) {
	const [a, b] = await Promise.all([hidden("a", use, options), hidden("b", use, options)]);
	b.onRequest("echo", (_, packet) => packet);
	await Promise.all([reserved(a), reserved(b), linked(a, b)]);
	return { a, b };
}

export async function linked(one: Libp2pNetwork, other: Libp2pNetwork): Promise<void> {
	await Promise.all([connected(one, [other.self]), connected(other, [one.self])]);
}

export function reserved(network: Libp2pNetwork): Promise<void> {
	return until(() => network.status().relays.every((relay) => relay.reserved), "every reservation");
}

/** Starts a TCP forwarder in front of a relay. `freeze` silences its open connections, as a failed proxy does. */
export async function forwarderTo(name: string, relay: TestRelay, localAddress = "127.0.0.1") {
	const sockets = new Set<Socket>();
	const frozen = new Set<Socket>();
	const server = createServer((client) => {
		const upstream = connect({ port: Number(relay.address.split("/")[4]), host: "127.0.0.1", localAddress });
		for (const [from, to] of [
			[client, upstream],
			[upstream, client],
		] as const) {
			sockets.add(from);
			from.on("data", (chunk) => frozen.has(from) || to.write(chunk)).on("error", () => {});
			from.on("close", () => frozen.has(from) || to.destroy());
		}
	});
	await once(server.listen(0, "127.0.0.1"), "listening");
	onTestFinished(() => {
		server.close();
		for (const socket of sockets) socket.destroy();
	});
	return {
		refuse: () => void server.close(),
		address: `/ip4/127.0.0.1/tcp/${(server.address() as AddressInfo).port}/p2p/${peerOf(name)}`,
		freeze: () => {
			for (const socket of sockets) frozen.add(socket);
		},
	};
}
