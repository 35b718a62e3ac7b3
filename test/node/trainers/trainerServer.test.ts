/** The limits on the messages of isolated code. */
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { type IncomingMessage, request } from "node:http";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { expect, it, onTestFinished, vi } from "vitest";
import { type Attached, Attachment } from "#node/trainers/attachment.ts";
import { packMessage, unpackMessage } from "#node/trainers/trainerMessage.ts";
import type { TrainerRequests } from "#node/trainers/trainerRoutes.ts";
import { TrainerServer } from "#node/trainers/trainerServer.ts";

const MESSAGE = Buffer.concat(packMessage({ facts: {}, arrays: { values: new Float32Array(8) } }));

/** Starts a server, and returns the path of its socket. */
async function listen(own: Partial<TrainerRequests>, uploadMs = 60_000, answerBytes = MESSAGE.length) {
	const folder = await mkdtemp(join(tmpdir(), "althing-server-"));
	const socketPath = join(folder, "s");
	const requests = {
		authenticate: () => {},
		attach: async () => "session",
		next: async () => undefined,
		answer: () => true,
		withdrawIfEnded: () => undefined,
		progress: () => true,
		failed: () => {},
		left: () => {},
		...own,
	};
	const limits = { connections: 8, uploadMs, answerBytes: () => answerBytes };
	const server = new TrainerServer(socketPath, requests, MESSAGE.length, limits);
	await server.start();
	onTestFinished(() => server.stop().then(() => rm(folder, { recursive: true })));
	return socketPath;
}

/** Returns a function that starts an upload, and resolves once the server has its headers. */
async function serve(uploadMs: number, answerBytes?: number) {
	const socketPath = await listen({}, uploadMs, answerBytes);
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

it.each(["1.0", "1.1"])("cuts off pipelined requests of HTTP/%s, so that none pile up", async (version) => {
	const authenticate = vi.fn();
	const socket = connect(await listen({ authenticate }));
	socket.write(
		`POST /trainers/w/next HTTP/${version}\r\nhost: node\r\nconnection: keep-alive\r\n\r\n`.repeat(100),
	);

	await once(socket.resume(), "close");
	expect(authenticate).toHaveBeenCalledOnce();
});

it.each([
	["frees a request that was read before its answer", true],
	["keeps a request that is answered early, and sends no freed memory", false],
])("%s", async (_, isReadFirst) => {
	const attachment = new Attachment("w");
	attachment.attach({ session: "" } as Attached);
	const socketPath = await listen({ next: (_name, session, waitMs) => attachment.next(session, waitMs) });
	// Much more than a socket buffers.
	const parameters = new Float32Array(2 ** 20).fill(1);
	const free = vi.fn(() => void parameters.buffer.transfer(0));
	const answered = attachment.ask({ facts: {}, arrays: { parameters }, free });

	const poll = request({ socketPath, method: "POST", path: "/trainers/w/next", agent: false }).end();
	const [response] = (await once(poll, "response")) as [IncomingMessage];
	const early = isReadFirst ? await buffer(response) : undefined;
	attachment.answer("", 1, { facts: {}, arrays: {} });
	await answered;

	expect(free).toHaveBeenCalledTimes(isReadFirst ? 1 : 0);
	const { arrays } = unpackMessage(early ?? (await buffer(response)));
	expect(arrays.parameters!.every((value) => value === 1)).toBe(true);
});
