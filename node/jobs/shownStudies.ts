/** Compares each study with those that this node has shown of the same records, once, and remembers the outcome. */

import { hasCode } from "#crypto/error.ts";
import type { StudyAnswer } from "#src/techniques/study/contract/answer.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { type Comparisons, compareAnalyses } from "#src/techniques/study/results/comparisons.ts";
import { oneAtATime } from "../api/oneAtATime.ts";
import type { JobsOptions } from "./jobsOptions.ts";
import type { JobRuntime } from "./runtime/jobRuntime.ts";
import type { SharedParts } from "./sharedParts.ts";

interface Parts extends Pick<SharedParts, "known" | "notes" | "setAside"> {
	open(jobId: string): Promise<JobRuntime | undefined>;
}

export class ShownStudies {
	readonly #options: Pick<JobsOptions, "budgets" | "log">;
	readonly #parts: Parts;
	readonly #parsed = new Map<string, Comparisons>();
	readonly #inTurn = oneAtATime();

	constructor(options: Pick<JobsOptions, "budgets" | "log">, parts: Parts) {
		this.#options = options;
		this.#parts = parts;
	}

	/** Resolves once the outcome is durable, so that nothing is shown that a restart could change. */
	async compare(job: JobRuntime, answer: object | undefined): Promise<Comparisons | undefined> {
		if (job.spec.technique !== "study" || answer === undefined) return undefined;
		return this.#inTurn(async () => {
			const unread = this.#isNoted(job.jobId) ? undefined : await this.#noteCompleted(job.spec.data.set);
			if (!this.#isNoted(job.jobId)) await this.#note(job, answer, unread);
			return this.#read(job.jobId);
		});
	}

	/** Another node may have shown them, so all take them in the order of proposal. Returns the first that cannot be read. */
	async #noteCompleted(own: string): Promise<string | undefined> {
		const { known, notes, setAside, open } = this.#parts;
		const hasPart = (jobId: string) => Number(notes.of(jobId).part !== undefined);
		const lost = setAside.withExactResults().filter(({ state }) => state === "completed");
		const studies = [...known.completed(), ...lost.map((one) => ({ ...one, jobId: one.id }))]
			.filter(({ jobId, technique }) => technique === "study" && !this.#isNoted(jobId))
			.filter(({ dataset }) => this.#haveSameRecords(dataset, own))
			.sort((a, b) => a.createdAt.localeCompare(b.createdAt) || hasPart(a.jobId) - hasPart(b.jobId));
		let unread: string | undefined;
		for (const { jobId } of studies) {
			try {
				const job = await open(jobId);
				await job?.wake();
				const answer = job?.run?.view().answer;
				if (answer !== undefined) await this.#note(job!, answer, unread);
				else if (job === undefined || job.lastError !== undefined) unread ??= jobId;
			} catch (error) {
				if (hasCode(error, "rpc.stopping") || this.#isNoted(jobId)) throw error;
				this.#options.log.error({ job: jobId, err: error }, "could not compare the study with later ones");
				unread ??= jobId;
			}
		}
		return unread;
	}

	async #note({ jobId, spec }: JobRuntime, answer: object, unread: string | undefined): Promise<void> {
		const { notes } = this.#parts;
		const shown = notes.listShown();
		const earlier = shown
			.filter(({ dataset }) => this.#haveSameRecords(dataset, spec.data.set))
			.map(({ job }) => ({
				job,
				comparisons: this.#read(job),
				isPart: notes.wholeOf(job) === notes.wholeOf(jobId),
			}));
		const comparisons = JSON.stringify(
			compareAnalyses(spec as ResolvedStudyJob, (answer as StudyAnswer).analyses, earlier, unread),
			(_, value) => (typeof value === "number" && !Number.isFinite(value) ? String(value) : value),
		);
		await notes.add(jobId, { shown: { dataset: spec.data.set, turn: shown.length, comparisons } });
	}

	#read(jobId: string): Comparisons {
		return this.#parsed.getOrInsertComputed(jobId, () =>
			JSON.parse(this.#parts.notes.of(jobId).shown!.comparisons, (key, value) =>
				["low", "high", "records"].includes(key) ? Number(value) : value,
			),
		);
	}

	#isNoted(jobId: string): boolean {
		return this.#parts.notes.of(jobId).shown !== undefined;
	}

	#haveSameRecords(...datasets: string[]): boolean {
		const { ledger } = this.#options.budgets;
		return new Set(datasets.map((name) => ledger.account(name)?.id ?? name)).size === 1;
	}
}
