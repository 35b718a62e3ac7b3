/** Payloads that are sent ahead of their grant, counted in one-way delays on a link of 80 ms and 100 Mbit/s. */
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { rememberHash, sha256 } from "#crypto/primitives/hash.ts";
import {
	allowanceBytes,
	encodeAheadOffer,
	MAX_OPEN_OFFERS,
} from "#node/network/libp2p/payloads/aheadFormat.ts";
import { encodeFrame, FRAME } from "#node/network/libp2p/wire/frames.ts";
import { BYTES_PER_DELAY, Receiving, SteppedLink } from "./steppedLink.ts";

const MiB = 2 ** 20;
const filled = (sizeBytes: number, text = "payload") => Buffer.alloc(sizeBytes, text);
const isSame = (one: Uint8Array | undefined, other: Uint8Array) => Buffer.compare(one!, other) === 0;
/** Each of five members may send 1 MiB without a grant, and one long payload is received at a time. */
const TIGHT = { payloadMemoryBytes: 32 * MiB, payloadPermits: 1 };

function useFakeTimers(): void {
	vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "Date"] });
	onTestFinished(() => void vi.useRealTimers());
}

describe("delays", () => {
	it.each([600_000, 4 * MiB, 4 * MiB + 1, 20_100_000])("%i bytes never leave the link idle", async (size) => {
		const node = new Receiving();
		const link = await SteppedLink.to(node);
		const blob = filled(size);
		const sent = link.send("vector", blob);
		expect(await link.delaysUntil(1)).toBe(Math.ceil(size / BYTES_PER_DELAY));
		expect(isSame(node.arrived[0]?.blob, blob)).toBe(true);
		await link.step();
		expect([await sent, node.payloads.permitsTaken]).toEqual(["acknowledged", 0]);
	});

	it("no message waits for the acknowledgment of an earlier one", async () => {
		const node = new Receiving();
		const link = await SteppedLink.to(node);
		const sizes = [600_000, 0, 3_000_000, 100_000, 3_000_000, 5_000_000, 0, 600_000];
		for (const [index, size] of sizes.entries()) void link.send(`${index}`, filled(size));
		expect(await link.delaysUntil(sizes.length)).toBe(Math.ceil(12_300_000 / BYTES_PER_DELAY));
		expect(node.names).toEqual(sizes.map((_, index) => `${index}`));
	});

	it.each([MiB, 4 * MiB, 4 * MiB + 100])(
		"dozens of payloads of %i bytes follow without a gap",
		async (size) => {
			const node = new Receiving();
			const link = await SteppedLink.to(node);
			const blob = filled(size);
			const count = Math.floor(90_000_000 / size);
			const sent = Array.from({ length: count }, (_, index) => link.send(`${index}`, blob));
			expect(await link.delaysUntil(count)).toBeLessThanOrEqual(
				Math.ceil((1.001 * count * size) / BYTES_PER_DELAY),
			);
			await link.step();
			expect(new Set(await Promise.all(sent))).toEqual(new Set(["acknowledged"]));
		},
	);

	it("all members' allowances fit in the memory kept for them", () => {
		expect([2, 7, 20].map((members) => allowanceBytes(24 * MiB, members))).toEqual([
			4 * MiB,
			4 * MiB,
			1_324_517,
		]);
	});
});

describe("limits", () => {
	it("a payload without a permit stops at the allowance, and holds up no other channel", async () => {
		const node = new Receiving(TIGHT);
		const [slow, waiting] = [await SteppedLink.to(node, "a"), await SteppedLink.to(node, "b")];
		void slow.send("slow", filled(3 * MiB));
		await slow.step();
		const blob = filled(3 * MiB, "other");
		const helloBytes = waiting.carriedBytes;
		void waiting.send("waiting", blob);
		await waiting.step(8);
		expect(waiting.carriedBytes - helloBytes - MiB).toBeLessThan(500);
		void waiting.send("vote", undefined, { overtakes: true });
		expect(await waiting.delaysUntil(1)).toBe(1);
		await slow.delaysUntil(2);
		await waiting.delaysUntil(3);
		expect([node.names, node.faults]).toEqual([["vote", "slow", "waiting"], []]);
		expect(isSame(node.arrived[2]?.blob, blob)).toBe(true);
	});

	it("a sender that stalls loses its payload, and then its permit", async () => {
		useFakeTimers();
		const node = new Receiving(TIGHT);
		const link = await SteppedLink.to(node);
		const sent = link.send("stalled", filled(2 * MiB));
		await link.step();
		vi.advanceTimersByTime(11 * node.limits.payloadWaitMs);
		expect(node.payloads.permitsTaken).toBe(0);
		await link.step(7);
		expect([await sent, node.names]).toEqual(["network.timeout", []]);
	});

	it("two payloads can share the slowest supported link", async () => {
		useFakeTimers();
		const node = new Receiving({ firstWindowBytes: MiB, queueMs: 30_000 });
		const link = await SteppedLink.to(node);
		const sent = ["one", "two"].map((channel) => link.send(channel, filled(16 * MiB, channel), { channel }));
		for (let delay = 0; node.names.length < 2 && delay < 200; delay++) {
			await link.step();
			vi.advanceTimersByTime((1000 * BYTES_PER_DELAY) / node.limits.slowestBytesPerSecond);
		}
		await link.step();
		expect(await Promise.all(sent)).toEqual(["acknowledged", "acknowledged"]);
	});

	it("a payload waits for its grant for as long as the payloads before it take", async () => {
		useFakeTimers();
		const node = new Receiving({ ...TIGHT, firstWindowBytes: MiB, queueMs: 30_000 });
		const [slow, waiting] = [await SteppedLink.to(node, "a"), await SteppedLink.to(node, "b")];
		void slow.send("slow", filled(24 * MiB));
		await slow.step();
		const sent = waiting.send("waiting", filled(3 * MiB, "other"));
		await waiting.step(4);
		for (let delay = 0; node.names.length === 0 && delay < 100; delay++) {
			await slow.step();
			vi.advanceTimersByTime(4000);
		}
		await waiting.step(8);
		expect([await sent, node.names]).toEqual(["acknowledged", ["slow", "waiting"]]);
	});

	it("a peer that takes nothing cannot pin payloads without bound", async () => {
		const link = await SteppedLink.to(new Receiving());
		const blob = new Uint8Array(100 * MiB);
		rememberHash(blob, new Uint8Array(32));
		const sent = Array.from({ length: 6 }, () => link.send("round", blob));
		expect(await Promise.race(sent.map(async (one, index) => [index, await one]))).toEqual([
			5,
			"network.busy",
		]);
	});

	it.each([600_000, 2 * MiB])("%i bytes that do not match their hash are not delivered", async (size) => {
		const node = new Receiving(TIGHT);
		const link = await SteppedLink.to(node);
		const blob = filled(size);
		rememberHash(blob, new Uint8Array(32));
		const sent = link.send("corrupt", blob);
		await link.step(7);
		expect([await sent, node.names, node.faults]).toEqual([
			"network.corrupt",
			[],
			["network.corrupt_payload"],
		]);
		expect(node.payloads.permitsTaken).toBe(0);
	});

	it("a sender that knows of fewer members is refused above the allowance, without a fault", async () => {
		const node = new Receiving(TIGHT);
		const link = await SteppedLink.to(node);
		node.members = 6;
		const allowed = allowanceBytes(4 * MiB, 6);
		const sent = [allowed + 1, 2 * MiB, allowed].map((size) => link.send(`${size}`, filled(size)));
		await link.step(9);
		expect(await Promise.all(sent)).toEqual(["network.busy", "network.busy", "acknowledged"]);
		expect(node.faults).toEqual([]);
	});

	const id = (number: number) => new Uint8Array(16).fill(number);
	const offer = (length: number, aheadBytes: number, number = 0) =>
		encodeFrame(FRAME.payloadOffer, 0, {
			body: encodeAheadOffer({ transfer: id(number), length, aheadBytes, sha256: sha256(filled(length)) }),
		});
	const part = (at: number, length: number) =>
		encodeFrame(FRAME.payloadPart, at, { transfer: toHex(id(0)), body: filled(length) });
	const offers = (count: number) => Array.from({ length: count }, (_, number) => offer(1, 1, number));

	it.each([
		["the most open offers", [offers(MAX_OPEN_OFFERS)], undefined],
		["a withdrawn offer again", [[offer(9, 9), part(0, 0), offer(9, 9)]], undefined],
		["one offer too many", [offers(MAX_OPEN_OFFERS + 1)], "network.malformed"],
		["a repeated offer", [[offer(9, 9), offer(9, 9)]], "network.malformed"],
		["more bytes ahead than in all", [[offer(9, 10)]], "network.malformed"],
		["a byte past those sent ahead", [[offer(9, 4), part(0, 5)]], "network.ungranted_payload"],
		["a gap", [[offer(9, 4)], [part(1, 5)]], "network.malformed"],
		["a byte past the end", [[offer(9, 4)], [part(0, 10)]], "network.payload_overrun"],
	])("judges %s", async (_, bursts, fault) => {
		const node = new Receiving();
		const stepped = await SteppedLink.to(node);
		for (const frames of bursts) {
			await stepped.link.write("", Buffer.concat(frames));
			await stepped.step();
		}
		expect([node.faults[0], stepped.link.open]).toEqual([fault, fault === undefined]);
	});
});

describe("a broken link", () => {
	it("resumes the payloads under way, and keeps the channel's order", async () => {
		const node = new Receiving();
		const link = await SteppedLink.to(node);
		const blob = filled(6_000_000);
		const sent = [link.send("first", blob), link.send("second", filled(600_000))];
		await link.step(10);
		link.breakAndRelink();
		sent.push(link.send("third"));
		await link.delaysUntil(3);
		await link.step();
		expect(await Promise.all(sent)).toEqual(Array(3).fill("acknowledged"));
		expect(node.names).toEqual(["first", "second", "third"]);
		expect(isSame(node.arrived[0]?.blob, blob)).toBe(true);
		expect(link.carriedBytes).toBeLessThan(7_000_000);
	});

	it("resumes however often it breaks, while the payload advances", async () => {
		const node = new Receiving();
		const link = await SteppedLink.to(node);
		const blob = filled(20_000_000);
		const sent = link.send("vector", blob);
		for (let breaks = 0; breaks < 12; breaks++) {
			await link.step(7);
			link.breakAndRelink();
		}
		await link.delaysUntil(1);
		await link.step();
		expect([await sent, isSame(node.arrived[0]?.blob, blob)]).toEqual(["acknowledged", true]);
		expect(link.carriedBytes).toBeLessThan(20_500_000);
	});

	it.each(["acknowledged", "network.busy"])("repeats the lost answer %s, not the message", async (answer) => {
		const node = Object.assign(new Receiving(), { isBusy: answer === "network.busy" });
		const link = await SteppedLink.to(node);
		const sent = link.send("once", filled(600_000));
		await link.delaysUntil(1);
		link.breakAndRelink();
		await link.step(10);
		expect([await sent, node.names, node.payloads.permitsTaken]).toEqual([answer, ["once"], 0]);
	});

	it("lets a new message go on from the bytes of a payload that was given up", async () => {
		const node = new Receiving(TIGHT);
		const link = await SteppedLink.to(node);
		const blob = filled(6_000_000);
		void link.send("given up", blob);
		await link.step(10);
		link.breakAndRelink();
		const restarted = await SteppedLink.to(node);
		void restarted.send("again", blob);
		await restarted.delaysUntil(1);
		expect(isSame(node.arrived[0]?.blob, blob)).toBe(true);
		expect(restarted.carriedBytes).toBeLessThan(2_500_000);
	});
});
