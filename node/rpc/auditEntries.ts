/** Audit log entries for the admin RPC. Parameters are never logged, because they may contain records. */
import { toHex } from "../../crypto/encoding/cbor.ts";
import { sha256 } from "../../crypto/primitives/hash.ts";
import type { NewEntry } from "../../src/audit/entry.ts";
import { actorOf, type Caller, type TokenView } from "../api/call.ts";
import type { AuditLog } from "../api/compliance/auditLog.ts";
import { DiskFull } from "../api/diskFull.ts";
import type { ModelFile } from "../api/jobs/models.ts";
import type { Repeats } from "../audit/repeats.ts";
import type { DiskSpace } from "../store/diskSpace.ts";

/**
 * Read-only methods that clients poll, or that must work on a full disk. Their calls are counted in batches; every
 * other call gets its own entry.
 */
const POLLED =
	/(^|\.)(charter|checks|clock|doctor|entries|events|exhaustion|expiries|list|log|pending|predict|resources|show|status|tree|witnesses)$|^backup\.check$|^budget\.report$|^peer\.test$|^job\.(check|curve|rounds)$/;

/** The methods with which an operator deals with a full disk. They may spend all of its reserve. */
const REMEDIES: readonly string[] = ["disk.free", "job.abort", "node.stop"];

export class CallEntries {
	readonly #log: Pick<AuditLog, "append">;
	readonly #repeats: Repeats;
	readonly #space: DiskSpace | undefined;

	constructor(log: Pick<AuditLog, "append">, repeats: Repeats, space?: DiskSpace) {
		this.#space = space;
		this.#log = log;
		this.#repeats = repeats;
	}

	/** @throws AlthingError `store.disk_full` if the call needs an entry of its own, and the journal is waiting for space */
	async logCall(caller: Caller, method: string): Promise<void> {
		const { tokenId, role, session } = caller;
		const counted = (calls: number): NewEntry => ({
			type: "rpc.called",
			actor: actorOf(caller),
			facts: { method, role, tokenId, session, calls },
		});
		if (POLLED.test(method)) return this.#count(counted);

		if (REMEDIES.includes(method)) this.#space?.openReserve();
		else if (this.#space?.isStalled && (await this.#space.confirmStall())) throw new DiskFull();
		await this.#log.append(counted(1));
	}

	/** Does not wait for disk space. The entry is then written late, like those of the repeats. */
	async #count(counted: (calls: number) => NewEntry): Promise<void> {
		const written = this.#repeats.note(counted);
		await (this.#space?.awaitUnlessStalled(written) ?? written);
	}

	/** @param method a name from the registry, never raw input from the caller */
	logRefusal(caller: Caller, method: string, code: string): Promise<void> {
		const { tokenId, role, session } = caller;
		return this.#count((calls) => ({
			type: "rpc.refused",
			actor: actorOf(caller),
			facts: { method, role, tokenId, session, code, calls },
		}));
	}

	logFailedAuthentication(reason: string): Promise<void> {
		return this.#count((calls) => ({ type: "auth.failed", facts: { reason, calls } }));
	}

	async logExport(
		caller: Caller,
		format: string,
		{ name: file, bytes, model, job }: ModelFile,
	): Promise<void> {
		const facts = { model, format, file, sha256: toHex(sha256(bytes)), sizeBytes: bytes.length };
		await this.#log.append({ type: "model.exported", actor: actorOf(caller), job, facts });
	}
}

/**
 * Returns the entries for the changes between two token lists. The preceding call entry identifies the
 * caller.
 */
export function tokenEntries(before: readonly TokenView[], after: readonly TokenView[]): NewEntry[] {
	const known = new Map(before.map(({ id, revokedAt }) => [id, revokedAt]));
	return after
		.filter(({ id, revokedAt }) => known.get(id) !== revokedAt)
		.map(({ id: tokenId, name, role, expiresAt, revokedAt }) => ({
			type: revokedAt === null ? "token.created" : "token.revoked",
			facts: { tokenId, name, role, expiresAt: expiresAt ?? undefined },
		}));
}
