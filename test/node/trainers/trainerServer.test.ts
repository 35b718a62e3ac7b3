/** The limits on the messages of isolated code. */
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { type IncomingMessage, request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { packMessage } from "../../../node/trainers/trainerMessage.ts";
import { TrainerServer } from "../../../node/trainers/trainerServer.ts";

const MESSAGE = Buffer.concat(packMessage({ facts: {}, arrays: { values: new Float32Array(8) } }));

/** Returns a function that starts an upload, and resolves once the server has its headers. */
async function serve(uploadMs: number, answerBytes = MESSAGE.length) {
	const folder = await mkdtemp(join(tmpdir(), "althing-server-"));
	const socketPath = join(folder, "s");
	const requests = {
		authenticate: () => {},
		attach: async () => "session",
		next: async () => undefined,
		answer: () => true,
		progress: () => true,
		failed: () => {},
		left: () => {},
	};
	const limits = { connections: 8, uploadMs, answerBytes: () => answerBytes };
	const server = new TrainerServer(socketPath, requests, MESSAGE.length, limits);
	await server.start();
	onTestFinished(() => server.stop().then(() => rm(folder, { recursive: true })));

	return async (action: string, body: Buffer = MESSAGE) => {
		const headers = { "content-length": MESSAGE.length, expect: "100-continue" };
		const upload = request({
			socketPath,
			method: "POST",
			path: `/trainers/w/${action}`,
			headers,
			agent: false,
		});
		const status = new Promise((resolve) => {
			upload.once("response", (response: IncomingMessage) => resolve(response.resume().statusCode));
			upload.on("error", () => resolve("cut"));
		});
		await once(upload, "continue");
		upload.write(body);
		return { upload, status };
	};
}

it("reads one message at a time, and still hears progress", async () => {
	const send = await serve(60_000);
	const first = await send("attach", MESSAGE.subarray(0, -1));
	const second = await send("answer/1");
	const third = await send("attach");

	const progress = await send("progress/1");
	expect(await Promise.race([second.status, third.status, progress.status.then(() => "heard")])).toBe(
		"heard",
	);

	first.upload.end(MESSAGE.subarray(-1));
	expect(await Promise.all([first.status, second.status, third.status])).toEqual([204, 204, 204]);
});

it("cuts off a stalled upload, and skips one that was abandoned in the queue", async () => {
	const send = await serve(500);
	const stalled = await send("attach", MESSAGE.subarray(0, -1));
	(await send("attach", MESSAGE.subarray(0, -1))).upload.destroy();
	const next = await send("attach");

	expect(await Promise.all([stalled.status, next.status])).toEqual(["cut", 204]);
});

it("allows the larger limit only to an attachment", async () => {
	const send = await serve(60_000, MESSAGE.length - 1);
	expect(await (await send("attach")).status).toBe(204);
	expect(await (await send("answer/1", Buffer.alloc(0))).status).toBe(413);
});
