/**
 * Talks to the OpenID provider: the authorization code flow (OpenID Connect Core 1.0, section 3.1) with PKCE
 * (RFC 7636). Nothing is cached, so the provider may be down at startup, and its keys or the secret may change.
 */
import * as client from "openid-client";
import { AlthingError } from "#crypto/error.ts";
import { isProtected, type OidcSettings } from "#node/config/oidc.ts";
import type { Connector } from "#node/outbound/connector.ts";
import { fetchThrough } from "#node/outbound/http.ts";
import { readSecret } from "#node/outbound/secrets.ts";
import type { Claims, UserInfo } from "./claims.ts";
import { ClientAuthentication } from "./clientAuthentication.ts";

const TIMEOUT_SECONDS = 10;
const ENDPOINTS = ["authorization_endpoint", "token_endpoint", "jwks_uri"] as const;

export interface Outbound {
	/** The directory against which the secret's path is resolved. */
	readonly directory: string;
	readonly connector: Connector;
}

/** The values that tie the provider's response to one sign-in. */
export interface Checks {
	readonly state: string;
	readonly nonce: string;
	readonly codeVerifier: string;
}

/** A verified sign-in. The provider's tokens are discarded with it. */
export interface Redeemed {
	/** The claims of the ID token. */
	readonly claims: Claims;
	/** Resolves with the claims of the UserInfo endpoint, or with none if the provider has no such endpoint. */
	fetchUserInfo(): Promise<UserInfo>;
}

/** The provider as its discovery document describes it. Pass any error to {@link reasonOf}. */
export class Provider {
	readonly #settings: OidcSettings;
	readonly #configuration: client.Configuration;
	readonly #authentication: ClientAuthentication;

	static async discover(settings: OidcSettings, { directory, connector }: Outbound): Promise<Provider> {
		const issuer = new URL(settings.issuer);
		const fetch = fetchThrough(connector);
		// By default, the library trusts TLS instead of verifying the ID token's signature.
		const execute = [client.enableNonRepudiationChecks];
		if (issuer.protocol === "http:") execute.push(client.allowInsecureRequests);
		const authentication = new ClientAuthentication(await clientSecret(settings, directory));
		const configuration = await client.discovery(issuer, settings.clientId, undefined, authentication.apply, {
			[client.customFetch]: (url, options) => fetch(url, options as RequestInit),
			timeout: TIMEOUT_SECONDS,
			execute,
		});
		requireUsable(issuer, configuration.serverMetadata());
		return new Provider(settings, configuration, authentication);
	}

	private constructor(
		settings: OidcSettings,
		configuration: client.Configuration,
		authentication: ClientAuthentication,
	) {
		this.#settings = settings;
		this.#authentication = authentication;
		this.#configuration = configuration;
	}

	async authorizationUrl({ state, nonce, codeVerifier }: Checks): Promise<string> {
		return client.buildAuthorizationUrl(this.#configuration, {
			redirect_uri: redirectUriOf(this.#settings).href,
			scope: [...new Set(["openid", ...this.#settings.scopes])].join(" "),
			state,
			nonce,
			code_challenge: await client.calculatePKCECodeChallenge(codeVerifier),
			code_challenge_method: "S256",
		}).href;
	}

	/**
	 * Redeems a code, and verifies the ID token's signature, issuer, audience, expiry and nonce.
	 * @param query the query with which the provider redirected the browser
	 */
	async redeem(query: string, { state, nonce, codeVerifier }: Checks): Promise<Redeemed> {
		const url = redirectUriOf(this.#settings);
		url.search = query;
		const checks = {
			expectedState: state,
			expectedNonce: nonce,
			pkceCodeVerifier: codeVerifier,
			idTokenExpected: true,
		};
		const tokens = await this.#authentication.tryEachMethod(this.#configuration.serverMetadata(), () =>
			client.authorizationCodeGrant(this.#configuration, url, checks),
		);

		const claims = tokens.claims();
		if (claims === undefined || claims.sub === "") throw unusable("The provider named no subject.");
		return { claims, fetchUserInfo: () => this.#fetchUserInfo(tokens.access_token, claims.sub) };
	}

	/** The library refuses an answer about another subject (OpenID Connect Core 1.0, section 5.3.2). */
	async #fetchUserInfo(accessToken: string, subject: string): Promise<UserInfo> {
		const metadata = this.#configuration.serverMetadata();
		if (metadata.userinfo_endpoint === undefined) return {};
		requireProtected(new URL(this.#settings.issuer), metadata, "userinfo_endpoint");
		return client.fetchUserInfo(this.#configuration, accessToken, subject);
	}
}

/**
 * Checks a discovery document.
 * @throws AlthingError `dashboard.provider_unavailable`
 */
export function requireUsable(issuer: URL, metadata: client.ServerMetadata): void {
	// The library excuses another issuer at Microsoft's hosts. It then accepts the ID tokens of every tenant, whose
	// administrators choose the roles in them.
	if (URL.parse(metadata.issuer)?.href !== issuer.href) {
		throw unusable(
			"The provider reports a different issuer. Set dashboard.oidc.issuer to the `iss` claim of your own tenant's ID tokens.",
		);
	}
	for (const name of ENDPOINTS) requireProtected(issuer, metadata, name);
}

function requireProtected(issuer: URL, metadata: client.ServerMetadata, endpoint: string): void {
	const text = metadata[endpoint];
	const url = typeof text === "string" ? URL.parse(text) : null;
	// Only a provider on loopback may have endpoints without TLS.
	if (url === null || !isProtected(url) || !["https:", issuer.protocol].includes(url.protocol))
		throw unusable(`The provider's ${endpoint} is not an https:// URL.`);
}

export function redirectUriOf({ origin }: OidcSettings): URL {
	return new URL("/dashboard/", origin);
}

/** Explains a failure in a sentence. The error itself must not be logged, because its causes hold codes and tokens. */
export function reasonOf(error: unknown): string {
	let reason = "The provider did not give a valid response.";
	for (let at = error; at instanceof Error; at = at.cause) {
		if (at instanceof AlthingError) return at.message;
		if (at instanceof client.WWWAuthenticateChallengeError)
			return "The provider refused this node's credentials.";
		const { code, error: refusal } = at as { code?: unknown; error?: unknown };
		if (typeof refusal === "string" && /^[a-z_]{1,40}$/.test(refusal))
			return `The provider answered ${refusal}.`;
		if (String(code).startsWith("OAUTH_")) reason = `The provider's response was refused: ${at.message}.`;
	}
	return reason;
}

async function clientSecret({ clientSecretFile }: OidcSettings, directory: string): Promise<string> {
	if (clientSecretFile !== undefined) return readSecret(directory, clientSecretFile);
	const secret = process.env.ALTHING_OIDC_CLIENT_SECRET;
	if (secret) return secret;
	throw unusable(
		"There is no client secret. Set dashboard.oidc.clientSecretFile or ALTHING_OIDC_CLIENT_SECRET.",
	);
}

function unusable(message: string): AlthingError {
	return new AlthingError("dashboard.provider_unavailable", message);
}
