/**
 * One-time links, and the sessions that they are exchanged for.
 *
 * Both are 256 random bits, kept in memory by their SHA-256: the time of a look-up tells nothing of a secret, and a
 * restart ends them all. Neither outlives the access token that asked for it.
 */
import { toHex } from "../../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../../crypto/error.ts";
import { sha256 } from "../../../crypto/primitives/hash.ts";
import { randomBytes } from "../../../crypto/primitives/random.ts";
import type { FactsOf } from "../../../src/audit/entry.ts";
import type { Clock } from "../../api/clock.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import type { Caller, Role } from "../../api/services.ts";
import type { DashboardSettings } from "../../config/dashboard.ts";
import { SESSION_PREFIX, type TokenStore } from "../tokens.ts";

const MINUTE_MS = 60_000;
/** Long enough to set up a tunnel. */
const LINK_MINUTES = 5;
/** Of links, and of sessions. One more displaces the token's oldest, so nobody can lock another out. */
const MAX_PER_TOKEN = 16;

type EndReason = FactsOf<"session.ended">["reason"];

interface Link {
	readonly caller: Caller;
	readonly expiresAtMs: number;
}

interface Session extends Link {
	readonly caller: Caller & { readonly session: string };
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

	constructor(options: SessionsOptions) {
		this.#options = options;
	}

	/** @throws AlthingError `rpc.forbidden`: no role but `admin` includes another */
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
	 * Uses a link up. The session is in the audit log before it works.
	 * @returns the session's secret; undefined for a link that is unknown, used or expired
	 */
	async open(linkSecret: string): Promise<string | undefined> {
		const { clock, audit, settings } = this.#options;
		const link = this.#links.get(hashOf(linkSecret));
		this.#links.delete(hashOf(linkSecret));
		if (link === undefined || this.#whyEnded(link) !== undefined) return undefined;
		const caller = { ...link.caller, session: toHex(randomBytes(6)) };
		const { tokenName: actor, ...who } = caller;
		const { idleMinutes, sessionHours } = settings;
		await audit?.append({ type: "session.opened", actor, facts: { ...who, idleMinutes, sessionHours } });
		const secret = SESSION_PREFIX + newSecret();
		this.#sessions.set(hashOf(secret), {
			caller,
			expiresAtMs: clock.nowMs() + sessionHours * 60 * MINUTE_MS,
			idleAtMs: clock.nowMs() + idleMinutes * MINUTE_MS,
		});
		await Promise.all(surplus(this.#sessions, caller).map((hash) => this.#end(hash, "displaced")));
		return secret;
	}

	/** The session of a secret, while it lasts. This is no activity: a page left alone goes on calling. */
	find(secret: string): Readonly<Session> | undefined {
		const session = this.#sessions.get(hashOf(secret));
		return session !== undefined && this.#whyEnded(session) === undefined ? session : undefined;
	}

	/** A person is there: the idle time begins anew, unless it has run out. */
	noteActivity(secret: string): void {
		const { clock, settings } = this.#options;
		const session: Session | undefined = this.find(secret);
		if (session !== undefined) session.idleAtMs = clock.nowMs() + settings.idleMinutes * MINUTE_MS;
	}

	signOut(secret: string): Promise<void> {
		return this.#end(hashOf(secret), "signed_out");
	}

	/**
	 * Forgets what has ended, and enters it in the audit log.
	 * @param others why all other sessions end too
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

	#whyEnded(held: Link | Session): EndReason | undefined {
		const nowMs = this.#options.clock.nowMs();
		if (!this.#options.tokens.isLive(held.caller.tokenId)) return "token_ended";
		if (nowMs >= held.expiresAtMs) return "expired";
		return "idleAtMs" in held && nowMs >= held.idleAtMs ? "idle" : undefined;
	}

	async #end(hash: string, reason: EndReason): Promise<void> {
		const caller = this.#sessions.get(hash)?.caller;
		if (caller === undefined) return;
		this.#sessions.delete(hash);
		const facts = { session: caller.session, reason };
		await this.#options.audit?.append({ type: "session.ended", actor: caller.tokenName, facts });
	}
}

/** Keys of the oldest ones that a token has too many. */
function surplus(held: ReadonlyMap<string, Link>, { tokenId }: Caller): string[] {
	const own = [...held].filter(([, { caller }]) => caller.tokenId === tokenId);
	return own.slice(0, -MAX_PER_TOKEN).map(([hash]) => hash);
}

function newSecret(): string {
	return Buffer.from(randomBytes(32)).toString("base64url");
}

function hashOf(secret: string): string {
	return toHex(sha256(new TextEncoder().encode(secret)));
}
