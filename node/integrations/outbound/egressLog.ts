/**
 * Logs outbound data before it is sent. Identical retries share an entry, so that an outage does not fill the
 * audit log.
 */
import type { NewEntry } from "#src/audit/entry.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";

const MAX_REMEMBERED = 1024;

export class EgressLog {
	readonly #audit: Pick<AuditLog, "append">;
	readonly #entered = new Set<string>();

	constructor(audit: Pick<AuditLog, "append">) {
		this.#audit = audit;
	}

	/**
	 * Logs an entry, and resolves once it is durable.
	 * @param path distinguishes identical payloads sent to different paths on one host
	 */
	async enter(entry: NewEntry, path = ""): Promise<void> {
		const key = JSON.stringify([entry, path]);
		if (this.#entered.has(key)) return;
		await this.#audit.append(entry);
		if (this.#entered.size >= MAX_REMEMBERED) this.#entered.clear();
		this.#entered.add(key);
	}
}
