/** Single remote files, which the node downloads itself. */
import { readFile } from "node:fs/promises";
import type { RequestListener } from "node:http";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { DuckDBInstance } from "@duckdb/node-api";
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { downloadHttps } from "#node/data/sources/httpsDownload.ts";
import type { RemoteSettings } from "#node/data/sources/remoteSettings.ts";
import { openRemote } from "#node/data/sources/remoteSource.ts";
import { locatePublicObject } from "#node/data/sources/s3/endpoint.ts";
import { AUTHORITY, identity, startProxy } from "../outbound/fixtures.ts";
import { NUMBER, schemaOf, scratch } from "./files/tables.ts";

const { folder } = scratch();
const REMOTE = { authorities: [AUTHORITY], retries: 1, maximumObjectMiB: 1 };

beforeEach(() => void vi.stubEnv("https_proxy", undefined).stubEnv("HTTPS_PROXY", undefined));
afterEach(() => void vi.unstubAllEnvs());

/** Each listener answers one request. */
async function serve(...listeners: RequestListener[]): Promise<URL> {
	const server = createServer(identity(), (request, response) => listeners.shift()!(request, response));
	await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
	onTestFinished(() => void server.close().closeAllConnections());
	return new URL(`https://127.0.0.1:${(server.address() as AddressInfo).port}/a.parquet`);
}

async function fetchCopy(url: URL, remote: RemoteSettings = REMOTE, signal?: AbortSignal): Promise<Buffer> {
	const { path, release } = await downloadHttps(url, { remote, signal, copiesFolder: folder });
	return await readFile(path).finally(release);
}

const cut: RequestListener = (_, response) => {
	response.writeHead(200, { "content-length": 9 }).write("part", () => response.destroy());
};

it("reads a Parquet file through the proxy, without an extension", async () => {
	const writer = await DuckDBInstance.create();
	await (await writer.connect()).run(`COPY (SELECT 7 AS age) TO '${folder}/a.parquet'`);
	writer.closeSync();
	const bytes = await readFile(join(folder, "a.parquet"));
	const url = await serve((_, response) => response.end(bytes));
	const proxy = await startProxy({ [url.host]: Number(url.port) });
	vi.stubEnv("https_proxy", proxy.url).stubEnv("no_proxy", "other.test");

	const options = { raw: false, remote: REMOTE, limits: { threads: 1, memoryMiB: 64 } };
	const source = await openRemote({ url: url.href }, schemaOf({ age: NUMBER }), options);
	const [chunk] = await Array.fromAsync(source.chunks()).finally(() => source.close());
	expect([chunk!.rows, chunk!.columns[0]![0], proxy.asked]).toEqual([1, 7, [url.host]]);
});

it("starts again after a cut, as often as allowed", async () => {
	expect(String(await fetchCopy(await serve(cut, (_, response) => response.end("whole"))))).toBe("whole");
	await expect(fetchCopy(await serve(cut, cut))).rejects.toThrow("The transfer failed");
});

it("takes a file of exactly the limit, whether or not its size is announced", async () => {
	const limit = Buffer.alloc(2 ** 20);
	const url = await serve(
		(_, response) => response.end(limit),
		(_, response) => response.writeHead(200, { "content-length": limit.length + 1 }).write("x"),
		(_, response) => response.write(limit, () => response.end("x")),
	);
	expect((await fetchCopy(url)).length).toBe(limit.length);
	await expect(fetchCopy(url)).rejects.toThrow("maximumObjectMiB");
	await expect(fetchCopy(url)).rejects.toThrow("maximumObjectMiB");
});

it("refuses a redirect, a missing file and an unknown authority", async () => {
	const url = await serve(
		(_, response) => response.writeHead(302, { location: "/b.parquet" }).end(),
		(_, response) => response.writeHead(404).end(),
	);
	await expect(fetchCopy(url)).rejects.toThrow("does not follow redirects");
	await expect(fetchCopy(url)).rejects.toThrow("HTTP 404");
	await expect(fetchCopy(url, {})).rejects.toThrow("authority is not trusted");
});

it("ends with its pass, and when the server is silent", async () => {
	const pass = new AbortController();
	const url = await serve(
		() => pass.abort(),
		() => {},
	);
	await expect(fetchCopy(url, REMOTE, pass.signal)).rejects.toMatchObject({ code: "data.pass_ended" });
	await expect(fetchCopy(url, { ...REMOTE, retries: 0, timeoutSeconds: 0.2 })).rejects.toThrow("in time");
});

it("finds the address of a public object on S3", () => {
	expect(locatePublicObject("s3://lake/a%20b.parquet").href).toBe(
		"https://lake.s3.amazonaws.com/a%20b.parquet",
	);
	expect(locatePublicObject("s3://lake/T00+01.parquet").pathname).toBe("/T00%2B01.parquet");
	expect(locatePublicObject("s3://a.lake/b.parquet").href).toBe("https://s3.amazonaws.com/a.lake/b.parquet");
});
