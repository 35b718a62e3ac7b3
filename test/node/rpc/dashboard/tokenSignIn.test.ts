/** Signing in with a personal token, over the wire of a real server. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import type { AuditLog } from "#node/api/compliance/auditLog.ts";
import { ADMIN_TOKEN_FILE } from "#node/api/paths.ts";
import { oidcSettings } from "#node/config/oidc.ts";
import { freePort } from "#node/network/freePort.ts";
import { send, startHarness } from "../harness.ts";

const DAY_MS = 86_400_000;
/** Nothing here contacts the provider. */
const oidc = oidcSettings.parse({
	issuer: "https://login.test",
	clientId: "althing",
	origin: "http://127.0.0.1",
	roles: [{ value: "office", role: "privacy_officer" }],
});

async function start(options: Parameters<typeof startHarness>[0] = {}) {
	const port = options.dashboard?.port ?? (await freePort());
	const note = vi.fn();
	const harness = await startHarness({
		...options,
		dashboard: { port, ...options.dashboard },
		audit: { append: note as AuditLog["append"] },
		log: { info: note, warn: note, error: note },
	});
	onTestFinished(() => harness.stop());
	const { token, view } = await harness.tokens.create({
		name: "ann",
		role: "privacy_officer",
		expiresInDays: 1,
	});

	const signIn = (token: string, headers = {}) =>
		send({ port }, "/dashboard/token", { method: "POST", token, headers });
	async function statusOf(token: unknown, method = "request.list"): Promise<number> {
		const headers = { "content-type": "application/json" };
		return (await send({ port }, `/rpc/v1/${method}`, { method: "POST", token: String(token), headers }))
			.status;
	}
	return {
		...harness,
		port,
		token,
		tokenId: view.id,
		signIn,
		statusOf,
		logged: () => JSON.stringify(note.mock.calls),
	};
}

it("opens a session with the token's name and role", async () => {
	const { token, signIn, statusOf, logged } = await start();
	const answer = await signIn(token, { "althing-user": "Bob" });
	const { secret, ...view } = answer.json();

	expect(view).toMatchObject({ actor: "ann", role: "privacy_officer" });
	expect(logged()).toContain('"type":"session.opened","actor":"ann"');
	expect(await statusOf(secret)).toBe(200);
	expect(await statusOf(secret, "job.submit")).toBe(403);
	expect(await statusOf(secret, "dashboard.link")).toBe(403);
	expect(await statusOf(token)).toBe(401);
	expect(logged() + answer.body + JSON.stringify(answer.headers)).not.toContain(token);
});

it.each(["revoked", "expired"])("ends the session once the token is %s", async (reason) => {
	const { token, tokenId, tokens, clock, signIn, statusOf } = await start();
	clock.atMs += DAY_MS - 1;
	const { secret } = (await signIn(token)).json();
	expect(await statusOf(secret)).toBe(200);

	if (reason === "revoked") await tokens.revoke(tokenId);
	else clock.atMs += 1;
	expect(await statusOf(secret)).toBe(401);
	expect((await signIn(token)).json().facts).toEqual({ token: reason });
});

it("refuses the data directory's token, and a session's secret", async () => {
	const { directory, token, signIn } = await start();
	const shared = (await readFile(join(directory, ADMIN_TOKEN_FILE), "utf8")).trim();
	expect((await signIn(shared)).json().facts).toEqual({ token: "shared" });
	expect((await signIn(String((await signIn(token)).json().secret))).status).toBe(401);
});

it("refuses other origins and hosts", async () => {
	const { token, signIn } = await start();
	expect((await signIn(token, { origin: "http://127.0.0.1:1" })).status).toBe(403);
	expect((await signIn(token, { host: "localhost.example" })).status).toBe(421);
});

it("limits wrong tokens and sign-ins separately", async () => {
	const { token, signIn, logged } = await start({
		limits: { unauthenticatedRate: { burst: 2, perSecond: 1 } },
	});
	const statuses = [];
	for (const given of ["mistyped", "mistyped", "mistyped", token, token, token])
		statuses.push((await signIn(given)).status);
	expect(statuses).toEqual([401, 401, 429, 200, 200, 429]);
	expect(logged()).not.toContain("mistyped");
});

it.each([
	["by default", {}, true],
	["with OpenID Connect", { oidc }, false],
	["with both turned on", { oidc, tokenSignIn: true }, true],
	["when turned off", { tokenSignIn: false }, false],
])("follows the settings %s", async (_, dashboard, isOffered) => {
	const { server, token } = await start({ dashboard, http: { host: "127.0.0.1", port: 0 } });
	const port = Number(new URL(server.addresses.url!).port);
	expect((await send({ port }, "/dashboard/sign-in")).json().token).toBe(isOffered);
	expect((await send({ port }, "/dashboard/token", { method: "POST", token })).status).toBe(
		isOffered ? 200 : 403,
	);
});

it("starts with a warning if the port is taken", async () => {
	const { port } = await start();
	expect((await start({ dashboard: { port } })).logged()).toContain("rpc.port_taken");
});
