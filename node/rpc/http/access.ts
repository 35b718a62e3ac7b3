/** Who may ask what of the admin RPC: Host and Origin, token or session, rate, role. */
import { AlthingError } from "../../../crypto/error.ts";
import type { Clock } from "../../api/clock.ts";
import type { Caller } from "../../api/services.ts";
import type { DashboardOnDemand } from "../dashboard/onDemand.ts";
import type { RpcLimits } from "../limits.ts";
import { RateLimiter } from "../rateLimit.ts";
import { type Method, permits } from "../registry.ts";
import { SESSION_PREFIX, type TokenStore } from "../tokens.ts";
import type { HttpRequest } from "./request.ts";

/** Set by the listener a request came in on. */
export interface ListenerBindings {
	/** Values of the Host header that mean this listener; undefined where TLS already proves the name. */
	readonly hosts: Pick<ReadonlySet<string>, "has"> | undefined;
	/** The dashboard's own port. Any role can have it opened, so it must not become a way in for tokens. */
	readonly sessionsOnly?: boolean;
}

export interface AccessOptions {
	readonly tokens: TokenStore;
	readonly dashboard: DashboardOnDemand;
	readonly clock: Clock;
	readonly limits: RpcLimits;
}

const UNAUTHENTICATED = {
	missing: "The request carries no access token (Authorization: Bearer ...).",
	unknown: "The access token is not known to this node.",
	expired: "The access token has expired. Ask an administrator for a new one.",
	revoked: "The access token was revoked. Ask an administrator for a new one.",
	link: "This link was used before, or has expired.",
	session: "The session has ended.",
	listener: "This port serves the dashboard alone. Use access tokens on the socket, or on rpc.http.",
};
type Unauthenticated = keyof typeof UNAUTHENTICATED;

export class Access {
	readonly #options: AccessOptions;
	readonly #rates: RateLimiter;
	readonly #strangers: RateLimiter;

	constructor(options: AccessOptions) {
		this.#options = options;
		this.#rates = new RateLimiter(options.limits.rate, options.clock);
		this.#strangers = new RateLimiter(options.limits.unauthenticatedRate, options.clock);
	}

	/** @throws AlthingError `rpc.unauthenticated`, `rpc.rate_limited` */
	authenticate(request: HttpRequest, listener: ListenerBindings): Caller {
		const caller = this.#callerOf(request, listener);
		return typeof caller === "string" ? this.refuseStranger(caller) : caller;
	}

	/** Whether the token or session that a request came with still holds. */
	holds(caller: Caller, request: HttpRequest, listener: ListenerBindings): boolean {
		if (caller.session === undefined) return this.#options.tokens.isLive(caller.tokenId);
		return this.#callerOf(request, listener) === caller;
	}

	/**
	 * A token's sessions share a rate beside its own: an open page does not hold up the command line.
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

export function bearerOf(request: HttpRequest): string | undefined {
	return /^Bearer ([\x21-\x7e]{1,200})$/i.exec(request.header("authorization") ?? "")?.[1];
}

/**
 * DNS rebinding: a page of another site reaches us under that site's name, so the name is checked.
 * @throws AlthingError `rpc.wrong_host`, `rpc.foreign_origin`
 */
export function refuseForeign(request: HttpRequest, { hosts }: ListenerBindings): void {
	const host = request.header("host")?.toLowerCase() ?? "";
	if (hosts !== undefined && !hosts.has(host)) {
		throw new AlthingError("rpc.wrong_host", `This node does not answer to the host name "${host}".`, {
			host,
		});
	}
	const origin = request.header("origin");
	if (origin !== undefined && origin !== request.url.origin) {
		throw new AlthingError("rpc.foreign_origin", `Pages of ${origin} may not call this node.`, { origin });
	}
}

/** @throws AlthingError `rpc.forbidden` */
export function refuseRole(caller: Caller, method: Pick<Method, "name" | "roles" | "needsToken">): void {
	if (method.needsToken && caller.session !== undefined) {
		throw new AlthingError("rpc.forbidden", `${method.name} takes an access token, not a dashboard session.`);
	}
	if (permits(method, caller.role)) return;
	throw new AlthingError(
		"rpc.forbidden",
		`The role ${caller.role} may not use ${method.name}. It takes one of: ${["admin", ...method.roles].join(", ")}.`,
		{ role: caller.role, allowed: ["admin", ...method.roles] },
	);
}

function refuseWhenOver(retryAfterSeconds: number): void {
	if (retryAfterSeconds === 0) return;
	throw new AlthingError("rpc.rate_limited", `Too many requests. Try again in ${retryAfterSeconds} s.`, {
		retryAfterSeconds,
	});
}
