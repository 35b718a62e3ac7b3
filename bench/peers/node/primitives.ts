/**
 * Measures the machine's primitives on one core. Leaves bare Node.js processes running, so that their memory
 * can be read.
 */
import { spawn, spawnSync } from "node:child_process";
import { createCipheriv, diffieHellman, generateKeyPairSync, randomBytes } from "node:crypto";
import { once } from "node:events";
import { fsyncSync, openSync, writeSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { BLIND_BYTES, multiplyPoints, POINT_BYTES, pointsOfHashes } from "#crypto/psi/x25519Points.ts";
import { readSetting, say } from "./measurement.ts";

const TRIALS = 40;
const POINTS = 64;

/** Returns the seconds per call in the fastest of several trials. */
async function leastSeconds(calls: number, work: () => unknown): Promise<number> {
	const trials: number[] = [];
	while (trials.length < TRIALS) {
		const beforeMs = performance.now();
		for (let call = 0; call < calls; call++) await work();
		trials.push((performance.now() - beforeMs) / 1000 / calls);
	}
	return Math.min(...trials);
}

/** Seconds to send a message over TCP and get one byte back. */
async function exchangeSeconds(calls: number, message: Uint8Array): Promise<number> {
	const server = createServer({ noDelay: true }, (socket) => {
		let received = 0;
		socket.on("data", ({ length }) => {
			received += length;
			if (received % message.length === 0) socket.write("!");
		});
	});
	await once(server.listen(0, "127.0.0.1"), "listening");
	const socket = connect({ host: "127.0.0.1", port: (server.address() as AddressInfo).port, noDelay: true });
	return leastSeconds(calls, () => {
		socket.write(message);
		return once(socket, "data");
	});
}

const { bareNodes } = readSetting<{ bareNodes: number }>();
// Larger than the processor's caches.
const [source, target] = [Buffer.alloc(2 ** 27, 1), Buffer.alloc(2 ** 27)];
const [block, message] = [source.subarray(0, 2 ** 16), source.subarray(0, 2 ** 22)];
const cipher = createCipheriv("aes-256-ctr", randomBytes(32), randomBytes(16));
const keys = generateKeyPairSync("x25519");
const [blind, points] = [randomBytes(BLIND_BYTES), pointsOfHashes(randomBytes(POINTS * POINT_BYTES))];
const journal = openSync("journal", "a");
const figures = {
	startSeconds: await leastSeconds(1, () => spawnSync(process.execPath, ["-e", ""])),
	copyBytesPerSecond: source.length / (await leastSeconds(1, () => target.set(source))),
	aesBytesPerSecond: block.length / (await leastSeconds(100, () => cipher.update(block))),
	// The faster of OpenSSL and our own WebAssembly.
	agreementSeconds: Math.min(
		await leastSeconds(POINTS, () => diffieHellman(keys)),
		(await leastSeconds(1, () => multiplyPoints(blind, points))) / POINTS,
	),
	loopbackBytesPerSecond: message.length / (await exchangeSeconds(4, message)),
	roundTripSeconds: await exchangeSeconds(200, new Uint8Array(1)),
	fsyncSeconds: await leastSeconds(5, () => {
		writeSync(journal, block, 0, 256);
		fsyncSync(journal);
	}),
};
for (let count = 0; count < bareNodes; count++)
	await once(spawn(process.execPath, ["-e", "console.log(); process.stdin.resume()"]).stdout, "data");
say("result", figures);
