/** The plain TCP listener and its connections, on loopback. */
import { once } from "node:events";
import { connect } from "node:net";
import { Duplex } from "node:stream";
import { text } from "node:stream/consumers";
import { setImmediate as nextTurn } from "node:timers/promises";
import type { Logger, MultiaddrConnection, Upgrader } from "@libp2p/interface";
import { multiaddr } from "@multiformats/multiaddr";
import { expect, it, onTestFinished } from "vitest";
import { endpointOf } from "#node/network/libp2p/transports/endpoint.ts";
import { SocketListener } from "#node/network/libp2p/transports/socketListener.ts";
import { StreamConnection } from "#node/network/libp2p/transports/streamConnection.ts";

const log = Object.assign(() => {}, { trace() {}, error() {}, newScope: () => log }) as unknown as Logger;
const LOOPBACK = multiaddr("/ip4/127.0.0.1/tcp/0");

async function listening(
	upgrade: (connection: MultiaddrConnection, listener: SocketListener) => unknown,
	idleMs = 600_000,
) {
	const upgradeInbound = (connection: MultiaddrConnection): unknown => upgrade(connection, listener);
	const upgrader = { upgradeInbound } as unknown as Upgrader;
	const listener = new SocketListener({ upgrader, log, certificate: undefined, maxConnections: 1, idleMs });
	await listener.listen(LOOPBACK);
	onTestFinished(() => listener.close());
	const { host, port, kind } = endpointOf(listener.getAddrs()[0]!)!;
	expect(kind).toBe("tcp");
	return () => connect({ host, port });
}

it("writes what one tick has sent in one call", async () => {
	const writes: string[] = [];
	const socket = new Duplex({
		read() {},
		writev(chunks, done) {
			writes.push(chunks.map(({ chunk }) => chunk).join(""));
			done();
		},
	});
	const connection = new StreamConnection(socket, { remoteAddr: LOOPBACK, direction: "outbound", log });
	for (const parts of ["abc", "de"]) {
		for (const part of parts) connection.send(Buffer.from(part));
		await nextTurn();
	}
	expect(writes).toEqual(["abc", "de"]);
});

it("delivers what was sent just before an abort", async () => {
	const dial = await listening((connection) => {
		connection.send(Buffer.from(`${connection.remoteAddr}`));
		connection.abort(new Error("refused"));
	});
	expect(await text(dial())).toMatch(/^\/ip4\/127\.0\.0\.1\/tcp\/\d+$/);
});

it("delivers what was sent just before the listener closes", async () => {
	const dial = await listening((connection, listener) => {
		connection.send(Buffer.from("goodbye"));
		return listener.close();
	});
	expect(await text(dial())).toBe("goodbye");
});

it.each([
	["whose upgrade fails", () => listening(() => Promise.reject(new Error("no handshake")))],
	["that stays idle", () => listening(() => {}, 20)],
])("closes a connection %s", async (_, start) => {
	expect(await text((await start())())).toBe("");
});

it("closes a connection beyond its limit, and keeps the others", async () => {
	const dial = await listening((connection) => connection.send(Buffer.from("hello")));
	const first = dial();
	await once(first, "data");
	expect(await text(dial())).toBe("");
	expect(first.readyState).toBe("open");
});
