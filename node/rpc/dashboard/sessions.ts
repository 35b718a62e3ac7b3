/**
 * Dashboard sessions, and the one-time links that open them. A sign-in with a personal token or with OpenID
 * Connect also opens one.
 *
 * Each secret is 256 random bits. Only its SHA-256 is kept, in memory, so lookup timing reveals nothing about
 * the secret and a restart ends all sessions. A link or session never outlives the access token that
 * requested it.
 */
import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import type { FactsOf } from "#src/audit/entry.ts";
import { actorOf, type Caller } from "../../api/call.ts";
import type { Clock } from "../../api/clock.ts";
import type { Role } from "../../api/common.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import type { ListedSession } from "../../api/operations/sessions.ts";
import type { DashboardSettings } from "../../config/dashboard.ts";
import { SESSION_PREFIX, type TokenStore } from "../tokens.ts";

const MINUTE_MS = 60_000;
/** Long enough to set up a tunnel. */
const LINK_MINUTES = 5;
/**
 * Applies separately to links and sessions. A new one evicts the oldest of the same token or person, so users
 * cannot lock each other out.
 */
const MAX_PER_TOKEN = 16;
/** Tokens are limited in number, but a provider's people are not. */
const MAX_SIGNED_IN = 1000;

type EndReason = FactsOf<"session.ended">["reason"];

/** A person for whom the OpenID provider has vouched. */
export interface SignedIn {
	readonly caller: Caller;
	readonly issuer: string;
	readonly subject: string;
}

interface Link {
	readonly caller: Caller;
	readonly expiresAtMs: number;
}

interface Session extends Link {
	readonly caller: Caller & { readonly session: string };
	/** Present after a sign-in with OpenID Connect. No token stands behind such a session. */
	readonly account: Omit<SignedIn, "caller"> | undefined;
	readonly openedAtMs: number;
	idleAtMs: number;
}

export interface SessionsOptions {
	readonly settings: Pick<DashboardSettings, "idleMinutes" | "sessionHours">;
	readonly tokens: Pick<TokenStore, "isLive">;
	readonly clock: Clock;
	readonly audit?: Pick<AuditLog, "append"> | undefined;
}

export class Sessions {
	readonly #options: SessionsOptions;
	readonly #links = new Map<string, Link>();
	readonly #sessions = new Map<string, Session>();
	/** Sign-ins that wait for their audit entry. They count toward the limit. */
	#signingIn = 0;

	constructor(options: SessionsOptions) {
		this.#options = options;
	}

	/** @throws AlthingError `rpc.forbidden` if a caller other than `admin` asks for another role */
	createLink(caller: Caller, role: Role): { secret: string; expiresAtMs: number } {
		if (role !== caller.role && caller.role !== "admin") {
			const message = `The role ${caller.role} may not open the dashboard as ${role}. Only admin may choose a role.`;
			throw new AlthingError("rpc.forbidden", message, { role: caller.role, allowed: ["admin", role] });
		}
		const secret = newSecret();
		const expiresAtMs = this.#options.clock.nowMs() + LINK_MINUTES * MINUTE_MS;
		this.#links.set(hashOf(secret), { caller: { ...caller, role }, expiresAtMs });
		for (const hash of surplus(this.#links, caller)) this.#links.delete(hash);
		return { secret, expiresAtMs };
	}

	/**
	 * Redeems a link. The session is written to the audit log before it becomes usable.
	 * @returns the session's secret, or undefined if the link is unknown, used or expired
	 */
	async open(linkSecret: string): Promise<string | undefined> {
		const link = this.#links.get(hashOf(linkSecret));
		this.#links.delete(hashOf(linkSecret));
		if (link === undefined || this.#whyEnded(link) !== undefined) return undefined;
		return this.#open(link.caller, undefined);
	}

	/** Opens a session for the holder of an authenticated token, and returns its secret. */
	openFor(holder: Caller): Promise<string> {
		return this.#open(holder, undefined);
	}

	/**
	 * Opens a session for a person, and returns its secret.
	 * @throws AlthingError `dashboard.too_many_sessions`
	 */
	async signIn({ caller, ...account }: SignedIn): Promise<string> {
		if (this.#live().filter(([, session]) => session.account).length + this.#signingIn >= MAX_SIGNED_IN) {
			const message = `The limit of ${MAX_SIGNED_IN} sessions has been reached. Try again later, or ask an administrator to revoke some.`;
			throw new AlthingError("dashboard.too_many_sessions", message, { limit: MAX_SIGNED_IN });
		}
		this.#signingIn += 1;
		return this.#open(caller, account).finally(() => this.#signingIn--);
	}

	/** Lists the live sessions, oldest first. */
	list(): ListedSession[] {
		return this.#live().map(([, session]) => viewOf(session));
	}

	/**
	 * Ends sessions, and returns them.
	 * @param id a session's ID, a token's name or a person's ID
	 */
	async revoke(id: string): Promise<ListedSession[]> {
		const meant = this.#live().filter(([, { caller }]) => caller.session === id || caller.tokenName === id);
		await Promise.all(meant.map(([hash]) => this.#end(hash, "revoked")));
		return meant.map(([, session]) => viewOf(session));
	}

	/**
	 * Returns the live session for a secret. This does not count as activity, because an unattended page keeps
	 * polling.
	 */
	find(secret: string): Readonly<Session> | undefined {
		const session = this.#sessions.get(hashOf(secret));
		return session !== undefined && this.#whyEnded(session) === undefined ? session : undefined;
	}

	/** Resets the idle timer of a live session. */
	noteActivity(secret: string): void {
		const { clock, settings } = this.#options;
		const session: Session | undefined = this.find(secret);
		if (session !== undefined) session.idleAtMs = clock.nowMs() + settings.idleMinutes * MINUTE_MS;
	}

	signOut(secret: string): Promise<void> {
		return this.#end(hashOf(secret), "signed_out");
	}

	/**
	 * Removes expired links and sessions, and records the sessions in the audit log.
	 * @param others if given, ends all other sessions with this reason
	 */
	async sweep(others?: "node_stopped"): Promise<void> {
		for (const [hash, link] of this.#links) if (this.#whyEnded(link) !== undefined) this.#links.delete(hash);
		await Promise.all(
			[...this.#sessions].map(([hash, session]) => {
				const reason = this.#whyEnded(session) ?? others;
				return reason && this.#end(hash, reason);
			}),
		);
	}

	async #open(who: Caller, account: Session["account"]): Promise<string> {
		const { clock, audit, settings } = this.#options;
		const caller = { ...who, session: toHex(randomBytes(6)) };
		const { session, tokenId, role } = caller;
		const { idleMinutes, sessionHours } = settings;
		const facts = { session, tokenId, role, idleMinutes, sessionHours, ...account };
		await audit?.append({ type: "session.opened", actor: actorOf(caller), facts });
		const secret = SESSION_PREFIX + newSecret();
		const openedAtMs = clock.nowMs();
		this.#sessions.set(hashOf(secret), {
			caller,
			account,
			openedAtMs,
			expiresAtMs: openedAtMs + sessionHours * 60 * MINUTE_MS,
			idleAtMs: openedAtMs + idleMinutes * MINUTE_MS,
		});
		await Promise.all(surplus(this.#sessions, caller).map((hash) => this.#end(hash, "displaced")));
		return secret;
	}

	#live(): [hash: string, session: Session][] {
		return [...this.#sessions].filter(([, session]) => this.#whyEnded(session) === undefined);
	}

	#whyEnded(held: Link | Session): EndReason | undefined {
		const nowMs = this.#options.clock.nowMs();
		const hasToken = !("account" in held && held.account);
		if (hasToken && !this.#options.tokens.isLive(held.caller.tokenId)) return "token_ended";
		if (nowMs >= held.expiresAtMs) return "expired";
		return "idleAtMs" in held && nowMs >= held.idleAtMs ? "idle" : undefined;
	}

	async #end(hash: string, reason: EndReason): Promise<void> {
		const caller = this.#sessions.get(hash)?.caller;
		if (caller === undefined) return;
		this.#sessions.delete(hash);
		const facts = { session: caller.session, reason };
		await this.#options.audit?.append({ type: "session.ended", actor: actorOf(caller), facts });
	}
}

/** Returns the keys of a token's oldest entries beyond the limit. */
function surplus(held: ReadonlyMap<string, Link>, { tokenId }: Caller): string[] {
	const own = [...held].filter(([, { caller }]) => caller.tokenId === tokenId);
	return own.slice(0, -MAX_PER_TOKEN).map(([hash]) => hash);
}

function viewOf({ caller, account, openedAtMs, expiresAtMs }: Session): ListedSession {
	return {
		id: caller.session,
		actor: actorOf(caller),
		identity: caller.tokenName,
		role: caller.role,
		...account,
		openedAt: new Date(openedAtMs).toISOString(),
		expiresAt: new Date(expiresAtMs).toISOString(),
	};
}

export function newSecret(): string {
	return Buffer.from(randomBytes(32)).toString("base64url");
}

function hashOf(secret: string): string {
	return toHex(sha256(new TextEncoder().encode(secret)));
}
