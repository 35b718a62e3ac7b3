import { expect, it, onTestFinished, vi } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { offerOf } from "#node/network/libp2p/payloads/payloadSender.ts";
import { inlinePayload, MAX_INLINE_BYTES, readInlinePayload } from "#node/network/libp2p/wire/frames.ts";
import type { Packet } from "#node/network/port.ts";
import { codeOf, pattern } from "./contract.ts";
import { bytes, startLinked } from "./fixtures.ts";

it("delivers payloads alike and in order on both sides of the inline limit", async () => {
	const [a, b] = await startLinked(["a", "b"]);
	const arrived: Packet[] = [];
	b!.onMessage("test", (_from, _channel, packet) => void arrived.push(packet));
	const blobs = [MAX_INLINE_BYTES - 1, 1, MAX_INLINE_BYTES, 7].map((length) => pattern(length));
	await Promise.all(blobs.map((blob) => a!.send(b!.self, "test", { body: bytes("x"), blob })));
	expect(arrived.map(({ body }) => body)).toEqual(blobs.map(() => bytes("x")));
	expect(arrived.map(({ blob }, i) => Buffer.compare(new Uint8Array(blob!.buffer), blobs[i]!))).toEqual([
		0, 0, 0, 0,
	]);
});

it("takes a burst of long payloads that would overflow the queue of frames", { tags: "slow" }, async () => {
	const [a, b] = await startLinked(["a", "b"]);
	const arrived: number[] = [];
	b!.onMessage("test", (_from, _channel, { body }) => void arrived.push(body[0]!));
	const blob = pattern(MAX_INLINE_BYTES - 1);
	const numbers = [...Array(36).keys()];
	await Promise.all(numbers.map((i) => a!.send(b!.self, "test", { body: Uint8Array.of(i), blob })));
	expect(arrived).toEqual(numbers);
});

it("hashes a payload once, however many members it goes to", async () => {
	const blob = new Uint8Array(9_000_000);
	const [one, other] = await Promise.all([offerOf(blob, 0), offerOf(blob, 0)]);
	expect(one.sha256).toBe(other.sha256);
	expect(one.transfer).not.toEqual(other.transfer);
});

it("refuses an inline payload that is missing or above a limit", () => {
	const of = (length: number) => inlinePayload({ body: bytes("x"), blob: new Uint8Array(length) });
	expect(readInlinePayload(of(10), 10).blob).toHaveLength(10);
	for (const bad of [of(0), of(11), Uint8Array.of(0), Uint8Array.of(255, 255, 255, 255, 1)])
		expect(() => readInlinePayload(bad, 10)).toThrow(/missing or too long/);
	expect(() => readInlinePayload(of(MAX_INLINE_BYTES), Infinity)).toThrow(/too long/);
});

it("acknowledges unhurried messages in time, or before a request or a stop, and refuses at once", {
	tags: "slow",
}, async () => {
	const [a, b] = await startLinked(["a", "b"]);
	a!.onRequest("echo", (_from, packet) => packet);
	b!.onMessage("test", (_from, channel) => {
		if (channel === "test/full") throw new AlthingError("network.busy", "no room");
	});
	const send = (channel: string) => a!.send(b!.self, channel, { body: bytes("x") }, { unhurried: true });
	await send("test");
	vi.useFakeTimers({ toFake: ["setTimeout"] });
	onTestFinished(() => void vi.useRealTimers());
	for (const flush of [() => b!.request(a!.self, "echo", { body: bytes("") }), () => b!.stop()]) {
		const acknowledged = vi.fn();
		const sent = send("test").then(acknowledged);
		expect(await codeOf(send("test/full"))).toBe("network.busy");
		expect(acknowledged).not.toHaveBeenCalled();
		await Promise.all([flush(), sent]);
	}
});
