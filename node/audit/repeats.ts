/**
 * Limits entries that outsiders can trigger at will. The first is written immediately, and repeats are
 * counted.
 */
import type { NewEntry } from "../../src/audit/entry.ts";
import type { AuditLog } from "../api/compliance/auditLog.ts";

/** Builds the entry for this many occurrences. */
type Counted = (times: number) => NewEntry;

export class Repeats {
	readonly #log: Pick<AuditLog, "append">;
	readonly #seen = new Map<
		string,
		{ readonly counted: Counted; readonly first: Promise<void>; times: number }
	>();

	constructor(log: Pick<AuditLog, "append">) {
		this.#log = log;
	}

	/**
	 * Records an occurrence. Resolves when the first of its kind is durable.
	 * @param counted must contain nothing that an attacker can choose freely, because each kind costs memory
	 *   and entries
	 */
	note(counted: Counted): Promise<void> {
		const entry = counted(1);
		const kind = JSON.stringify(entry);
		const seen = this.#seen.get(kind) ?? { counted, first: this.#append(entry), times: -1 };
		seen.times += 1;
		this.#seen.set(kind, seen);
		// Not awaited, so that repeats take no memory while the first entry waits for disk space.
		return seen.first;
	}

	/** Writes one entry for each kind that has repeated since the last flush, and forgets the other kinds. */
	async flush(): Promise<void> {
		const writes: Promise<unknown>[] = [];
		for (const [kind, seen] of this.#seen) {
			if (seen.times === 0) this.#seen.delete(kind);
			else writes.push(this.#log.append(seen.counted(seen.times)));
			seen.times = 0;
		}
		await Promise.all(writes);
	}

	/** A caller may ignore the result, because the journal reports its own failure. */
	#append(entry: NewEntry): Promise<void> {
		const written = this.#log.append(entry).then(() => undefined);
		written.catch(() => undefined);
		return written;
	}
}
