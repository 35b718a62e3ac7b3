/** Links, sessions and files, over the wire of a real server with a clock that the test sets. */
import { readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { createRpcClient } from "#node/rpc/client.ts";
import { runCli } from "../../cli/cli.ts";
import { type Harness, post, send, startHarness } from "../harness.ts";

const MINUTE_MS = 60_000;
let harness: Harness;
let admin: string;
let port: number;
const logged: unknown[] = [];

beforeAll(async () => {
	const note = (...line: unknown[]) => void logged.push(line);
	harness = await startHarness({
		http: { host: "127.0.0.1", port: 0 },
		log: { info: note, warn: note, error: note },
	});
	admin = await harness.token("admin");
	port = Number((await link()).port);
});
afterAll(() => harness.stop());

async function link(params: object = {}, token = admin): Promise<URL> {
	return new URL(String((await post(harness, "dashboard.link", params, token)).json().url));
}

const secretOf = (url: URL) => url.hash.slice("#link=".length);

function redeem(url: URL, headers: Record<string, string> = {}) {
	return send({ port: Number(url.port) }, "/dashboard/session", {
		method: "POST",
		token: secretOf(url),
		headers,
	});
}

async function signIn(params: object = {}, token = admin): Promise<string> {
	return String((await redeem(await link(params, token))).json().secret);
}

async function statusOf(token: string, method = "node.status", more: Record<string, string> = {}) {
	const headers = { "content-type": "application/json", ...more };
	return (await send({ port }, `/rpc/v1/${method}`, { method: "POST", token, headers })).status;
}

describe("a link", () => {
	it("works once, sets no cookie, and is in no log", async () => {
		const url = await link();
		const answers = await Promise.all([redeem(url), redeem(url)]);
		expect(answers.map(({ status }) => status).sort()).toEqual([200, 401]);
		expect(answers.flatMap(({ headers }) => headers["set-cookie"] ?? [])).toEqual([]);
		expect(JSON.stringify(logged)).toContain("/dashboard/session");
		expect(JSON.stringify(logged)).not.toContain(secretOf(url));
	});

	it("is no session itself", async () => {
		expect(await statusOf(secretOf(await link()))).toBe(401);
	});

	it("is not used up by a page of another port", async () => {
		const url = await link();
		expect((await redeem(url, { origin: "http://127.0.0.1:1" })).status).toBe(403);
		expect((await redeem(url, { origin: url.origin })).status).toBe(200);
	});

	it("leads to the RPC's own listener where that is asked for", async () => {
		const origin = harness.server.addresses.url;
		const url = await link({ origin });
		expect(url.origin).toBe(origin);
		expect((await send({ port: Number(url.port) }, url.pathname)).status).toBe(200);
		expect((await redeem(url)).status).toBe(200);
		expect((await post(harness, "dashboard.link", { origin: "javascript:1" }, admin)).status).toBe(400);
	});

	it.each([
		["dashboard.disabled", () => ({ enabled: false })],
		["rpc.port_taken", () => ({ port })],
	])("is refused with %s", async (code, settings) => {
		const other = await startHarness({ dashboard: settings() });
		onTestFinished(() => other.stop());
		expect((await post(other, "dashboard.link", {}, await other.token("admin"))).json().code).toBe(code);
	});
});

describe("a session", () => {
	it("has its role, and not that of the admin who made the link", async () => {
		const session = await signIn({ role: "data_scientist" });
		expect([await statusOf(session, "job.list"), await statusOf(session, "token.list")]).toEqual([200, 403]);
	});

	it.each(["dashboard.link", "token.create", "token.rotate", "trainer.add", "federation.invite"])(
		"may not use %s",
		async (method) => {
			expect(await statusOf(await signIn(), method)).toBe(403);
		},
	);

	it("is kept alive by a person, and not by a page that asks", async () => {
		const [attended, left] = [await signIn(), await signIn()];
		harness.clock.atMs += 14 * MINUTE_MS;
		await send({ port }, "/dashboard/activity", { method: "POST", token: attended });
		expect(await statusOf(left)).toBe(200);
		expect((await send({ port }, "/dashboard/session", { token: left })).json().idleInMs).toBe(MINUTE_MS);
		harness.clock.atMs += MINUTE_MS;
		expect([await statusOf(attended), await statusOf(left)]).toEqual([200, 401]);
	});

	it("gets no event after signing out", async () => {
		const token = await signIn();
		const { promise: isConnected, resolve: connected } = Promise.withResolvers<void>();
		const client = createRpcClient({ endpoint: { url: `http://127.0.0.1:${port}` }, token });
		const events = Array.fromAsync(client.events({ connected }));
		await isConnected;
		await send({ port }, "/dashboard/session", { method: "DELETE", token });
		harness.events.publish({ type: "peer.connected", data: {} });
		expect([await events, await statusOf(token)]).toEqual([[], 401]);
	});
});

describe("the dashboard's port", () => {
	it("takes no access token", async () => {
		expect(await statusOf(admin)).toBe(401);
	});

	it.each([
		[{ host: "localhost:8080", origin: "http://localhost:8080" }, 200],
		[{ host: "localhost:8080", origin: "http://localhost:8081" }, 403],
		[{ origin: "null" }, 403],
		[{ host: "localhost.example" }, 421],
		[{ "content-type": "text/plain" }, 415],
	])("answers %j with %i", async (headers, status) => {
		expect(await statusOf(await signIn(), "node.status", headers)).toBe(status);
	});

	it("serves all of the dashboard in less than 150 KiB, under a strict content policy", async () => {
		const page = (await send({ port }, "/dashboard/")).body.toString();
		const paths = ["/dashboard/", ...[...page.matchAll(/(?:src|href)="([^"]+)"/g)].map(([, path]) => path!)];
		expect(paths).toHaveLength(4);
		let sizeBytes = 0;
		for (const path of paths) {
			const { headers, body } = await send({ port }, path, { headers: { "accept-encoding": "gzip" } });
			expect(gunzipSync(body).equals((await send({ port }, path)).body)).toBe(true);
			expect(headers["content-security-policy"]).toMatch(
				/^default-src 'none'(; [a-z-]+ '(self|none|script)')+$/,
			);
			sizeBytes += body.length;
		}
		expect(sizeBytes).toBeLessThan(150 * 1024);
	});

	it.each([
		["/", 302],
		["/dashboard", 200],
		["/dashboard/..%2fpackage.json", 404],
		["/dashboard/constructor", 404],
	])("answers %s with %i", async (path, status) => expect((await send({ port }, path)).status).toBe(status));
});

describe("althing dashboard", () => {
	const run = (args: string[], env: Record<string, string> = {}) =>
		runCli(["--data-dir", harness.directory, "dashboard", ...args], {
			env: { HOME: harness.directory, ...env },
		});

	it("prints a link, and the tunnel to it", async () => {
		const { stdout, stderr } = await run(["--role", "auditor"]);
		expect(stderr).toContain(`ssh -N -L ${port}:127.0.0.1:${port}`);
		expect((await redeem(new URL(stdout))).json().role).toBe("auditor");
	});

	it("hands the browser a private file, and not the secret", async () => {
		const browser = join(harness.directory, "browser");
		await writeFile(browser, '#!/bin/sh\nprintf %s "$*" > "$0.arguments"\n', { mode: 0o700 });
		const { stdout } = await run(["--open"], { BROWSER: browser });
		const file = join(harness.directory, ".cache/althing/dashboard.html");
		await expect.poll(() => readFile(`${browser}.arguments`, "utf8"), { timeout: 30_000 }).toBe(file);
		expect((await stat(file)).mode & 0o777).toBe(0o600);
		expect(await readFile(file, "utf8")).toContain(stdout.trim());
	});

	it("still prints the link of --url where there is no browser", async () => {
		const url = harness.server.addresses.url!;
		const { code, stdout, stderr } = await run(["--open"], { BROWSER: "/nonexistent", ALTHING_URL: url });
		expect([code, new URL(stdout).origin]).toEqual([0, url]);
		expect(stderr).toContain("Could not launch a browser");
	});
});
