/** Alerts and MLflow behind a proxy, and their waits after `Retry-After`. */
import { createServer } from "node:http";
import { createServer as createSecureServer } from "node:https";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { mlflowConfig } from "#node/config/mlflow.ts";
import { Backlog } from "#node/integrations/mlflow/backlog.ts";
import { Transport } from "#node/integrations/mlflow/transport.ts";
import { sendHttp } from "#node/integrations/outbound/http.ts";
import { retryAfterMsOf, retryFacts } from "#node/integrations/outbound/retryAfter.ts";
import { listen, mailReceiver } from "../integrations/alerts/receivers.ts";
import { openSite, spent } from "../integrations/alerts/site.ts";
import { identity, startProxy, walledConnector } from "./fixtures.ts";

const signal = new AbortController().signal;

/** A proxy that leads two names to one server, whose certificate lists only the first. */
async function behindProxy(status = 200, headers = {}) {
	const paths: unknown[] = [];
	const server = createSecureServer(identity(), ({ url }, response) => {
		paths.push(url);
		response.writeHead(status, headers).end("{}");
	});
	const port = await listen(server);
	const proxy = await startProxy({ "hook.example.org:443": port, "rebound.example.org:443": port });
	const { connector } = walledConnector({ HTTPS_PROXY: proxy.url });
	const get = (url: string, allowPrivate = false) =>
		sendHttp({ allowPrivate }, { method: "GET", url }, { directory: ".", connector, signal });
	return { paths, proxy, connector, get };
}

describe("behind a proxy", () => {
	it("an HTTPS route uses it, and mail and plain HTTP do not", async () => {
		const { paths, proxy, connector } = await behindProxy();
		const { certificateAuthority: _, ...mail } = (await mailReceiver(identity())).route;
		const plain = `http://127.0.0.1:${await listen(createServer((_, response) => response.end()))}`;
		const routes = [
			{ name: "outside", kind: "alertmanager", url: "https://hook.example.org" },
			{ name: "inside", kind: "alertmanager", url: plain, allowPrivate: true },
			mail,
		];
		const site = await openSite(routes, [], connector);
		const tested = (await site.alerts.test(undefined, "olga")).routes;
		expect(tested.map(({ error }) => error)).toEqual([undefined, undefined, undefined]);
		expect([proxy.asked, paths]).toEqual([["hook.example.org:443"], ["/api/v2/alerts"]]);
	});

	it.each([
		["https://10.0.0.1", false],
		["https://0x7f.1", false],
		["https://localhost", false],
		["https://vault.", false],
		["https://vault.internal", false],
		["https://240.0.0.1", true],
	])("the guard refuses %s before the proxy is asked", async (url, allowPrivate) => {
		const { proxy, get } = await behindProxy();
		await expect(get(url, allowPrivate)).rejects.toMatchObject({ code: "egress.address_refused" });
		expect(proxy.asked).toEqual([]);
	});

	it("a failed http:// request says that it did not use the proxy", async () => {
		const { get } = await behindProxy();
		await expect(get("http://mlflow.test", true)).rejects.toThrow("Only https:// URLs use the proxy");
	});

	it("a private name reaches the proxy with allowPrivate", async () => {
		await expect((await behindProxy()).get("https://vault.internal", true)).rejects.toThrow("HTTP 403");
	});

	it("a name that leads to another server receives no request", async () => {
		const { paths, get } = await behindProxy();
		await expect(get("https://rebound.example.org")).rejects.toThrow("certificate is for another name");
		expect(paths).toEqual([]);
	});
});

describe("Retry-After", () => {
	it.each([
		["120", 120_000],
		["3601", 3_600_000],
		["99999999999999999999", 3_600_000],
		["Sun, 06 Nov 1994 08:49:37 GMT", 37_000],
		["Sunday, 06-Nov-94 08:49:37 GMT", 37_000],
		["Sun Nov  6 08:49:37 1994", 37_000],
		["Sun, 06 Nov 1994 08:00:00 GMT", 0],
		["-5", undefined],
		["1.5", undefined],
		["in 2030", undefined],
	])("%s means %s ms", (text, retryAfterMs) => {
		const headers = { "retry-after": text, date: "Sun, 06 Nov 1994 08:49:00 GMT" };
		expect(retryFacts({ headers }).retryAfterMs).toBe(retryAfterMs);
	});

	it("pauses every job's updates to MLflow", async () => {
		const { connector } = await behindProxy(429, { "retry-after": "90" });
		const { directory, store } = await openSite();
		const config = mlflowConfig.parse({ url: "https://hook.example.org" });
		const transport = new Transport(config, { directory, store, connector, signal });
		const error = await transport
			.send({ method: "GET", path: "x", content: "lookup" }, z.any())
			.catch((e) => e);
		expect(error).toMatchObject({ code: "mlflow.unavailable" });
		const backlog = new Backlog();
		backlog.failed("a", 0, retryAfterMsOf(error));
		backlog.add("b");
		expect([backlog.take(89_999), backlog.take(90_000)]).toEqual([{ waitMs: 1 }, { job: "a" }]);
	});

	it.each([503, 413])("pauses an alert route after HTTP %i", async (status) => {
		const { paths, connector } = await behindProxy(status, { "retry-after": "90" });
		const route = { name: "hook", kind: "webhook", url: "https://hook.example.org", secretFile: "secret" };
		const site = await openSite([route], [], connector);
		site.set(spent(10));
		await site.pass();
		await site.pass(89_000);
		expect(paths).toHaveLength(1);
		await site.pass(1000);
		expect(paths).toHaveLength(2);
	});
});
