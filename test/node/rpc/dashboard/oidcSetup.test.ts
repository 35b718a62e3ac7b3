/** How a node reaches its OpenID provider, and the setups in which a sign-in cannot work. */
import { connect } from "node:net";
import { createServer } from "node:tls";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { requireUsable } from "#node/rpc/dashboard/oidc/provider.ts";
import { OidcSignIn } from "#node/rpc/dashboard/oidc/signIn.ts";
import { missingListener } from "#node/rpc/dashboard/onDemand.ts";
import { listen } from "../../integrations/alerts/receivers.ts";
import { AUTHORITY, identity, startProxy, walledConnector } from "../../outbound/fixtures.ts";
import { silentLog } from "../harness.ts";
import { startProvider } from "./openIdProvider.ts";

const ORIGIN = "http://127.0.0.1:7421";
const provider = await startProvider(ORIGIN, "node.test");
afterAll(() => provider.stop());

async function behindProxy(authorities = [AUTHORITY], allowed = "node.test:443") {
	const front = createServer(identity(), (socket) => {
		const upstream = connect(provider.port, "127.0.0.1").on("error", () => socket.destroy());
		socket.on("error", () => {}).on("close", () => upstream.destroy());
		socket.pipe(upstream).pipe(socket);
	});
	const proxy = await startProxy({ [allowed]: await listen(front) });
	const { connector, dialed } = walledConnector({ HTTPS_PROXY: proxy.url }, authorities);
	const options = { outbound: { directory: ".", connector }, clock: { nowMs: () => 0 }, log: silentLog };
	return { oidc: new OidcSignIn(provider.settings, options), proxy, dialed };
}

describe("a provider behind a proxy, with a private authority", { tags: "slow" }, () => {
	it("signs a person in, and is never dialed directly", async () => {
		const { oidc, proxy, dialed } = await behindProxy();
		const { url, secret } = await oidc.begin(ORIGIN);
		const signedIn = await oidc.finish(secret, await provider.logIn(url, "ann"));
		expect(signedIn).toMatchObject({ issuer: "https://node.test", caller: { role: "privacy_officer" } });
		expect(new Set(dialed)).toEqual(new Set([proxy.port]));
	});

	it.each([
		["certificate", [], "node.test:443"],
		["HTTP 403", [AUTHORITY], "other.test:443"],
	])("is unavailable if doctor reports %s", async (reason, authorities, allowed) => {
		const { oidc } = await behindProxy(authorities, allowed);
		expect(await oidc.check()).toMatchObject({ state: "failed", detail: expect.stringContaining(reason) });
		await expect(oidc.begin(ORIGIN)).rejects.toMatchObject({ code: "dashboard.provider_unavailable" });
	});

	it.each([
		{ token_endpoint: `http://127.0.0.1:${provider.port}/token` },
		{ authorization_endpoint: ["https://node.test/auth"] },
	])("fails doctor if it announces %o", async (metadata) => {
		provider.faults.metadata = metadata;
		onTestFinished(() => void delete provider.faults.metadata);
		const detail = expect.stringContaining(Object.keys(metadata)[0]!);
		expect(await (await behindProxy()).oidc.check()).toMatchObject({ state: "failed", detail });
	});
});

it("refuses an issuer that stands for every tenant", () => {
	const url = "https://login.test/endpoint";
	const announcing = (issuer: string) => () =>
		requireUsable(new URL("https://login.test/common/v2.0"), {
			issuer,
			authorization_endpoint: url,
			token_endpoint: url,
			jwks_uri: url,
		});
	expect(announcing("https://login.test/{tenantid}/v2.0")).toThrow("a different issuer");
	expect(announcing("https://login.test/common/v2.0")).not.toThrow();
});

it.each([
	["https://node.test:8443", 7421, undefined, false],
	["https://node.test:8443", 0, { port: 8443 }, false],
	["https://node.test", 0, { port: 8443, tls: {} }, true],
	["http://localhost:7000", 7421, undefined, true],
	["http://localhost:7420", 0, undefined, false],
	["http://localhost", 0, { port: 0 }, false],
	["http://127.0.0.2:7421", 7421, undefined, false],
	["http://127.0.0.2:7420", 0, { host: "127.0.0.2", port: 7420 }, true],
	["http://localhost:7420", 0, { port: 7420 }, true],
	["http://localhost:7000", 0, { port: 7420 }, false],
	["http://localhost:7420", 0, { port: 7420, tls: {} }, false],
])("the origin %s, with dashboard.port %i and rpc.http %o, is served: %s", (origin, port, http, isServed) => {
	expect(missingListener(new URL(origin), port, http) === undefined).toBe(isServed);
});
