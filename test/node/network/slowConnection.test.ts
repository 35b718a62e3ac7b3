/** The real multiplexer over a slow connection, in simulated time. */
import { Duplex } from "node:stream";
import type { Logger, Stream } from "@libp2p/interface";
import { multiaddr } from "@multiformats/multiaddr";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { multiplexer } from "../../../node/network/libp2p/config.ts";
import { StreamConnection } from "../../../node/network/libp2p/transports/streamConnection.ts";
import { TCP_IDLE_MS } from "../../../node/network/libp2p/transports/transports.ts";
import { PART_BYTES } from "../../../node/network/libp2p/wire/frames.ts";
import { SLICE_BYTES, Wire } from "../../../node/network/libp2p/wire/wire.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const log: Logger = Object.assign(() => {}, { error() {}, trace() {}, enabled: false, newScope: () => log });
const pass = (seconds: number) => vi.advanceTimersByTimeAsync(seconds * 1000);

function connect(bytesPerSecond: number) {
	const line = { isCut: false, writtenMs: Date.now(), receivedBytes: 0, accepted: [] as Stream[] };
	const sockets: Duplex[] = [0, 1].map(
		(side) =>
			new Duplex({
				read() {},
				write(bytes: Buffer, _, done) {
					line.writtenMs = Date.now();
					const arrive = () => {
						if (line.isCut) return;
						sockets[1 - side]!.push(bytes);
						done();
					};
					setTimeout(arrive, 1 + (1000 * bytes.length) / bytesPerSecond);
				},
			}),
	);
	const [near, far] = (["outbound", "inbound"] as const).map((direction, side) => {
		const init = { remoteAddr: multiaddr("/ip4/127.0.0.1/tcp/1"), log };
		return multiplexer()().createStreamMuxer(new StreamConnection(sockets[side]!, { ...init, direction }));
	});
	far!.addEventListener("stream", ({ detail }) => {
		line.accepted.push(detail);
		detail.addEventListener("message", ({ data }) => {
			line.receivedBytes += data.byteLength;
		});
	});
	const open = async () => new Wire(await near!.createStream(), 0, { onFrame() {}, onEnd() {} });
	return { line, open };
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
		const { line, open } = connect(PART_BYTES);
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

it("closes a stream only after its last bytes have left", async () => {
	const { line, open } = connect(PART_BYTES / 5);
	const [payloads, answers] = [await open(), await open()];
	await pass(1);
	write(payloads, 2, PART_BYTES);
	await pass(1);
	void answers.write(new Uint8Array(10));
	void answers.close();
	await pass(20);
	expect(line.receivedBytes).toBe(2 * PART_BYTES + 10);
});

it("lets a slice take longer than a stall, as long as it advances", async () => {
	const { line, open } = connect(SLICE_BYTES / 100);
	const wire = await open();
	await pass(1);
	const payload = write(wire, 1, SLICE_BYTES);
	await pass(110);
	expect(payload).toEqual({ parts: 1, failure: "" });
	expect(line.receivedBytes).toBe(SLICE_BYTES);
});

it("gives up on a connection that takes nothing", async () => {
	const { line, open } = connect(PART_BYTES);
	const payload = write(await open(), 100, PART_BYTES);
	await pass(10);
	line.isCut = true;
	await pass(28);
	expect(payload.failure).toBe("");
	await pass(3);
	expect(payload.failure).toContain("took no data");
});

it("gives up on a stream that is not read, although its connection advances", async () => {
	const { line, open } = connect(PART_BYTES);
	const [payloads, unread] = [await open(), await open()];
	await pass(1);
	line.accepted[1]!.pause();
	const [payload, stalled] = [write(payloads, 100, PART_BYTES), write(unread, 1, SLICE_BYTES)];
	await pass(110);
	expect(stalled.failure).toContain("took no data");
	expect(payload).toEqual({ parts: 100, failure: "" });
});

it("never leaves a connection without streams idle for as long as its socket allows", async () => {
	const { line } = connect(PART_BYTES);
	for (let seconds = 0; seconds < 600; seconds += 10) {
		await pass(10);
		expect(Date.now() - line.writtenMs).toBeLessThanOrEqual(TCP_IDLE_MS / 2);
	}
});
