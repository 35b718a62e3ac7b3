/**
 * Sign-in with OpenID Connect. This module is loaded only if `dashboard.oidc` is set.
 *
 * A sign-in begins with a secret that only one browser tab holds. State, nonce and PKCE verifier are derived from it
 * under a key of this process. A code is therefore useless in any other browser, and the node stores nothing until
 * a person is verified, so strangers cannot fill its memory or displace a sign-in in progress.
 */
import { createHmac } from "node:crypto";
import { AlthingError } from "#crypto/error.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import type { Clock } from "#node/api/clock.ts";
import type { DoctorReport } from "#node/api/operations/node.ts";
import type { OidcSettings } from "#node/config/oidc.ts";
import { newSecret, type SignedIn } from "../sessions.ts";
import { type Claims, nameIn, personOf, roleOf, rolesIn, whyNoRole, withUserInfo } from "./claims.ts";
import { type Checks, type Outbound, Provider, type Redeemed, reasonOf, redirectUriOf } from "./provider.ts";

const SIGN_IN_MS = 10 * 60_000;

export interface SignInOptions {
	readonly outbound: Outbound;
	readonly clock: Clock;
	readonly log: { warn(facts: object, message: string): void };
}

export class OidcSignIn {
	readonly #settings: OidcSettings;
	readonly #options: SignInOptions;
	readonly #key = randomBytes(32);

	constructor(settings: OidcSettings, options: SignInOptions) {
		this.#settings = settings;
		this.#options = options;
	}

	/**
	 * Returns the provider's URL, and the secret that the tab must present when it returns.
	 * @param origin the page's origin. The tab can read its secret again only there.
	 * @throws AlthingError `dashboard.wrong_origin`, `dashboard.provider_unavailable`
	 */
	async begin(origin: string): Promise<{ url: string; secret: string }> {
		const home = redirectUriOf(this.#settings);
		if (origin !== home.origin) throw new AlthingError("dashboard.wrong_origin", `Sign in at ${home.href}`);
		const secret = `${this.#options.clock.nowMs() + SIGN_IN_MS}.${newSecret()}`;
		const provider = await this.#discover();
		return { url: await provider.authorizationUrl(this.#checksOf(secret)), secret };
	}

	/**
	 * Verifies the provider's response.
	 * @param query the query with which the provider redirected the browser
	 * @throws AlthingError `dashboard.sign_in_failed`, `dashboard.no_role`, `dashboard.provider_unavailable`
	 */
	async finish(secret: string, query: string): Promise<SignedIn> {
		const checks = this.#checksOf(secret);
		// The state also authenticates the deadline, which is part of the secret.
		const isOwn = new URLSearchParams(query).get("state") === checks.state;
		if (!isOwn || !(this.#options.clock.nowMs() < Number.parseInt(secret, 10)))
			throw failed("This sign-in has expired, or it began in another tab. Sign in again.");
		const provider = await this.#discover();
		const claims = await provider
			.redeem(query, checks)
			.then((redeemed) => this.#complete(redeemed))
			.catch((error) => {
				this.#options.log.warn({ reason: reasonOf(error) }, "sign-in failed");
				throw failed(
					"The sign-in was not confirmed. Try again, or ask an administrator to check the node's log.",
				);
			});
		return this.#admit(claims);
	}

	/** The check for `althing doctor`. Only a sign-in can show whether the provider accepts the client. */
	async check(): Promise<DoctorReport["checks"][number]> {
		const name = "sign-in";
		try {
			await Provider.discover(this.#settings, this.#options.outbound);
			const detail = `${this.#settings.issuer} answers; the redirect URI is ${redirectUriOf(this.#settings).href}`;
			return { name, state: "ok", detail };
		} catch (error) {
			const remedy =
				"check dashboard.oidc in node.yaml, and that the provider is up; access tokens still work";
			return { name, state: "failed", detail: reasonOf(error), remedy };
		}
	}

	/** Asks UserInfo for roles or a name that the ID token lacks, as a conforming provider's does (Core 1.0, section 5.4). */
	async #complete({ claims, fetchUserInfo }: Redeemed): Promise<Claims> {
		const { rolesClaim } = this.#settings;
		const hasRoles = rolesIn(claims, rolesClaim) !== undefined;
		if (hasRoles && nameIn(claims) !== undefined) return claims;
		try {
			return withUserInfo(claims, await fetchUserInfo(), rolesClaim);
		} catch (error) {
			if (!hasRoles) throw error;
			// The name is only for display.
			this.#options.log.warn({ reason: reasonOf(error) }, "sign-in without a name: UserInfo failed");
			return claims;
		}
	}

	#admit(claims: Claims): SignedIn {
		const { id, actor } = personOf(claims);
		const role = roleOf(claims, this.#settings);
		if (role !== undefined)
			return {
				caller: { tokenId: id, tokenName: id, person: actor, role },
				issuer: claims.iss,
				subject: claims.sub,
			};
		// The audit log only counts these, because anyone may have an account at the provider.
		this.#options.log.warn(
			{ person: actor, claim: this.#settings.rolesClaim },
			`sign-in refused: ${whyNoRole(claims, this.#settings.rolesClaim)}`,
		);
		throw new AlthingError(
			"dashboard.no_role",
			"Your account has no role on this node. Ask an administrator for access.",
		);
	}

	#discover(): Promise<Provider> {
		return Provider.discover(this.#settings, this.#options.outbound).catch((error) => {
			// The reason may name files and internal hosts, which a stranger must not learn.
			this.#options.log.warn({ reason: reasonOf(error) }, "sign-in unavailable");
			const message =
				"Sign-in is unavailable. Try again later, or ask an administrator to run `althing doctor`.";
			throw new AlthingError("dashboard.provider_unavailable", message);
		});
	}

	#checksOf(secret: string): Checks {
		const derive = (purpose: string) =>
			createHmac("sha256", this.#key).update(`${purpose} ${secret}`).digest("base64url");
		return { state: derive("state"), nonce: derive("nonce"), codeVerifier: derive("verifier") };
	}
}

function failed(message: string): AlthingError {
	return new AlthingError("dashboard.sign_in_failed", message);
}
