/** The proposals of newer builds that this one cannot read. They are kept in memory only, because members resend them. */
import { AlthingError } from "#crypto/error.ts";
import type { Logger } from "../../logging/logger.ts";

const MAX_REMEMBERED = 256;

export class UnreadJobs {
	readonly #log: Pick<Logger, "warn">;
	readonly #notices = new Map<string, string>();

	constructor(log: Pick<Logger, "warn">) {
		this.#log = log;
	}

	/** Logs the need to upgrade, once per job. */
	note(jobId: string, submitter: string): void {
		if (this.#notices.has(jobId)) return;
		const notice = `This node must upgrade to take part in job ${jobId} of ${submitter}, which this build cannot read.`;
		this.#log.warn({ job: jobId, code: "job.upgrade_needed" }, notice);
		this.#notices.set(jobId, notice);
		if (this.#notices.size > MAX_REMEMBERED) this.#notices.delete(this.#notices.keys().next().value!);
	}

	/** @throws AlthingError `job.upgrade_needed` if the id of an unread job starts with the prefix */
	refuse(prefix: string): void {
		for (const [jobId, notice] of this.#notices)
			if (jobId.startsWith(prefix)) throw new AlthingError("job.upgrade_needed", notice, { job: jobId });
	}
}
