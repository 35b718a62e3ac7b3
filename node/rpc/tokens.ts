/**
 * Bearer tokens for the admin RPC, each with a role and an expiry.
 *
 * A token is 256 random bits. The token file stores only its SHA-256, so reading the file grants no access. A
 * plain hash suffices because a random token cannot be guessed. The only plaintext token is `admin.token`
 * (mode 0600), created for the CLI at first start. Anyone who can read that file already controls the node.
 */

import { join } from "node:path";
import { z } from "zod";
import { equalBytes, fromHex, toHex } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { sha256 } from "../../crypto/primitives/hash.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { OWNER_TOKEN_NAME } from "../../src/audit/actor.ts";
import type { Caller, TokenView } from "../api/call.ts";
import { tokenView } from "../api/call.ts";
import type { Clock } from "../api/clock.ts";
import type { Role } from "../api/common.ts";
import type { AuditLog } from "../api/compliance/auditLog.ts";
import { isTokenEnding } from "../api/endingSoon.ts";
import { oneAtATime } from "../api/oneAtATime.ts";
import { ADMIN_TOKEN_FILE, TOKENS_FILE } from "../api/paths.ts";
import { readIfPresent } from "../files.ts";
import type { DiskSpace } from "../store/diskSpace.ts";
import { replaceFile } from "../store/durableFiles.ts";
import { tokenEntries } from "./auditEntries.ts";

const TOKEN_PREFIX = "althing_";
/** Distinguishes a dashboard session's secret from an access token. */
export const SESSION_PREFIX = "althing-session_";
/** Of valid tokens. Every request is compared with every record; this keeps that near a millisecond. */
export const MAX_TOKENS = 500;
/** Of expired and revoked tokens, so that their holders are told why they are refused. The audit log names them all. */
const KEPT_ENDED = 500;
const DAY_MS = 86_400_000;

const tokenFile = z.strictObject({
	version: z.literal(1),
	tokens: z.array(tokenView.extend({ sha256: z.string().regex(/^[0-9a-f]{64}$/) }).strict()),
});
type TokenRecord = z.infer<typeof tokenFile>["tokens"][number];

export interface TokenStore {
	/** Returns a token's caller, or the reason that it is refused. The comparison is constant-time. */
	authenticate(token: string): Caller | "unknown" | "expired" | "revoked";
	/** False once the token behind `tokenId` has expired or was revoked. */
	isLive(tokenId: string): boolean;
	/** Returns a sentence for the holder of a token that expires soon. */
	warningFor(tokenId: string): string | undefined;
	/**
	 * Returns the new token's secret, which cannot be retrieved later. Throws `token.exists`, `token.too_many`.
	 */
	create(request: {
		name: string;
		role: Role;
		expiresInDays: number;
	}): Promise<{ token: string; view: TokenView }>;
	list(): TokenView[];
	/** Throws `token.not_found`. Revoking a token again keeps the original revocation time. */
	revoke(id: string): Promise<TokenView>;
	/**
	 * Revokes a token and creates a new one with the same name, role and lifetime.
	 * @param which the ID or name of a token that has not been revoked. It may have expired
	 * @returns the new secret or, for the data directory's own token, the file that holds it
	 * @throws AlthingError `token.not_found`, and for an expired token as {@link create}
	 */
	rotate(which: string): Promise<{ token: string; view: TokenView } | { file: string; view: TokenView }>;
}

/**
 * Opens a data directory's token store, creating it and `admin.token` if they are missing.
 * @throws AlthingError `token.corrupt_store` if the file cannot be parsed
 */
export async function openTokenStore(options: {
	directory: string;
	clock: Clock;
	audit?: Pick<AuditLog, "append">;
	space?: DiskSpace;
}): Promise<TokenStore> {
	const { directory, clock, audit, space } = options;
	const path = join(directory, TOKENS_FILE);
	let records = await readRecords(path);
	const inTurn = oneAtATime();

	/** Uses the disk's reserve, because the audit log already has the change, and a revocation is urgent. */
	function save(file: string, text: string): Promise<void> {
		const write = () => replaceFile(file, text);
		return space?.persist(write) ?? write();
	}

	/**
	 * Applies changes one at a time. Memory is updated after the disk, so a failed write grants and revokes
	 * nothing.
	 */
	function change<T>(
		step: (current: readonly TokenRecord[]) => { next: TokenRecord[]; result: T },
	): Promise<T> {
		return inTurn(async () => {
			const { next: changed, result } = step(records);
			const next = withoutOldest(changed);
			await Promise.all(tokenEntries(records, changed).map((entry) => audit?.append(entry)));
			await save(path, `${JSON.stringify({ version: 1, tokens: next }, null, "\t")}\n`);
			records = next;
			return result;
		});
	}

	/** Forgets the tokens that ended first, beyond {@link KEPT_ENDED}. */
	function withoutOldest(all: readonly TokenRecord[]): TokenRecord[] {
		const endOf = ({ revokedAt, expiresAt }: TokenRecord) => Date.parse(revokedAt ?? expiresAt ?? "");
		const ended = all.filter((record) => stateOf(record) !== "live").sort((a, b) => endOf(b) - endOf(a));
		const forgotten = new Set(ended.slice(KEPT_ENDED));
		return all.filter((record) => !forgotten.has(record));
	}

	/**
	 * @param others the records besides the new token and the one that it replaces
	 * @throws AlthingError `token.exists`, `token.too_many`
	 */
	function requireRoom(name: string, others: readonly TokenRecord[]): void {
		const live = others.filter((record) => stateOf(record) === "live");
		const namesake = live.find((record) => record.name === name);
		if (namesake !== undefined) {
			throw new AlthingError(
				"token.exists",
				`An active token named "${name}" already exists. Choose another name, or revoke that token with \`althing token revoke ${namesake.id}\`.`,
				{ name },
			);
		}
		// The node cannot start without the data directory's token.
		if (live.length >= MAX_TOKENS && name !== OWNER_TOKEN_NAME) {
			throw new AlthingError(
				"token.too_many",
				`The limit of ${MAX_TOKENS} active tokens has been reached. Revoke one with \`althing token revoke\`.`,
				{ limit: MAX_TOKENS },
			);
		}
	}

	function find(token: string): TokenRecord | undefined {
		const presented = sha256(new TextEncoder().encode(token));
		let found: TokenRecord | undefined;
		// No early exit, so that timing does not reveal which record matched.
		for (const record of records) if (equalBytes(fromHex(record.sha256), presented)) found = record;
		return found;
	}

	function stateOf(record: TokenRecord): "live" | "expired" | "revoked" {
		if (record.revokedAt !== null) return "revoked";
		return record.expiresAt !== null && Date.parse(record.expiresAt) <= clock.nowMs() ? "expired" : "live";
	}

	function make(name: string, role: Role, lifetimeMs: number | null): { token: string; record: TokenRecord } {
		const token = TOKEN_PREFIX + Buffer.from(randomBytes(32)).toString("base64url");
		const nowMs = clock.nowMs();
		const record = {
			id: toHex(randomBytes(6)),
			name,
			role,
			createdAt: new Date(nowMs).toISOString(),
			expiresAt: lifetimeMs === null ? null : new Date(nowMs + lifetimeMs).toISOString(),
			revokedAt: null,
			sha256: toHex(sha256(new TextEncoder().encode(token))),
		};
		return { token, record };
	}

	function issue(name: string, role: Role, lifetimeDays: number | null) {
		return change((current) => {
			requireRoom(name, current);
			const { token, record } = make(name, role, lifetimeDays === null ? null : lifetimeDays * DAY_MS);
			return { next: [...current, record], result: { token, view: viewOf(record) } };
		});
	}

	async function rotate(which: string) {
		const made = await change((current) => {
			const isMeant = ({ id, name }: TokenRecord) => id === which || name === which;
			const old = current.findLast((record) => record.revokedAt === null && isMeant(record));
			if (old === undefined) {
				throw new AlthingError(
					"token.not_found",
					`No active token has the ID or name "${which}". See \`althing token ls\`.`,
					{ id: which },
				);
			}
			requireRoom(
				old.name,
				current.filter((other) => other !== old),
			);
			const lifetimeMs =
				old.expiresAt === null ? null : Date.parse(old.expiresAt) - Date.parse(old.createdAt);
			const { token, record } = make(old.name, old.role, lifetimeMs);
			// Keep only the most recently revoked token of this name, so that rotation does not fill the file.
			const others = current.filter(
				(other) => other !== old && (other.name !== old.name || other.revokedAt === null),
			);
			const next = [...others, { ...old, revokedAt: record.createdAt }, record];
			return { next, result: { token, view: viewOf(record) } };
		});
		if (made.view.name !== OWNER_TOKEN_NAME) return made;
		// After a crash here, the file holds a revoked token, and the next start replaces it.
		const file = join(directory, ADMIN_TOKEN_FILE);
		await save(file, `${made.token}\n`);
		return { file, view: made.view };
	}

	function revoke(id: string): Promise<TokenView> {
		return change((current) => {
			const record = current.find((candidate) => candidate.id === id);
			if (record === undefined) {
				throw new AlthingError("token.not_found", `No token has the ID "${id}". See \`althing token ls\`.`, {
					id,
				});
			}
			const revokedAt = record.revokedAt ?? new Date(clock.nowMs()).toISOString();
			const revoked = { ...record, revokedAt };
			const next = current.map((candidate) => (candidate === record ? revoked : candidate));
			return { next, result: viewOf(revoked) };
		});
	}

	async function ensureAdminToken(): Promise<void> {
		const adminPath = join(directory, ADMIN_TOKEN_FILE);
		const held = (await readIfPresent(adminPath))?.trim();
		const record = held === undefined ? undefined : find(held);
		if (record !== undefined && record.role === "admin" && stateOf(record) === "live") return;
		// The file was lost or its token was revoked. Revoke any token that it held before.
		for (const old of records) {
			if (old.name === OWNER_TOKEN_NAME && stateOf(old) === "live") await revoke(old.id);
		}
		const { token } = await issue(OWNER_TOKEN_NAME, "admin", null);
		await save(adminPath, `${token}\n`);
	}
	await ensureAdminToken();

	return {
		authenticate(token) {
			const record = find(token);
			if (record === undefined) return "unknown";
			const state = stateOf(record);
			if (state !== "live") return state;
			return { tokenId: record.id, tokenName: record.name, role: record.role };
		},
		isLive: (tokenId) => records.some((record) => record.id === tokenId && stateOf(record) === "live"),
		warningFor(tokenId) {
			const record = records.find(({ id }) => id === tokenId);
			if (record === undefined || !isTokenEnding(record, clock.nowMs())) return undefined;
			return `Your access token expires at ${record.expiresAt}. Ask an administrator to run \`althing token rotate ${record.name}\`.`;
		},
		async create({ name, role, expiresInDays }) {
			// A token of this name may claim any person's name, so it stays reserved while it is revoked.
			if (name !== OWNER_TOKEN_NAME) return issue(name, role, expiresInDays);
			const message = `The name "${name}" belongs to ${ADMIN_TOKEN_FILE}. Choose another name.`;
			throw new AlthingError("token.exists", message, { name });
		},
		list: () => records.map(viewOf),
		revoke,
		rotate,
	};
}

function viewOf(record: TokenRecord): TokenView {
	const { sha256: _, ...view } = record;
	return view;
}

async function readRecords(path: string): Promise<TokenRecord[]> {
	const text = await readIfPresent(path);
	if (text === undefined) return [];
	try {
		return tokenFile.parse(JSON.parse(text)).tokens;
	} catch (cause) {
		throw new AlthingError(
			"token.corrupt_store",
			`${path} is not a token store this version can read. Remove it to start over with a new admin token, and issue the other tokens again with \`althing token create\`.`,
			{ path },
			{ cause },
		);
	}
}
