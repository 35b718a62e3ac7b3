import { once } from "node:events";
import { mkdtemp, readdir, rm } from "node:fs/promises";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, onTestFinished } from "vitest";
import { withFilesOnHub } from "#node/encoders/hub.ts";
import { sha256Hex } from "#node/encoders/recipe.ts";
import { Connector } from "#node/outbound/connector.ts";

const COMMIT = "c".repeat(40);

async function serve(listener: RequestListener): Promise<string> {
	const server = createServer(listener).listen(0, "127.0.0.1");
	onTestFinished(() => void server.close());
	await once(server, "listening");
	return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

let folder: string;
let pausesMs: number[];

beforeEach(async () => {
	folder = await mkdtemp(join(tmpdir(), "althing-hub-"));
	pausesMs = [];
});
afterEach(() => rm(folder, { recursive: true }));

/** One run of the command, which reads these files. */
function download(endpoint: string, paths = ["model.onnx"]): Promise<(string | undefined)[]> {
	const environment = { HF_ENDPOINT: `${endpoint}/`, HF_TOKEN: "secret" };
	const pause = async (ms: number) => pausesMs.push(ms);
	return withFilesOnHub("acme/words", { connector: new Connector(), environment, folder, pause }, (read) =>
		Array.fromAsync(paths, async (path) => (await read(path))?.toString()),
	);
}

/** Answers with each listener in turn, and then always with the last. */
async function serveInTurn(...listeners: RequestListener[]) {
	const ranges: (string | undefined)[] = [];
	const endpoint = await serve((request, response) => {
		ranges.push(request.headers.range);
		(listeners[ranges.length - 1] ?? listeners.at(-1)!)(request, response);
	});
	return { endpoint, ranges };
}

/** Serves a file from the requested byte on, and breaks off after `mostBytes`. */
function file(text: string, mostBytes = Infinity, tags: object = { etag: `"${text}"` }): RequestListener {
	return ({ headers }, response) => {
		const from = Number(/\d+/.exec(headers.range ?? "0"));
		if (from >= text.length)
			return response.writeHead(416, { ...tags, "content-range": `bytes */${text.length}` }).end();
		const range = from > 0 && { "content-range": `bytes ${from}-${text.length - 1}/${text.length}` };
		response.writeHead(range ? 206 : 200, { ...tags, ...range, "content-length": text.length - from });
		response.write(text.slice(from, from + mostBytes), () => response.socket?.end());
	};
}

const status =
	(code: number, headers = {}): RequestListener =>
	(_, response) =>
		response.writeHead(code, headers).end();
const hashed = (text: string) => ({ "x-linked-etag": `"${sha256Hex(Buffer.from(text))}"` });

it("reads one commit, and shows the token only to the hub", async () => {
	const seen: string[] = [];
	const storage = await serve(({ url, headers }, response) => {
		seen.push(`${url} ${headers.authorization}`);
		response.end("weights");
	});
	const hub = await serve(({ url, headers }, response) => {
		seen.push(`${url} ${headers.authorization}`);
		const status = url!.endsWith(".onnx") ? 302 : 404;
		response.writeHead(status, { "x-repo-commit": COMMIT, location: `${storage}/blob` }).end();
	});

	expect(await download(hub, ["absent.json", "model.onnx"])).toEqual([undefined, "weights"]);
	expect(seen).toEqual([
		"/acme/words/resolve/main/absent.json Bearer secret",
		`/acme/words/resolve/${COMMIT}/model.onnx Bearer secret`,
		"/blob undefined",
	]);
});

it.each<[string, RequestListener]>([
	["status 401", (_, response) => response.writeHead(401).end()],
	["busy or unavailable (status 503)", status(503)],
	["again in 11 minutes", status(429, { "retry-after": "601" })],
	["does not match", file("damaged", Infinity, hashed("weights"))],
	[
		"larger than 1 GiB",
		(_, response) => response.writeHead(200, { "content-length": 2 ** 30 + 1 }).write("x"),
	],
	["too often", (_, response) => response.writeHead(302, { location: "/again" }).end()],
	["https://", (_, response) => response.writeHead(302, { location: "ftp://127.0.0.1/file" }).end()],
	[
		"broke off",
		(_, response) => response.writeHead(200, { "content-length": 9 }).write("half", () => response.destroy()),
	],
])("reports a failed download: %s", async (message, listener) => {
	await expect(download(await serve(listener))).rejects.toMatchObject({
		code: "encoder.download_failed",
		message: expect.stringContaining(message),
	});
});

it("pauses longer each time, or as long as the server asks", async () => {
	const date = new Date(Date.now() + 100_000).toUTCString();
	const busy = [
		status(503),
		status(429, { "retry-after": "600" }),
		status(500),
		status(503, { "retry-after": date }),
	];
	const { endpoint } = await serveInTurn(...busy, status(502), file("weights"));
	expect(await download(endpoint)).toEqual(["weights"]);
	expect(pausesMs).toEqual([1000, 600_000, 4000, expect.closeTo(99_000, -4), 16_000]);
});

it("resumes for as long as the file grows, and leaves nothing behind", async () => {
	const { endpoint, ranges } = await serveInTurn(file("0123456789", 1, hashed("0123456789")));
	expect(await download(endpoint)).toEqual(["0123456789"]);
	expect(ranges).toEqual([undefined, ...[..."123456789"].map((from) => `bytes=${from}-`)]);
	expect(await readdir(folder)).toEqual([]);
});

it("resumes in a later run, which fetches no complete file again", async () => {
	const [first, second] = [file("tokens"), file("weights")];
	const { endpoint, ranges } = await serveInTurn(first, file("weights", 3), status(401), first, second);
	const paths = ["tokenizer.json", "model.onnx"];
	await expect(download(endpoint, paths)).rejects.toThrow("status 401");
	expect(await download(endpoint, paths)).toEqual(["tokens", "weights"]);
	expect(ranges.slice(3)).toEqual(["bytes=6-", "bytes=3-"]);
});

it.each<[string, RequestListener, RequestListener]>([
	["has changed", file("earlier", 3), file("weights")],
	["has no tag", file("earlier", 3, {}), file("weights", Infinity, {})],
	["comes whole", file("weights", 3), (_, response) => response.end("weights")],
	["was damaged", file("xxxghts", 3, hashed("weights")), file("weights", Infinity, hashed("weights"))],
])("starts again if the file %s", async (_, first, later) => {
	expect(await download((await serveInTurn(first, later)).endpoint)).toEqual(["weights"]);
});
