/** The real encryption and multiplexer over a slow connection, in simulated time. */
import { Duplex } from "node:stream";
import { noise } from "@chainsafe/libp2p-noise";
import { type Logger, type MessageStream, type Stream, StreamMessageEvent } from "@libp2p/interface";
import { multiaddr } from "@multiformats/multiaddr";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { sha256 } from "#crypto/primitives/hash.ts";
import { MAX_BACKLOG_FRAMES } from "#node/network/libp2p/backlog.ts";
import { multiplexer, privateKeyOf } from "#node/network/libp2p/config.ts";
import { DEFAULT_LIMITS as limits } from "#node/network/libp2p/options.ts";
import { PayloadReceiver } from "#node/network/libp2p/payloads/payloadReceiver.ts";
import { PayloadSender } from "#node/network/libp2p/payloads/payloadSender.ts";
import { StreamConnection } from "#node/network/libp2p/transports/streamConnection.ts";
import { TCP_IDLE_MS } from "#node/network/libp2p/transports/transports.ts";
import { PART_BYTES } from "#node/network/libp2p/wire/frames.ts";
import { Wire } from "#node/network/libp2p/wire/wire.ts";
import { PayloadLimits } from "#node/network/payloadLimits.ts";
import { seedOf, silentLog } from "./fixtures.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Long enough for the windows to grow to their maximum. */
const DELAY_MS = 150;
const LONG_BYTES = 4 * 2 ** 20;
const log: Logger = Object.assign(() => {}, { error() {}, trace() {}, enabled: false, newScope: () => log });
const pass = (seconds: number) => vi.advanceTimersByTimeAsync(seconds * 1000);

async function connect(bytesPerSecond: number) {
	const line = { isCut: false, writtenMs: Date.now(), receivedBytes: 0, accepted: [] as Stream[] };
	const sockets: Duplex[] = [0, 1].map(
		(side) =>
			new Duplex({
				read() {},
				write(bytes: Buffer, _, done) {
					line.writtenMs = Date.now();
					const arrive = () => {
						if (line.isCut) return;
						const copy = Buffer.from(bytes);
						setTimeout(() => sockets[1 - side]!.push(copy), DELAY_MS);
						done();
					};
					setTimeout(arrive, Math.round((1000 * bytes.length) / bytesPerSecond));
				},
			}),
	);
	const connections: MessageStream[] = [];
	const ends = (["outbound", "inbound"] as const).map(async (direction, side) => {
		const raw = new StreamConnection(sockets[side]!, {
			remoteAddr: multiaddr("/ip4/127.0.0.1/tcp/1"),
			log,
			direction,
		});
		const cipher = noise()({
			privateKey: privateKeyOf(seedOf(direction)),
			logger: { forComponent: () => log },
		} as never);
		const secure = direction === "outbound" ? "secureOutbound" : "secureInbound";
		const { connection } = await cipher[secure](raw, { skipStreamMuxerNegotiation: true });
		connections[side] = connection;
		return multiplexer()().createStreamMuxer(connection);
	});
	await pass(2);
	const [near, far] = await Promise.all(ends);
	far!.addEventListener("stream", ({ detail }) => {
		line.accepted.push(detail);
		detail.addEventListener("message", ({ data }) => {
			line.receivedBytes += data.byteLength;
		});
	});
	const open = async () => new Wire(await near!.createStream(), 0, { onFrame() {}, onEnd() {} });
	return { line, connections, open, near: near!, far: far! };
}

/** Writes one part after another, as a link does. */
function write(wire: Wire, parts: number, sizeBytes: number) {
	const progress = { parts: 0, failure: "" };
	const bytes = new Uint8Array(sizeBytes);
	void (async () => {
		for (; progress.parts < parts; progress.parts++) await wire.write(bytes);
	})().catch((error) => {
		progress.failure = error.message;
	});
	return progress;
}

it.each([10, PART_BYTES])(
	"writes answers of %i bytes while a payload fills the connection",
	async (sizeBytes) => {
		const { line, open } = await connect(PART_BYTES);
		const [payloads, answers] = [await open(), await open()];
		const payload = write(payloads, 100, PART_BYTES);
		await pass(10);
		const answered = write(answers, 5, sizeBytes);
		await pass(40);
		expect(answered).toEqual({ parts: 5, failure: "" });
		expect(payload.parts).toBeLessThan(100);
		await pass(70);
		expect(payload).toEqual({ parts: 100, failure: "" });
		expect(line.receivedBytes).toBe(100 * PART_BYTES + 5 * sizeBytes);
	},
);

it("shares a connection evenly among busy streams", async () => {
	const { open } = await connect(PART_BYTES);
	const wires = [await open(), await open(), await open(), await open()];
	const payloads = wires.map((wire) => write(wire, 100, 4 * PART_BYTES));
	await pass(60);
	expect(payloads).toEqual(Array(4).fill({ parts: 3, failure: "" }));
});

it("keeps no backlog ahead of a short message", async () => {
	const { line, open } = await connect(PART_BYTES);
	const [payloads, answers] = [await open(), await open()];
	write(payloads, 10, LONG_BYTES);
	await pass(40);
	const onAnswer = vi.fn();
	line.accepted[1]!.addEventListener("message", onAnswer);
	write(answers, 1, 10);
	await pass(2);
	expect(onAnswer).toHaveBeenCalled();
});

it.each([
	[PART_BYTES, "whole"],
	[PART_BYTES / 16, "TimeoutError"],
])("two payloads that share %i bytes per second end as %s", { tags: "slow" }, async (rate, expected) => {
	const { near, far } = await connect(rate);
	const shared = { limits, log: silentLog, members: () => 2 };
	const sizes = new PayloadLimits(limits);
	const receiver = new PayloadReceiver({
		...shared,
		sizes,
		nowMs: Date.now,
		conduct: {} as never,
		accepts: () => true,
	});
	far.addEventListener("stream", ({ detail }) => receiver.handle(detail, { remotePeer: "near" } as never));
	const connection = async () => ({ newStream: () => near.createStream() }) as never;
	const sender = new PayloadSender({ ...shared, protocol: "payload", connection, window: () => undefined });
	const length = 4 * LONG_BYTES;
	const outcomes: string[] = [];
	for (const value of [1, 2]) {
		const blob = new Uint8Array(length).fill(value);
		const offer = { transfer: blob.slice(0, 16), length, sha256: sha256(blob), replyTo: 0 };
		sender.send("far", offer, blob).then(
			() => outcomes.push("whole"),
			({ name }) => outcomes.push(name),
		);
	}
	await pass(180);
	expect(outcomes).toEqual([expected, expected]);
});

it("closes a stream only after its last bytes have left", async () => {
	const { line, open } = await connect(PART_BYTES / 5);
	const [payloads, answers] = [await open(), await open()];
	await pass(1);
	write(payloads, 2, PART_BYTES);
	await pass(1);
	void answers.write(new Uint8Array(10));
	void answers.close();
	await pass(20);
	expect(line.receivedBytes).toBe(2 * PART_BYTES + 10);
});

it("lets a write take longer than a stall, as long as it advances", async () => {
	const { line, open } = await connect(LONG_BYTES / 100);
	const wire = await open();
	await pass(1);
	const payload = write(wire, 1, LONG_BYTES);
	await pass(110);
	expect(payload).toEqual({ parts: 1, failure: "" });
	expect(line.receivedBytes).toBe(LONG_BYTES);
});

it("writes nothing behind a frame that was cut short, and passes its turn on", async () => {
	const { open } = await connect(PART_BYTES);
	const [wire, other] = [await open(), await open()];
	const canceled = new AbortController();
	const writes = Promise.allSettled([
		wire.write(new Uint8Array(LONG_BYTES), canceled.signal),
		wire.write(new Uint8Array(10)),
	]);
	const payload = write(other, 4, PART_BYTES);
	await pass(2);
	canceled.abort();
	await pass(8);
	expect(await writes).toMatchObject([{ status: "rejected" }, { status: "rejected" }]);
	expect(payload).toEqual({ parts: 4, failure: "" });
});

it("gives up on a connection that takes nothing", async () => {
	const { line, open } = await connect(PART_BYTES);
	const payload = write(await open(), 100, PART_BYTES);
	await pass(10);
	line.isCut = true;
	await pass(28);
	expect(payload.failure).toBe("");
	await pass(3);
	expect(payload.failure).toContain("accepted no data");
});

it("gives up on a stream that is not read, although its connection advances", async () => {
	const { line, open } = await connect(PART_BYTES);
	const [payloads, unread] = [await open(), await open()];
	await pass(1);
	line.accepted[1]!.pause();
	const [payload, stalled] = [write(payloads, 100, PART_BYTES), write(unread, 1, LONG_BYTES)];
	await pass(110);
	expect(stalled.failure).toContain("accepted no data");
	expect(payload).toEqual({ parts: 100, failure: "" });
});

it("never leaves a connection without streams idle for as long as its socket allows", async () => {
	const { line } = await connect(PART_BYTES);
	for (let seconds = 0; seconds < 600; seconds += 10) {
		await pass(10);
		expect(Date.now() - line.writtenMs).toBeLessThanOrEqual(TCP_IDLE_MS / 2);
	}
});

it("aborts a connection whose peer pings and does not read", async () => {
	const { line, connections } = await connect(PART_BYTES);
	await pass(2);
	line.isCut = true;
	const connection = connections[1]!;
	const frame = Uint8Array.of(0, 2, 0, 1, 0, 0, 0, 0, 0, 0, 0, 7);
	const ping = () => connection.dispatchEvent(new StreamMessageEvent(frame));
	while (connection.writeBufferLength < MAX_BACKLOG_FRAMES * frame.length && connection.status === "open")
		ping();
	expect(connection.status).toBe("open");
	ping();
	expect([connection.status, connection.writeBufferLength]).toEqual(["aborted", 0]);
});
