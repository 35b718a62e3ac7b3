/** What payloads on their way in take of the node, whatever becomes of their streams. */
import type { Stream } from "@libp2p/interface";
import { expect, it, onTestFinished, vi } from "vitest";
import { hashOf } from "#crypto/primitives/hash.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { DEFAULT_LIMITS } from "#node/network/libp2p/options.ts";
import { encodeHeader, encodeOffer, readAnswer } from "#node/network/libp2p/payloads/payloadFormat.ts";
import { PayloadReceiver } from "#node/network/libp2p/payloads/payloadReceiver.ts";
import { PayloadLimits } from "#node/network/payloadLimits.ts";

const PAYLOAD = new Uint8Array(1000).fill(7);

class Receiving {
	readonly payloads: PayloadReceiver;

	constructor({ payloadPermits = 8, payloadMemoryBytes = DEFAULT_LIMITS.payloadMemoryBytes } = {}) {
		vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
		onTestFinished(() => void vi.useRealTimers());
		const silent = { debug() {}, info() {}, warn() {} };
		this.payloads = new PayloadReceiver({
			limits: { ...DEFAULT_LIMITS, payloadPermits, payloadMemoryBytes },
			sizes: new PayloadLimits(DEFAULT_LIMITS),
			members: () => 32,
			nowMs: () => 0,
			log: silent,
			conduct: { fault() {} } as never,
			accepts: () => true,
		});
	}

	/** A peer offers a payload on a stream of its own. */
	offer(peer: string, transfer: Uint8Array, payload = PAYLOAD): Sending {
		const sending = new Sending(payload);
		this.payloads.handle(sending as never as Stream, { remotePeer: peer } as never);
		sending.say(encodeOffer({ transfer, length: payload.length, sha256: hashOf(payload), replyTo: 0 }));
		return sending;
	}
}

/** The sender's end of a stream. */
class Sending extends EventTarget {
	readonly #payload: Uint8Array;
	readonly heard: Uint8Array[] = [];
	status = "open";

	constructor(payload: Uint8Array) {
		super();
		this.#payload = payload;
	}

	/** From which byte on the receiver wants it; undefined while it waits. */
	async granted(): Promise<number | undefined> {
		await new Promise(setImmediate);
		const [answer] = this.heard;
		const read = answer && readAnswer(answer.subarray(4));
		return read?.kind === "grant" ? read.have : undefined;
	}

	/** Sends what was granted, up to a byte. */
	async bring(end = this.#payload.length): Promise<void> {
		const have = (await this.granted()) as number;
		this.say(encodeHeader(this.#payload.length, hashOf(this.#payload), have > 0));
		this.say(this.#payload.subarray(have, end));
		await new Promise(setImmediate);
	}

	say(data: Uint8Array): void {
		this.dispatchEvent(Object.assign(new Event("message"), { data }));
	}

	send(data: Uint8Array): boolean {
		this.heard.push(data);
		return true;
	}

	abort(error = new Error("broken")): void {
		if (this.status !== "open") return;
		this.status = "aborted";
		this.dispatchEvent(Object.assign(new Event("close"), { error }));
	}

	async close(): Promise<void> {
		this.status = "closed";
	}
}

it("gives back what payloads took whose streams broke, though several messages were to bring the same", async () => {
	const node = new Receiving();
	const first = node.offer("a", randomBytes(16));
	const second = node.offer("a", randomBytes(16));
	await first.bring(10);
	await second.bring(20);
	first.abort();
	second.abort();
	// Each goes on where one of them broke.
	const [third, fourth] = [randomBytes(16), randomBytes(16)];
	const again = [node.offer("a", third), node.offer("a", fourth)];
	expect(await Promise.all(again.map((one) => one.granted()))).toEqual([10, 20]);
	for (const one of again) await one.bring();
	for (const transfer of [third, fourth])
		expect(node.payloads.claim("a", Buffer.from(transfer).toString("hex"))).toEqual(PAYLOAD);
	expect(node.payloads.permitsTaken).toBe(0);
});

it("keeps one payload, and one permit, where its sender missed the verdict and sends it again", async () => {
	const node = new Receiving();
	const transfer = randomBytes(16);
	for (let time = 0; time < 3; time++) await node.offer("a", transfer).bring();
	expect(node.payloads.permitsTaken).toBe(1);
	expect(node.payloads.claim("a", Buffer.from(transfer).toString("hex"))).toEqual(PAYLOAD);
	expect(node.payloads.permitsTaken).toBe(0);
});

it("lets no peer that wants too much end what another one is to go on with", async () => {
	const node = new Receiving();
	const interrupted = node.offer("a", randomBytes(16));
	await interrupted.bring(10);
	interrupted.abort();
	const greedy = [1, 2, 3].map((byte) => node.offer("b", randomBytes(16), new Uint8Array(9).fill(byte)));
	expect(await greedy[2]?.granted()).toBeUndefined();
	expect(await node.offer("a", randomBytes(16)).granted()).toBe(10);
	node.payloads.stop();
});

it("keeps an interrupted payload for a short while, where another needs its room", async () => {
	const node = new Receiving({ payloadPermits: 1 });
	const interrupted = node.offer("a", randomBytes(16));
	await interrupted.bring(10);
	interrupted.abort();
	const waiting = node.offer("b", randomBytes(16));
	await waiting.granted();
	vi.advanceTimersByTime(15_000);
	expect(await waiting.granted()).toBeUndefined();
	vi.advanceTimersByTime(15_000);
	expect(await waiting.granted()).toBe(0);
	node.payloads.stop();
});

it("grants nothing but the end of a payload that it holds whole", async () => {
	const node = new Receiving();
	const transfer = randomBytes(16);
	await node.offer("a", transfer).bring();
	expect(await node.offer("a", transfer).granted()).toBe(PAYLOAD.length);
	node.payloads.stop();
});

const LONG = new Uint8Array(16 * 2 ** 20);

/** Returns the seconds for which a peer keeps its permit, up to 900, although it opens a new stream every 10. */
async function secondsHeld(node: Receiving, bytesPerSecond: number, meanwhile = () => {}): Promise<number> {
	const transfer = randomBytes(16);
	for (let seconds = 0; seconds < 900; seconds += 10) {
		const sending = node.offer("slow", transfer, LONG);
		await sending.bring(bytesPerSecond * (seconds + 10));
		meanwhile();
		vi.advanceTimersByTime(10_000);
		if (sending.status !== "open") return seconds + 10;
	}
	node.payloads.stop();
	return 900;
}

it.each([
	[100, 680],
	[2000, 900],
])("lets one of 32 members that sends %i bytes a second keep its permit for %i s", async (rate, seconds) => {
	expect(await secondsHeld(new Receiving(), rate)).toBe(seconds);
});

it.each([
	["is otherwise idle", undefined, 80],
	["carries only the same peer's other payloads", "slow", 80],
	["is busy with other peers", "c", 900],
])("judges a slow payload that holds up another, while the link %s", async (_, busy, seconds) => {
	const node = new Receiving({ payloadPermits: 1 });
	let waiting: Sending | undefined;
	const meanwhile = () => {
		waiting ??= node.offer("b", randomBytes(16), LONG);
		if (busy !== undefined) node.payloads.countArrival(busy, 6_000_000);
	};
	expect(await secondsHeld(node, 2000, meanwhile)).toBe(seconds);
	expect(await waiting?.granted()).toBe(0);
});

it("lets no small payload wait for large ones that come slowly", async () => {
	// Small ones are of 10 bytes at most.
	const node = new Receiving({ payloadMemoryBytes: 1280 });
	const large = ["a", "b"].map((peer) => node.offer(peer, randomBytes(16)));
	expect(await large[0]?.granted()).toBe(0);
	expect(await large[1]?.granted()).toBeUndefined();
	expect(await node.offer("c", randomBytes(16), new Uint8Array(10)).granted()).toBe(0);
	node.payloads.stop();
});
