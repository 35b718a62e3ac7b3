/** Sign-in with OpenID Connect, over the wire of a real server and against a real provider. */
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import type { AuditLog } from "#node/api/compliance/auditLog.ts";
import { Repeats } from "#node/audit/repeats.ts";
import { type OidcSettings, oidcSettings } from "#node/config/oidc.ts";
import { freePort } from "#node/network/freePort.ts";
import { CallEntries } from "#node/rpc/auditEntries.ts";
import { personOf, roleOf } from "#node/rpc/dashboard/oidc/claims.ts";
import { parseActor } from "#src/audit/actor.ts";
import type { NewEntry } from "#src/audit/entry.ts";
import { runCli } from "../../cli/cli.ts";
import { type Harness, post, send, startHarness } from "../harness.ts";
import { CLIENT_SECRET, newKey, type OpenIdProvider, resigned, startProvider } from "./openIdProvider.ts";

let port: number;
let provider: OpenIdProvider;
let harness: Harness;
let admin: string;
const entries: NewEntry[] = [];
const logged: unknown[] = [];

beforeAll(async () => {
	port = await freePort();
	provider = await startProvider(`http://127.0.0.1:${port}`);
	await start();
});
afterEach(() => {
	for (const fault of Object.keys(provider.faults)) Reflect.deleteProperty(provider.faults, fault);
	entries.length = 0;
	logged.length = 0;
	vi.unstubAllEnvs();
});
afterAll(() => Promise.all([harness.stop(), provider.stop()]));

async function start(changes: Partial<OidcSettings> = {}, burst = 10_000): Promise<void> {
	const audit = { append: async (entry: NewEntry) => entries.push(entry) } as unknown as AuditLog;
	const note = (...line: unknown[]) => void logged.push(line);
	harness = await startHarness({
		dashboard: { port, oidc: { ...provider.settings, ...changes } },
		audit,
		calls: new CallEntries(audit, new Repeats(audit)),
		log: { info: note, warn: note, error: note },
		limits: { unauthenticatedRate: { burst, perSecond: 1 } },
	});
	admin = await harness.token("admin");
}

/** Restarts the node with other settings, until the test ends. */
async function restart(...settings: Parameters<typeof start>): Promise<void> {
	await harness.stop();
	await start(...settings);
	onTestFinished(() => harness.stop().then(() => start()));
}

const begin = (headers = {}) => send({ port }, "/dashboard/sign-in", { method: "POST", headers });

function finish({ secret, query }: { secret: string; query: unknown }) {
	const headers = { "content-type": "application/json" };
	return send({ port }, "/dashboard/callback", {
		method: "POST",
		token: secret,
		headers,
		body: JSON.stringify({ query }),
	});
}

async function visitProvider(account = "ann") {
	const { url, secret } = (await begin()).json();
	return { secret: String(secret), query: await provider.logIn(String(url), account) };
}

const signIn = async (account = "ann") => finish(await visitProvider(account));
const sessionOf = async (account = "ann") => String((await signIn(account)).json().secret);
const statusOf = async (secret: string, method = "node.status") =>
	(await post(harness, method, {}, secret)).status;
const opened = () => entries.filter(({ type }) => type === "session.opened");

async function doctor() {
	const { checks, healthy } = (await post(harness, "node.doctor", {}, admin)).json();
	return { healthy, ...(checks as { name: string }[]).find(({ name }) => name === "sign-in") };
}

describe("a sign-in", () => {
	it("opens a logged session with the first matching role, and records calls under the person", {
		tags: "slow",
	}, async () => {
		const { actor, name, role, secret } = (await signIn()).json();
		expect(actor).toMatch(/^Ann Müller \(signed in, sso:[0-9a-f]{20}\)$/);
		expect([name, role]).toEqual(["Ann Müller", "privacy_officer"]);
		expect(opened()).toMatchObject([{ actor, facts: { issuer: provider.issuer, subject: "ann", role } }]);
		await post(harness, "job.approve", { job: "job-0001" }, String(secret), { "althing-user": "Bob" });
		expect(entries.at(-1)).toMatchObject({ type: "rpc.called", actor, facts: { method: "job.approve" } });
		expect(await statusOf(String(secret), "node.stop")).toBe(403);
		expect(await statusOf(String(secret), "dashboard.link")).toBe(403);
	});

	it("refuses a person without a role, and one who cancels", async () => {
		provider.accounts.eve = { name: "Eve", realm_access: { roles: ["Officers", "officers2"] } };
		expect((await signIn("eve")).json()).toMatchObject({ status: 403, code: "dashboard.no_role" });
		expect((await signIn("")).json()).toMatchObject({ status: 401, code: "dashboard.sign_in_failed" });
		expect(entries).toMatchObject([
			{ type: "auth.failed", facts: { reason: "dashboard.no_role" } },
			{ type: "auth.failed", facts: { reason: "dashboard.sign_in_failed" } },
		]);
	});

	it("works once, and only in the tab that began it", async () => {
		const [own, other] = [await visitProvider(), await visitProvider()];
		expect((await finish({ ...own, secret: other.secret })).status).toBe(401);
		// With the other tab's state, the provider refuses the code because of PKCE.
		const mixed = new URLSearchParams(other.query);
		mixed.set("state", new URLSearchParams(own.query).get("state")!);
		expect((await finish({ ...own, query: `?${mixed}` })).status).toBe(401);
		expect(JSON.stringify(logged)).toContain("invalid_grant");
		expect((await finish(own)).status).toBe(200);
		expect((await finish(own)).status).toBe(401);
		expect(opened()).toHaveLength(1);
	});

	it("must finish within ten minutes, whatever deadline the browser presents", async () => {
		const [early, late] = [await visitProvider(), await visitProvider()];
		harness.clock.atMs += 599_999;
		expect((await finish(early)).status).toBe(200);
		harness.clock.atMs += 1;
		expect((await finish(late)).status).toBe(401);
		expect((await finish({ ...late, secret: `9${late.secret}` })).status).toBe(401);
	});

	it("accepts the test's own signature on an unchanged ID token", async () => {
		provider.faults.idToken = (token) => resigned(token, {}, provider.key);
		expect((await signIn()).status).toBe(200);
	});

	const unsigned = (token: string) =>
		`${Buffer.from('{"alg":"none"}').toString("base64url")}.${token.split(".")[1]}.`;
	it.each<[string, (token: string) => string]>([
		["signature", (token) => resigned(token, {}, newKey())],
		["alg", unsigned],
		["iss", (token) => resigned(token, { iss: `${provider.issuer}/other` }, provider.key)],
		["aud", (token) => resigned(token, { aud: "another-client" }, provider.key)],
		["exp", (token) => resigned(token, { exp: Math.floor(Date.now() / 1000) - 60 }, provider.key)],
		["nonce", (token) => resigned(token, { nonce: "another" }, provider.key)],
	])("refuses an ID token with a wrong %s, and logs why without a secret", async (flaw, change) => {
		provider.faults.idToken = change;
		const visit = await visitProvider();
		expect((await finish(visit)).json().code).toBe("dashboard.sign_in_failed");
		expect(opened()).toEqual([]);
		expect(logged[0]).toEqual([{ reason: expect.stringContaining(flaw) }, "sign-in failed"]);
		for (const secret of ["eyJ", CLIENT_SECRET, visit.secret, new URLSearchParams(visit.query).get("code")])
			expect(JSON.stringify([logged, entries])).not.toContain(secret);
	});

	it("refuses another origin, and a malformed or oversized response", async () => {
		expect((await begin({ host: `localhost:${port}` })).json().code).toBe("dashboard.wrong_origin");
		expect((await finish({ secret: "x", query: 1 })).status).toBe(400);
		expect((await finish({ secret: "x", query: "x".repeat(16_384) })).status).toBe(413);
	});

	it("is rate-limited, and a flood adds one audit entry for each kind of failure", async () => {
		await restart({}, 3);
		entries.length = 0;
		const statuses: number[] = [];
		for (let n = 0; n < 6; n++)
			statuses.push((await finish({ secret: `${n}`, query: `?state=${n}` })).status);
		expect([...statuses, (await begin()).status]).toEqual([401, 401, 401, 429, 429, 429, 429]);
		expect(entries).toHaveLength(2);
	});
});

describe("UserInfo", () => {
	const stating = (claims: Record<string, unknown>) => (token: string) =>
		resigned(token, claims, provider.key);
	const reader = { realm_access: { roles: ["readers"] } };

	it("supplies a missing name, but does not change the ID token's roles", async () => {
		provider.faults.idToken = stating(reader);
		expect((await signIn()).json()).toMatchObject({ name: "Ann Müller", role: "auditor" });
	});

	it("supplies roles whose parent claim is in the ID token", async () => {
		provider.faults.idToken = stating({ realm_access: {} });
		expect((await signIn()).json()).toMatchObject({ role: "privacy_officer" });
	});

	it("does not change the issuer", async () => {
		provider.faults.userInfo = { iss: "https://other.invalid" };
		await signIn();
		expect(opened()).toMatchObject([{ facts: { issuer: provider.issuer } }]);
	});

	it("is refused if it names another subject, which costs only the name if the ID token has roles", async () => {
		provider.faults.userInfo = { sub: "eve" };
		expect((await signIn()).json()).toMatchObject({ code: "dashboard.sign_in_failed" });
		provider.faults.idToken = stating(reader);
		expect((await signIn()).json()).toMatchObject({ name: "ann", role: "auditor" });
	});

	it("gets no access token without TLS", async () => {
		provider.faults.metadata = { userinfo_endpoint: "ftp://127.0.0.1/me" };
		expect((await signIn()).status).toBe(401);
		expect(JSON.stringify(logged)).toContain("userinfo_endpoint is not an https:// URL");
	});

	it.each([
		["neither the ID token nor UserInfo", {}],
		["listed in dashboard.oidc.roles", { realm_access: { roles: [] } }],
		["above 200 groups", { _claim_names: { realm_access: "src1" } }],
	])("leaves a person without a role, and the log says %j", async (reason, claims) => {
		provider.faults.idToken = stating(claims);
		expect((await signIn("nobody")).json()).toMatchObject({ code: "dashboard.no_role" });
		expect(JSON.stringify(logged)).toContain(reason);
	});
});

describe("a person's sessions", () => {
	it("are listed, and end by revocation, signing out and idleness", async () => {
		provider.accounts.namesake = provider.accounts.ann!;
		await restart();
		const [first, second, namesake, last] = [
			await sessionOf(),
			await sessionOf(),
			await sessionOf("namesake"),
			await sessionOf("namesake"),
		];
		const cli = (...words: string[]) => runCli(["--data-dir", harness.directory, "session", ...words]);
		const { sessions } = JSON.parse((await cli("ls", "--json")).stdout);
		expect(sessions.map(({ subject }: { subject: string }) => subject)).toEqual([
			"ann",
			"ann",
			"namesake",
			"namesake",
		]);
		expect((await cli("revoke", sessions[0].identity)).stdout).toBe("Ended 2 sessions.\n");
		expect((await post(harness, "session.revoke", { id: sessions[0].id }, admin)).status).toBe(404);
		expect([await statusOf(first), await statusOf(second), await statusOf(namesake)]).toEqual([
			401, 401, 200,
		]);
		await send({ port }, "/dashboard/session", { method: "DELETE", token: namesake });
		expect([await statusOf(namesake), await statusOf(last)]).toEqual([401, 200]);
		harness.clock.atMs += 15 * 60_000;
		expect(await statusOf(last)).toBe(401);
		expect(entries).toContainEqual({
			type: "session.ended",
			actor: sessions[0].actor,
			facts: { session: sessions[0].id, reason: "revoked" },
		});
	});
});

describe("the setup", () => {
	it("lets the node start while the provider is down, and recovers", async () => {
		provider.faults.isDown = true;
		await restart();
		expect((await begin()).json()).toMatchObject({ status: 503, code: "dashboard.provider_unavailable" });
		expect(await doctor()).toMatchObject({ healthy: false, state: "failed" });
		provider.faults.isDown = false;
		expect(await doctor()).toMatchObject({ state: "ok" });
		expect((await signIn()).status).toBe(200);
	});

	it.each([
		[{ issuer: "https://other.invalid" }, "issuer"],
		[{ token_endpoint: "ftp://127.0.0.1/token" }, "token_endpoint"],
		[{ authorization_endpoint: "javascript:void 0" }, "authorization_endpoint"],
	])("refuses a provider that announces %o", async (metadata, named) => {
		provider.faults.metadata = metadata;
		expect((await begin()).status).toBe(503);
		expect(await doctor()).toMatchObject({ state: "failed", detail: expect.stringContaining(named) });
	});

	it("takes the client secret from the environment, and sends it as the provider asks", async () => {
		await restart({ clientSecretFile: undefined });
		expect(await doctor()).toMatchObject({ detail: expect.stringContaining("no client secret") });
		vi.stubEnv("ALTHING_OIDC_CLIENT_SECRET", "wrong");
		expect((await signIn()).status).toBe(401);
		vi.stubEnv("ALTHING_OIDC_CLIENT_SECRET", CLIENT_SECRET);
		provider.faults.metadata = { token_endpoint_auth_methods_supported: ["client_secret_basic"] };
		expect((await signIn()).status).toBe(200);
	});

	it.each([400, 401] as const)(
		"uses Basic if the provider answers the other method with %i",
		async (status) => {
			provider.faults.requiresBasic = status;
			expect((await signIn()).status).toBe(200);
			provider.faults.metadata = { token_endpoint_auth_methods_supported: ["client_secret_post"] };
			expect((await signIn()).status).toBe(401);
		},
	);

	it.each([
		{ issuer: "http://login.example.org" },
		{ issuer: "http://127.0.0.1.example.org" },
		{ issuer: "https://login.example.org/.well-known/openid-configuration" },
		{ origin: "http://node.example.org" },
		{ origin: "https://node.example.org/althing" },
		{ roles: [] },
	])("refuses the setting %o", (change) => {
		const { error } = oidcSettings.safeParse({ ...provider.settings, ...change });
		expect(error?.issues.map(({ path }) => path[0])).toEqual(Object.keys(change));
	});
});

describe("claims", () => {
	const ann = { iss: "https://a.example", sub: "1" };
	const roles = [{ value: "x", role: "auditor" as const }];

	it("identify a person by issuer and subject, whatever the name", () => {
		const { id } = personOf(ann);
		expect(personOf({ ...ann, name: "Bob" }).id).toBe(id);
		expect(personOf({ ...ann, iss: "https://b.example" }).id).not.toBe(id);
		const other = personOf({ ...ann, sub: "2", name: `Ann (signed in, ${id})` });
		expect(parseActor(other.actor).identity).toBe(other.id);
		expect(other.id).not.toBe(id);
		expect(parseActor(personOf({ ...ann, name: "\u202e", email: "a@b" }).actor).name).toBe("a@b");
	});

	it("give a role from a string, a list or a path, and from nothing else", () => {
		expect(roleOf({ ...ann, groups: "x" }, { rolesClaim: "groups", roles })).toBe("auditor");
		expect(roleOf({ ...ann, "a.b": ["x"] }, { rolesClaim: ["a.b"], roles })).toBe("auditor");
		expect(roleOf({ ...ann, "a.b": ["x"] }, { rolesClaim: "a.b", roles })).toBeUndefined();
		for (const groups of [null, "xy", { x: true }, [["x"]]])
			expect(roleOf({ ...ann, groups }, { rolesClaim: "groups", roles })).toBeUndefined();
	});
});
