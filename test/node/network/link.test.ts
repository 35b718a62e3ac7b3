import type { Connection } from "@libp2p/interface";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { Heartbeat } from "#node/network/libp2p/links/heartbeat.ts";
import { Link } from "#node/network/libp2p/links/link.ts";
import { DEFAULT_LIMITS } from "#node/network/libp2p/options.ts";
import { decodeFrame, encodeFrame, FRAME } from "#node/network/libp2p/wire/frames.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const pass = (seconds: number) => vi.advanceTimersByTimeAsync(seconds * 1000);

/** A link of some age to a peer that answers hellos and pings alone, and has just done so. */
async function linked(heartbeat = new Heartbeat(DEFAULT_LIMITS.heartbeatMs)) {
	const peer = { answers: true, pings: 0, seenMs: Date.now() };
	const stream = Object.assign(new EventTarget(), {
		status: "open",
		abort() {},
		send(bytes: Uint8Array) {
			const { type, id, body } = decodeFrame(bytes.subarray(4));
			if (type === FRAME.ping) peer.pings++;
			if (!peer.answers || (type !== FRAME.ping && type !== FRAME.hello)) return true;
			peer.seenMs = Date.now();
			const data = encodeFrame(type === FRAME.ping ? FRAME.pong : FRAME.helloAnswer, id, { body });
			return stream.dispatchEvent(new MessageEvent("message", { data }));
		},
	});
	const connection = { remotePeer: "peer", newStream: async () => stream, abort() {} };
	const { messagesPerSecond, maxBlobBytes } = DEFAULT_LIMITS;
	const versions = {
		protocolVersion: 1,
		softwareVersion: "test",
		charterVersion: 1,
		aheadMemoryBytes: 0,
		fastRounds: true,
	};
	const link = await Link.open(connection as unknown as Connection, {
		limits: DEFAULT_LIMITS,
		heartbeat,
		protocol: "control",
		hello: () => ({ ...versions, federation: "test", messagesPerSecond, maxBlobBytes }),
		members: () => 2,
		nowMs: () => Date.now(),
		lastSeenMs: () => peer.seenMs,
		onClose() {},
	});
	await pass(80);
	expect(peer.seenMs).toBe(Date.now());
	peer.pings = 0;
	const ask = (patienceMs: number) =>
		link.ask(FRAME.request, "question", { body: new Uint8Array() }, "", patienceMs).catch((error) => error);
	return { link, peer, ask };
}

it("pings a quiet peer every 15 s, and gives it 15 s to answer", async () => {
	const { link, peer } = await linked();
	await pass(60);
	expect(peer.pings).toBe(4);
	peer.answers = false;
	await pass(29);
	expect(link.open).toBe(true);
	await pass(1);
	expect(link.open).toBe(false);
});

it.each([1000, 60_000])(
	"gives up a dead peer within 20 s of a question that waits %i ms",
	async (patienceMs) => {
		const { link, peer, ask } = await linked();
		peer.answers = false;
		await pass(1);
		void ask(patienceMs);
		await pass(19);
		expect(link.open).toBe(false);
	},
);

it.each([
	[2500, 25],
	[60_000, 30],
])("gives a link with round trips of %i ms %i s to answer", async (rttMs, seconds) => {
	const { link, peer } = await linked();
	link.rttMs = rttMs;
	peer.answers = false;
	await pass(15 + seconds - 1);
	expect(link.open).toBe(true);
	await pass(1);
	expect(link.open).toBe(false);
});

it("keeps a peer that is slow to answer a question", async () => {
	const { link, ask } = await linked();
	void ask(120_000);
	await pass(100);
	expect(link.open).toBe(true);
});

it.each([true, false])("takes any byte for life, and measures once a minute (pongs: %s)", async (answers) => {
	const { link, peer } = await linked();
	peer.answers = answers;
	for (let second = 0; second < 100; second++) {
		peer.seenMs = Date.now();
		await pass(1);
	}
	expect([link.open, peer.pings]).toEqual([true, 1]);
});

it("has one timer for all links, which outlives a dead one and ends with the last", async () => {
	const heartbeat = new Heartbeat(DEFAULT_LIMITS.heartbeatMs);
	const [first, second] = [await linked(heartbeat), await linked(heartbeat)];
	expect(vi.getTimerCount()).toBe(1);
	first.peer.answers = false;
	await pass(35);
	expect([first.link.open, second.link.open]).toEqual([false, true]);
	second.peer.answers = false;
	await pass(35);
	expect([second.link.open, vi.getTimerCount()]).toEqual([false, 0]);
});
