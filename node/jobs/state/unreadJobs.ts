/**
 * The jobs that this build cannot read: proposals of newer builds, and stored jobs that fail to open. They are noted in
 * memory only, because members resend the former, and every start tries the latter again.
 */
import { AlthingError } from "../../../crypto/error.ts";
import type { Logger } from "../../logging/logger.ts";

const MAX_REMEMBERED = 256;

export class UnreadJobs {
	readonly #log: Pick<Logger, "warn" | "error">;
	readonly #notices = new Map<string, string>();
	readonly #stored = new Map<string, AlthingError>();

	constructor(log: Pick<Logger, "warn" | "error">) {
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

	/** Logs why a stored job failed to open, and returns the error that requests for it get. */
	noteStored(jobId: string, cause: unknown): AlthingError {
		const message = `Job ${jobId} could not be restored from the journal. Its charges stand. The node's log has the details; upgrade the node, or submit the job again.`;
		const error = new AlthingError("job.unreadable", message, { job: jobId });

		this.#log.error({ job: jobId, err: cause }, message);
		this.#stored.set(jobId, error);
		return error;
	}

	/** Whether a stored job whose id starts with the prefix failed to open. */
	hasStored(prefix: string): boolean {
		return [...this.#stored.keys()].some((jobId) => jobId.startsWith(prefix));
	}

	/** @throws AlthingError `job.upgrade_needed` or `job.unreadable` if the id of an unread job starts with the prefix */
	refuse(prefix: string): void {
		for (const [jobId, error] of this.#stored) if (jobId.startsWith(prefix)) throw error;
		for (const [jobId, notice] of this.#notices)
			if (jobId.startsWith(prefix)) throw new AlthingError("job.upgrade_needed", notice, { job: jobId });
	}
}
