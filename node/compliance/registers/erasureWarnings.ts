/** Warns this organization's own users of models and results that contain erased records. No member is told. */
import { dayOf } from "#src/compliance/registers/deadlines.ts";
import { type AffectedJob, erasureRecords } from "#src/compliance/registers/erasure.ts";
import { DESCENT_TYPES, History } from "#src/compliance/registers/history.ts";
import type { Store } from "../../store/index.ts";

/** Follows the audit log, because pages poll the jobs and models that carry the warnings. */
export class ErasureWarnings {
	readonly #store: Pick<Store, "audit" | "jobs">;
	readonly #history = new History();
	#last: Promise<unknown> = Promise.resolve();
	#searched = 0;
	#read = 0;
	#hasErasure = false;
	#warnings: ReadonlyMap<string, string> = new Map();

	constructor(store: Pick<Store, "audit" | "jobs">) {
		this.#store = store;
	}

	/** Returns the warnings by job ID. */
	current(): Promise<ReadonlyMap<string, string>> {
		const warnings = this.#last.then(() => this.#catchUp());
		this.#last = warnings.catch(() => undefined);
		return warnings;
	}

	async #catchUp(): Promise<ReadonlyMap<string, string>> {
		const { audit, jobs } = this.#store;
		const to = audit.size;
		// Most nodes never erase, and need not keep a history in memory.
		if (!this.#hasErasure) {
			const erasures = audit.entries({ types: ["erasure.ordered"], from: this.#searched, to });
			this.#hasErasure = (await Array.fromAsync(erasures)).length > 0;
			this.#searched = to;
		}
		if (!this.#hasErasure) return this.#warnings;

		const added = await Array.fromAsync(audit.entries({ types: DESCENT_TYPES, from: this.#read, to }));
		if (added.length === 0) return this.#warnings;

		const stored = await jobs.list();
		for (const entry of added) this.#history.add(entry);
		this.#read = to;
		// The log learns a job's starting model only when somebody reads the registers (descent.ts).
		for (const { id, modelConfig } of stored) {
			const job = this.#history.jobs.get(id);
			if (job !== undefined && typeof modelConfig.start === "string") job.start = modelConfig.start;
		}
		this.#warnings = warningsIn(this.#history);
		return this.#warnings;
	}
}

function warningsIn(history: History): Map<string, string> {
	const reached = erasureRecords(history).flatMap(({ dataset, orderedAt, jobs }) =>
		jobs.map((job) => ({ ...job, dataset, orderedAt })),
	);
	// The first erasure that reached a job is the one to name.
	const affected = new Map(reached.toReversed().map((one) => [one.job, one]));
	return new Map(
		[...affected].map(([id, job]) => {
			const subject = job.model === null ? "The result" : "The model";
			const verb = job.how === "unknown_start" ? "started from a model that may contain" : "contains";
			const records = `records of ${job.dataset} that were erased on ${dayOf(job.orderedAt)}`;
			return [id, `${subject} ${verb} ${records}. ${replacementText(job, affected)}`];
		}),
	);
}

/** A later erasure may have reached the replacement too. */
function replacementText({ retraining }: AffectedJob, affected: ReadonlyMap<string, AffectedJob>): string {
	if (retraining === null) return "It has no replacement yet.";

	const job = retraining.job.slice(0, 12);
	if (retraining.state !== "completed")
		return `It has no replacement here yet (retraining job ${job}: ${retraining.state}).`;
	const next = affected.get(retraining.job);
	return next === undefined ? `Use its replacement, job ${job}.` : replacementText(next, affected);
}
