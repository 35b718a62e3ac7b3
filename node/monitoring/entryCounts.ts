/** Counts audit log events since the node started, so that other components need no counters of their own. */
import type { AuditLog } from "../api/compliance/auditLog.ts";

export class EntryCounts {
	/**
	 * All counters start at zero, because Prometheus does not count the first value of a series as an increase.
	 */
	readonly events = {
		"auth.failed": 0,
		"budget.refused": 0,
		"egress.sent": 0,
		"messages.disputed": 0,
		"model.exported": 0,
		"peer.blamed": 0,
		"store.damaged": 0,
	};
	readonly endedJobs = { completed: 0, failed: 0, aborted: 0, rejected: 0, expired: 0, missed: 0 };
	readonly #log: AuditLog;
	#from: number | undefined;

	constructor(log: AuditLog) {
		this.#log = log;
	}

	/**
	 * Reads new entries. Must not be called concurrently.
	 * @throws AlthingError `store.corrupt`
	 */
	async catchUp(): Promise<void> {
		this.#from ??= (await this.#log.latest(1, { types: ["node.started"] }))[0]?.index ?? 0;
		const types = [...(Object.keys(this.events) as (keyof EntryCounts["events"])[]), "job.ended" as const];
		const to = this.#log.size;
		for await (const entry of this.#log.entries({ types, from: this.#from, to })) {
			if (entry.type === "job.ended") this.endedJobs[entry.facts.state]++;
			else if (entry.type === "auth.failed") this.events[entry.type] += entry.facts.calls;
			else if (entry.type === "peer.blamed") this.events[entry.type] += entry.facts.faults;
			else this.events[entry.type]++;
			this.#from = entry.index + 1;
		}
		this.#from = to;
	}
}
