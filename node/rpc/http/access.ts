/** Access control for the admin RPC: Host and Origin, token or session, rate limit, and role. */
import { AlthingError } from "#crypto/error.ts";
import { MAX_NAME_CHARACTERS, OWNER_TOKEN_NAME, personName, unverifiedActor } from "#src/audit/actor.ts";
import type { Caller } from "../../api/call.ts";
import type { Clock } from "../../api/clock.ts";
import { USER_HEADER } from "../../api/user.ts";
import type { RpcLimits } from "../limits.ts";
import { RateLimiter } from "../rateLimit.ts";
import { type Method, permits } from "../registry.ts";
import { SESSION_PREFIX, type TokenStore } from "../tokens.ts";
import { decoded, type HttpRequest } from "./request.ts";

/** Properties of the listener that received a request. */
export interface ListenerBindings {
	/** The accepted Host headers. Undefined with TLS, which already authenticates the name. */
	readonly hosts: Pick<ReadonlySet<string>, "has"> | undefined;
	/**
	 * Set for the dashboard's port. Any role can cause that port to open, so it must not accept calls with
	 * access tokens.
	 */
	readonly sessionsOnly?: boolean;
}

export interface AccessOptions {
	readonly tokens: TokenStore;
	readonly dashboard: { authenticate(sessionSecret: string): Caller | undefined };
	readonly clock: Clock;
	readonly limits: RpcLimits;
}

const UNAUTHENTICATED = {
	missing: "The request has no access token (Authorization: Bearer ...).",
	unknown: "The access token is not known to this node.",
	expired: "The access token has expired. Ask an administrator to renew it with `althing token rotate`.",
	revoked: "The access token was revoked. Ask an administrator for a new one.",
	shared:
		"This is the data directory's token, which does not identify a person. Ask an administrator for a personal token.",
	link: "This link has already been used or has expired.",
	session: "The session has ended.",
	listener: "This port serves only the dashboard. Use access tokens on the socket or on rpc.http.",
};
export type Unauthenticated = keyof typeof UNAUTHENTICATED;

export class Access {
	readonly #options: AccessOptions;
	readonly #rates: RateLimiter;
	readonly #strangers: RateLimiter;

	constructor(options: AccessOptions) {
		this.#options = options;
		this.#rates = new RateLimiter(options.limits.rate, options.clock);
		this.#strangers = new RateLimiter(options.limits.unauthenticatedRate, options.clock);
	}

	/** @throws AlthingError `rpc.unauthenticated`, `rpc.rate_limited`, `rpc.invalid_user` */
	authenticate(request: HttpRequest, listener: ListenerBindings): Caller {
		const caller = this.#callerOf(request, listener);
		if (typeof caller === "string") return this.refuseStranger(caller);
		const claimed = request.header(USER_HEADER);
		// Only the data directory's token is shared. Every other caller already has a name, and cannot change it.
		const isShared = caller.tokenName === OWNER_TOKEN_NAME && caller.session === undefined;
		return isShared && claimed ? { ...caller, person: unverifiedActor(claimedName(claimed)) } : caller;
	}

	/** Whether the request's token or session is still valid. */
	holds(caller: Caller, request: HttpRequest, listener: ListenerBindings): boolean {
		if (caller.session === undefined) return this.#options.tokens.isLive(caller.tokenId);
		return this.#callerOf(request, listener) === caller;
	}

	/**
	 * Counts a request against its rate limit. A token's sessions share a separate limit, so an open page
	 * cannot block the CLI.
	 * @throws AlthingError `rpc.rate_limited`
	 */
	count({ session, tokenId }: Caller): void {
		refuseWhenOver(this.#rates.take(session === undefined ? tokenId : `${tokenId} sessions`));
	}

	refuseStranger(reason: Unauthenticated): never {
		refuseWhenOver(this.#strangers.take(""));
		throw new AlthingError("rpc.unauthenticated", UNAUTHENTICATED[reason], { token: reason });
	}

	#callerOf(request: HttpRequest, { sessionsOnly }: ListenerBindings): Caller | Unauthenticated {
		const token = bearerOf(request);
		if (token === undefined) return "missing";
		if (token.startsWith(SESSION_PREFIX)) return this.#options.dashboard.authenticate(token) ?? "session";
		return sessionsOnly ? "listener" : this.#options.tokens.authenticate(token);
	}
}

/** @param header percent-encoded UTF-8 */
function claimedName(header: string): string {
	const text = decoded(header);
	// Decoding leaves a percent sign in place only if it fails.
	const isDecoded = text !== header || !header.includes("%");
	const name = /^[\x21-\x7e]+$/.test(header) && isDecoded ? personName(text) : undefined;
	if (name !== undefined) return name;
	throw new AlthingError(
		"rpc.invalid_user",
		`The user's name must be 1 to ${MAX_NAME_CHARACTERS} printable characters in UTF-8. Set ALTHING_USER, or percent-encode the Althing-User header.`,
	);
}

export function bearerOf(request: HttpRequest): string | undefined {
	return /^Bearer ([\x21-\x7e]{1,200})$/i.exec(request.header("authorization") ?? "")?.[1];
}

/**
 * Checks Host and Origin. With DNS rebinding, a page from another website reaches this port under that
 * website's name.
 * @throws AlthingError `rpc.wrong_host`, `rpc.foreign_origin`
 */
export function refuseForeign(request: HttpRequest, { hosts }: ListenerBindings): void {
	const host = request.header("host")?.toLowerCase() ?? "";
	if (hosts !== undefined && !hosts.has(host)) {
		throw new AlthingError(
			"rpc.wrong_host",
			`This node does not accept requests for the host name "${host}".`,
			{
				host,
			},
		);
	}
	const origin = request.header("origin");
	if (origin !== undefined && origin !== request.url.origin) {
		throw new AlthingError("rpc.foreign_origin", `Pages from ${origin} may not call this node.`, { origin });
	}
}

/** @throws AlthingError `rpc.forbidden` */
export function refuseRole(caller: Caller, method: Pick<Method, "name" | "roles" | "needsToken">): void {
	if (method.needsToken && caller.session !== undefined) {
		throw new AlthingError(
			"rpc.forbidden",
			`${method.name} requires an access token, not a dashboard session.`,
		);
	}
	if (permits(method, caller.role)) return;
	throw new AlthingError(
		"rpc.forbidden",
		`The role ${caller.role} may not use ${method.name}. Allowed roles: ${["admin", ...method.roles].join(", ")}.`,
		{ role: caller.role, allowed: ["admin", ...method.roles] },
	);
}

/** @throws AlthingError `rpc.rate_limited` */
export function refuseWhenOver(retryAfterSeconds: number): void {
	if (retryAfterSeconds === 0) return;
	throw new AlthingError("rpc.rate_limited", `Too many requests. Try again in ${retryAfterSeconds} s.`, {
		retryAfterSeconds,
	});
}
