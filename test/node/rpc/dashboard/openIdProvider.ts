/**
 * The oidc-provider library on loopback, with one client and a login form that asks only for an account's name. As by
 * default, names and roles are at its UserInfo endpoint and not in its ID tokens.
 */
import { generateKeyPairSync, type KeyObject, sign } from "node:crypto";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import Provider from "oidc-provider";
import { type OidcSettings, oidcSettings } from "#node/config/oidc.ts";

export const CLIENT_SECRET = "a secret+of/the:client";
const FORM = `<!doctype html><link rel="icon" href="data:,"><form><input name="account"><button>Log in</button></form>`;

type Claims = Record<string, unknown>;
export type OpenIdProvider = Awaited<ReturnType<typeof startProvider>>;

export const newKey = () => generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey;

/** Signs an ID token again, with other claims or another key. */
export function resigned(token: string, changes: Claims, key: KeyObject): string {
	const [header, payload = ""] = token.split(".");
	const claims = { ...JSON.parse(Buffer.from(payload, "base64url").toString()), ...changes };
	const signed = `${header}.${Buffer.from(JSON.stringify(claims)).toString("base64url")}`;
	return `${signed}.${sign("sha256", Buffer.from(signed), key).toString("base64url")}`;
}

/**
 * @param origin the dashboard's origin
 * @param publicHost the name under which the test serves the provider over TLS
 */
export async function startProvider(origin: string, publicHost?: string) {
	const server = createServer().listen(0, "127.0.0.1");
	await once(server, "listening");
	const { port } = server.address() as AddressInfo;
	const local = `http://127.0.0.1:${port}`;
	const issuer = publicHost === undefined ? local : `https://${publicHost}`;
	const key = newKey();
	const accounts: Record<string, Claims> = {
		ann: { name: "Ann Müller", realm_access: { roles: ["readers", "officers"] } },
	};
	const provider = new Provider(issuer, {
		clients: [
			{ client_id: "althing", client_secret: CLIENT_SECRET, redirect_uris: [`${origin}/dashboard/`] },
		],
		jwks: { keys: [key.export({ format: "jwk" })] },
		cookies: { keys: ["a key for tests"] },
		claims: { profile: ["name", "realm_access"], email: ["email"] },
		pkce: { required: () => true },
		features: { devInteractions: { enabled: false } },
		ttl: { AccessToken: 600, Grant: 600, IdToken: 600, Interaction: 600, Session: 600 },
		findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, ...accounts[sub] }) }),
	});
	/** What a test changes to make the provider misbehave. */
	const faults: {
		isDown?: boolean;
		idToken?: (token: string) => string;
		metadata?: Claims;
		userInfo?: Claims;
		/** The status with which it refuses a client that sends no Basic header, as strict providers do. */
		requiresBasic?: 400 | 401;
	} = {};
	provider.use(async (context, next) => {
		if (faults.requiresBasic && context.path === "/token" && !context.get("authorization")) {
			if (faults.requiresBasic === 401) context.set("www-authenticate", 'Basic realm="provider"');
			return void Object.assign(context, { status: faults.requiresBasic, body: { error: "invalid_client" } });
		}
		await next();
		const body = context.body as { id_token?: string };
		if (context.path.startsWith("/.well-known/")) Object.assign(body, faults.metadata);
		if (context.path === "/me") Object.assign(body, faults.userInfo);
		if (body?.id_token && faults.idToken) body.id_token = faults.idToken(body.id_token);
	});
	provider.proxy = true;
	const serve = provider.callback();
	server.on("request", async (request, response) => {
		const { pathname, searchParams } = new URL(request.url ?? "", issuer);
		if (publicHost !== undefined)
			Object.assign(request.headers, { "x-forwarded-host": publicHost, "x-forwarded-proto": "https" });
		if (faults.isDown) return request.socket.destroy();
		if (!pathname.startsWith("/interaction/")) return serve(request, response);
		const accountId = searchParams.get("account");
		if (accountId === null) return response.setHeader("content-type", "text/html").end(FORM);
		if (accountId === "") return provider.interactionFinished(request, response, { error: "access_denied" });
		const grant = new provider.Grant({ accountId, clientId: "althing" });
		grant.addOIDCScope("openid profile email");
		const consent = { grantId: await grant.save() };
		return provider.interactionFinished(request, response, { login: { accountId }, consent });
	});

	const directory = await mkdtemp(join(tmpdir(), "althing-oidc-"));
	const clientSecretFile = join(directory, "secret");
	await writeFile(clientSecretFile, `${CLIENT_SECRET}\n`, { mode: 0o600 });
	const settings: OidcSettings = oidcSettings.parse({
		issuer,
		clientId: "althing",
		clientSecretFile,
		origin,
		rolesClaim: "realm_access.roles",
		roles: [
			{ value: "officers", role: "privacy_officer" },
			{ value: "readers", role: "auditor" },
		],
	});

	/**
	 * Acts as a new browser at the provider, and returns the query of the redirect to the dashboard.
	 * @param account empty to cancel the login
	 */
	async function logIn(authorizationUrl: string, account: string): Promise<string> {
		const cookies: string[] = [];
		let url = new URL(authorizationUrl);
		while (url.origin === issuer) {
			if (url.pathname.startsWith("/interaction/")) url.searchParams.set("account", account);
			const answer = await fetch(local + url.pathname + url.search, {
				redirect: "manual",
				headers: { cookie: cookies.join("; ") },
			});
			cookies.push(...answer.headers.getSetCookie().map((cookie) => cookie.split(";")[0]!));
			if (answer.status !== 303) throw new Error(await answer.text());
			url = new URL(answer.headers.get("location")!, issuer);
		}
		return url.search;
	}

	async function stop(): Promise<void> {
		server.close().closeAllConnections();
		await rm(directory, { recursive: true });
	}

	return { issuer, port, key, accounts, faults, settings, logIn, stop };
}
