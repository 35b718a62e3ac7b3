import { chmod, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough, Readable } from "node:stream";
import { deserialize } from "node:v8";
import { describe, expect, it, onTestFinished } from "vitest";
import { hashFields } from "#crypto/primitives/hash.ts";
import { rayConfig } from "#node/config/ray.ts";
import { framesOf, MAX_BODY_BYTES, writeFrame } from "#node/data/cluster/frames.ts";
import { readClusterKey, Sealer } from "#node/data/cluster/sealing.ts";

const BUILD = "0123456789ab";
const key = (byte: number) => new Uint8Array(32).fill(byte);
const sealer = new Sealer(key(1), BUILD);

describe("sealing", () => {
	it("is AES-256-GCM as Web Crypto reads it, and sends nothing around a view", async () => {
		const view = Buffer.from("a secret, then the split key").subarray(-9);
		const { box } = sealer.sealTask(key(2), view);
		const additionalData = Uint8Array.from(hashFields("althing/cluster/task/v1"));
		const plain = Buffer.from(
			await crypto.subtle.decrypt(
				{ name: "AES-GCM", iv: box.slice(0, 12), additionalData },
				await crypto.subtle.importKey("raw", key(1), "AES-GCM", false, ["decrypt"]),
				box.slice(12),
			),
		);
		expect(String(deserialize(plain.subarray(44)))).toBe("split key");
		expect(plain.includes("secret")).toBe(false);
	});

	it("keeps every bit, in arrays with buffers of their own", () => {
		const { box, answerKey } = sealer.sealTask(key(2), "task");
		const sums = [Float64Array.of(-0, Number.NaN, 2 ** 53 - 1), Uint8Array.of(7)];
		const answer = sealer.sealAnswer(sealer.openTask(box)!.answerKey, sums);
		const opened = sealer.openAnswer(answerKey, answer)!.payload as typeof sums;
		expect(opened).toEqual(sums);
		expect(opened.map(({ buffer }) => buffer.byteLength)).toEqual([24, 1]);
	});

	it("refuses any changed or missing byte, another key, and the answer to an equal task", () => {
		const { box, answerKey } = sealer.sealTask(key(2), "task");
		const answer = sealer.sealAnswer(answerKey, 42);
		const damaged = (bytes: Uint8Array) =>
			[...bytes].flatMap((byte, at) => [bytes.with(at, byte ^ 1), bytes.subarray(0, at)]);
		for (const bytes of damaged(box)) expect(sealer.openTask(bytes)).toBeUndefined();
		for (const bytes of damaged(answer)) expect(sealer.openAnswer(answerKey, bytes)).toBeUndefined();
		expect(new Sealer(key(3), BUILD).openTask(box)).toBeUndefined();
		expect(sealer.openAnswer({ ...answerKey, passKey: key(3) }, answer)).toBeUndefined();
		expect(sealer.openAnswer(sealer.sealTask(key(2), "task").answerKey, answer)).toBeUndefined();
	});

	it("takes a private key file of exactly 64 digits", async () => {
		const folder = await mkdtemp(join(tmpdir(), "althing-key-"));
		onTestFinished(() => rm(folder, { recursive: true }));
		const path = join(folder, "key");
		for (const text of ["1".repeat(63), "1".repeat(65), "g".repeat(64), `${"1".repeat(64)}\n`]) {
			await expect(readClusterKey(path)).rejects.toMatchObject({ code: "cluster.bad_key_file" });
			await writeFile(path, text, { mode: 0o600 });
		}
		expect(await readClusterKey(path)).toEqual(key(0x11));
		await chmod(path, 0o644);
		await expect(readClusterKey(path)).rejects.toMatchObject({ code: "keystore.permissions" });
	});
});

describe("frames", () => {
	const read = (...chunks: Uint8Array[]) => Array.fromAsync(framesOf(Readable.from(chunks)));

	it("arrive whole wherever the pipe cuts them", async () => {
		const pipe = new PassThrough();
		const frames = ["abc", "", "d"].map((text, id) => ({ header: { id }, body: Buffer.from(text) }));
		for (const { header, body } of frames) writeFrame(pipe, header, body);
		const bytes = Buffer.concat(await pipe.end().toArray());
		for (const at of bytes.keys())
			expect(await read(bytes.subarray(0, at), bytes.subarray(at))).toEqual(frames);
		await expect(read(bytes.subarray(0, -1))).rejects.toMatchObject({ code: "cluster.protocol" });
	});

	it.each([
		[MAX_BODY_BYTES, "read on"],
		[MAX_BODY_BYTES + 1, "malformed"],
	])("with a body of %i bytes are %s", async (length, outcome) => {
		async function* prefix() {
			yield Buffer.from(length.toString(16).padStart(16, "0"), "hex");
			throw new Error("read on");
		}
		await expect(Array.fromAsync(framesOf(prefix()))).rejects.toThrow(outcome);
	});
});

it("takes no address with which Ray would start or look for a cluster", () => {
	const isValid = (address: string) => rayConfig.safeParse({ address }).success;
	expect(["head:6379", "ray://head.svc:10001", "[::1]:6379"].every(isValid)).toBe(true);
	expect(["", "local", "auto", "local://a:1", "http://head:8265", "head"].filter(isValid)).toEqual([]);
});
