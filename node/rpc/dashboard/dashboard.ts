/**
 * The dashboard's HTTP routes: the files of `web/`, and sessions. This module is loaded on first use.
 *
 * | Route under `/dashboard/` | Bearer token | Purpose |
 * |---|---|---|
 * | `GET` a file | none | serves the file |
 * | `POST session` | link secret | signs in |
 * | `POST token` | personal access token | signs in |
 * | `GET sign-in` | none | returns which ways to sign in are offered |
 * | `POST sign-in` | none | returns the provider's URL and a sign-in secret |
 * | `POST callback` | sign-in secret | signs in with the provider's response |
 * | `GET session` | session secret | returns the remaining time |
 * | `POST activity` | session secret | resets the idle timer |
 * | `DELETE session` | session secret | signs out |
 *
 * Sessions do not use cookies. A browser sends a host's cookies to all of its ports (RFC 6265, section 8.5),
 * so any program on localhost could collect one. A secret that only the page can attach also prevents request
 * forgery.
 */

import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { OWNER_TOKEN_NAME, parseActor } from "#src/audit/actor.ts";
import { actorOf } from "../../api/call.ts";
import type { Role } from "../../api/common.ts";
import { jsonReply, type Reply } from "../../api/http/reply.ts";
import { type DashboardSettings, offersTokenSignIn } from "../../config/dashboard.ts";
import { refuseWhenOver, type Unauthenticated } from "../http/access.ts";
import type { HttpRequest } from "../http/request.ts";
import type { RpcLimits } from "../limits.ts";
import { methods } from "../methods/index.ts";
import { RateLimiter } from "../rateLimit.ts";
import { permits } from "../registry.ts";
import type { TokenStore } from "../tokens.ts";
import { type Assets, loadAssets } from "./assets.ts";
import type { OidcSignIn, SignInOptions } from "./oidc/signIn.ts";
import { Sessions, type SessionsOptions } from "./sessions.ts";

const SWEEP_MS = 60_000;
const MAX_CALLBACK_BYTES = 16 * 1024;
const callbackBody = z.strictObject({ query: z.string() });

export interface DashboardOptions extends SessionsOptions, SignInOptions {
	readonly settings: DashboardSettings;
	readonly tokens: Pick<TokenStore, "authenticate" | "isLive">;
	readonly limits: Pick<RpcLimits, "unauthenticatedRate">;
}

/** The session as the page sees it. Times are durations, because the browser's clock may differ. */
export interface SessionView {
	readonly secret: string;
	/** The name under which the session's actions are recorded. */
	readonly actor: string;
	/** The actor, without the ID of a person who signed in. */
	readonly name: string;
	readonly tokenName: string;
	readonly role: Role;
	/** The methods that the session may call. */
	readonly methods: readonly string[];
	readonly idleInMs: number;
	readonly expiresInMs: number;
}

/** The ways to sign in on the page, besides a link. */
export interface SignInMethods {
	readonly provider: boolean;
	readonly token: boolean;
}

export class Dashboard {
	readonly sessions: Sessions;
	readonly oidc: OidcSignIn | undefined;
	/** Separate from the limit on bad tokens, so that a broken script cannot block sign-ins. */
	readonly #signIns: RateLimiter;
	readonly #options: DashboardOptions;
	readonly #assets: Assets;
	readonly #sweeping: NodeJS.Timeout;

	/** @throws AlthingError `dashboard.unavailable` */
	static async load(options: DashboardOptions): Promise<Dashboard> {
		const { oidc } = options.settings;
		const signIn = oidc && new (await import("./oidc/signIn.ts")).OidcSignIn(oidc, options);
		return new Dashboard(options, await loadAssets(), signIn);
	}

	private constructor(options: DashboardOptions, assets: Assets, oidc: OidcSignIn | undefined) {
		this.oidc = oidc;
		this.#signIns = new RateLimiter(options.limits.unauthenticatedRate, options.clock);
		this.sessions = new Sessions(options);
		this.#options = options;
		this.#assets = assets;
		// A journal failure stops the node separately.
		this.#sweeping = setInterval(() => this.sessions.sweep().catch(() => undefined), SWEEP_MS).unref();
	}

	/**
	 * Handles a dashboard request.
	 * @param name the path after `/dashboard/`
	 * @param secret the request's bearer token
	 * @returns the response, or the reason that authentication failed
	 * @throws AlthingError `rpc.not_found`, `rpc.forbidden`, `rpc.rate_limited`, and the errors of {@link OidcSignIn}
	 */
	async answer(request: HttpRequest, name: string, secret: string): Promise<Reply | Unauthenticated> {
		switch (`${request.method} ${name}`) {
			case "POST session": {
				const opened = await this.sessions.open(secret);
				return opened === undefined ? "link" : this.#view(opened);
			}
			case "POST token":
				return this.#signInWithToken(secret);
			case "GET sign-in":
				return jsonReply({
					provider: this.oidc !== undefined,
					token: offersTokenSignIn(this.#options.settings),
				} satisfies SignInMethods);
			case "POST sign-in":
				return jsonReply(await this.#limitedOidc().begin(request.url.origin));
			case "POST callback":
				return this.#view(await this.#finishSignIn(request, secret));
			case "GET session":
				return this.#view(secret);
			case "POST activity":
				this.sessions.noteActivity(secret);
				return this.#view(secret);
			case "DELETE session":
				if (this.sessions.find(secret) === undefined) return "session";
				await this.sessions.signOut(secret);
				return { status: 204 };
		}
		const file = this.#assets(name || "index.html", request.header("accept-encoding") ?? "");
		if (file !== undefined && ["GET", "HEAD"].includes(request.method)) return file;
		throw new AlthingError("rpc.not_found", "The dashboard has nothing at this address.");
	}

	stop(): Promise<void> {
		clearInterval(this.#sweeping);
		return this.sessions.sweep("node_stopped");
	}

	async #signInWithToken(token: string): Promise<Reply | Unauthenticated> {
		const { settings, tokens } = this.#options;
		// Checked first, so that the answer does not reveal whether the token is valid.
		if (!offersTokenSignIn(settings)) {
			const message = "Sign-in with a token is turned off on this node (dashboard.tokenSignIn in node.yaml).";
			throw new AlthingError("rpc.forbidden", message);
		}

		const holder = tokens.authenticate(token);
		if (typeof holder === "string") return holder;
		if (holder.tokenName === OWNER_TOKEN_NAME) return "shared";

		// Each session adds permanent audit entries.
		refuseWhenOver(this.#signIns.take(holder.tokenId));
		return this.#view(await this.sessions.openFor(holder));
	}

	/** Counts the request first, because it makes the node contact the provider. */
	#limitedOidc(): OidcSignIn {
		refuseWhenOver(this.#signIns.take(""));
		if (this.oidc !== undefined) return this.oidc;
		throw new AlthingError("rpc.not_found", "This node has no sign-in with OpenID Connect (dashboard.oidc).");
	}

	async #finishSignIn(request: HttpRequest, secret: string): Promise<string> {
		const oidc = this.#limitedOidc();
		const body = callbackBody.safeParse(await request.json(MAX_CALLBACK_BYTES));
		if (!body.success)
			throw new AlthingError("rpc.invalid_params", "Send the provider's response as `query`.");
		return this.sessions.signIn(await oidc.finish(secret, body.data.query));
	}

	#view(secret: string): Reply | "session" {
		const session = this.sessions.find(secret);
		if (session === undefined) return "session";
		const { tokenName, role } = session.caller;
		const actor = actorOf(session.caller);
		const { kind, name } = parseActor(actor);
		const nowMs = this.#options.clock.nowMs();
		const permitted = [...methods.values()].filter((method) => permits(method, role) && !method.needsToken);
		const view: SessionView = {
			secret,
			actor,
			name: kind === "signed_in" ? name : actor,
			tokenName,
			role,
			methods: permitted.map(({ name }) => name),
			idleInMs: session.idleAtMs - nowMs,
			expiresInMs: session.expiresAtMs - nowMs,
		};
		return jsonReply(view);
	}
}
