/** The jobs that this node knows, with a runtime, closed or set aside, and the ways to look them up. */

import type { PeerId } from "../../crypto/primitives/identity.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import { findEvaluatedJob } from "../../src/jobs/traits.ts";
import { isFinal } from "../api/jobs/jobEnds.ts";
import type { UnstartedJob } from "./admission/proposalLimits.ts";
import type { StudyNotes } from "./admission/studyNotes.ts";
import { noSuchJob } from "./formerJobs.ts";
import type { JobsOptions } from "./jobsOptions.ts";
import { hasExactResult } from "./runtime/jobDisclosure.ts";
import type { JobRuntime } from "./runtime/jobRuntime.ts";
import type { ClosedJob, ClosedJobs } from "./state/closedJobs.ts";
import type { JobStates } from "./state/jobStates.ts";
import type { SetAsideJobs } from "./state/setAsideJobs.ts";

interface Parts {
	readonly states: JobStates;
	readonly closed: ClosedJobs;
	readonly setAside: SetAsideJobs;
	readonly notes: StudyNotes;
}

export interface OpenProposal {
	readonly jobId: string;
	readonly name: string;
	readonly submitter: PeerId;
	readonly createdAt: string;
	readonly expiryMs: number | undefined;
}

/** What is known of a completed job without reading it. */
export interface CompletedJob {
	readonly jobId: string;
	readonly dataset: string;
	readonly technique: string;
	readonly createdAt: string;
	/** The job that trained the first model that this one evaluates. */
	readonly evaluated: string | undefined;
}

export function completedJobOf({
	jobId,
	spec,
	proposal,
}: Pick<JobRuntime, "jobId" | "spec"> & { readonly proposal: { readonly createdAt: string } }): CompletedJob {
	const evaluated = findEvaluatedJob(traitsOf(spec));
	return {
		jobId,
		dataset: spec.data.set,
		technique: spec.technique,
		createdAt: proposal.createdAt,
		evaluated,
	};
}

/** A list's order must not depend on which jobs happen to be closed. */
function oldestFirst(one: { readonly createdAt: string }, other: { readonly createdAt: string }): number {
	return Date.parse(one.createdAt) - Date.parse(other.createdAt);
}

export class KnownJobs {
	readonly #options: JobsOptions;
	readonly #parts: Parts;
	readonly #jobs = new Map<string, JobRuntime>();

	constructor(options: JobsOptions, parts: Parts) {
		this.#options = options;
		this.#parts = parts;
	}

	add(job: JobRuntime): void {
		this.#jobs.set(job.jobId, job);
	}

	delete(jobId: string): void {
		this.#jobs.delete(jobId);
	}

	get(jobId: string): JobRuntime | undefined {
		return this.#jobs.get(jobId);
	}

	/** Returns the jobs that have a runtime, oldest first. */
	all(): JobRuntime[] {
		return [...this.#jobs.values()];
	}

	/** Returns the notes of the closed jobs that have not been opened again. */
	closed(): ClosedJob[] {
		return this.#parts.closed.all().filter(({ summary }) => !this.#jobs.has(summary.id));
	}

	/** Whether any job id starts with this prefix. */
	has(prefix: string): boolean {
		return this.matching(prefix).length > 0;
	}

	matching(prefix: string): string[] {
		return [...this.#readable(prefix), ...this.#parts.setAside.matching(prefix)];
	}

	/** Whether the job with this whole id is open or closed, and not set aside. */
	isReadable(jobId: string): boolean {
		return this.#jobs.has(jobId) || this.#parts.closed.get(jobId) !== undefined;
	}

	#readable(prefix: string): string[] {
		if (this.isReadable(prefix)) return [prefix];
		const ids = [...this.#jobs.keys(), ...this.closed().map(({ summary }) => summary.id)];
		return ids.filter((jobId) => jobId.startsWith(prefix));
	}

	/**
	 * Returns the job id that starts with this prefix.
	 * @throws AlthingError `job.not_found` unless exactly one matches
	 */
	idOf(prefix: string): string {
		const found = this.#readable(prefix);
		const [only] = found;
		if (only === undefined) this.#parts.setAside.refuse(prefix);
		if (only === undefined || found.length > 1) throw noSuchJob(prefix, found.length);
		return only;
	}

	get running(): number {
		return [...this.#jobs.keys()].filter((jobId) => this.#parts.states.isRunning(jobId)).length;
	}

	completed(): CompletedJob[] {
		const open = this.all()
			.filter(({ jobId }) => this.#parts.states.of(jobId) === "completed")
			.map(completedJobOf);
		const closed = this.closed().flatMap(
			({ summary: { id, state, dataset, technique, createdAt }, evaluated }) =>
				state === "completed" ? { jobId: id, dataset, technique, createdAt, evaluated } : [],
		);
		return [...closed, ...open].sort(oldestFirst);
	}

	/** Returns the ids of the jobs that used a dataset, oldest first, and then those that are set aside. */
	using(dataset: string): string[] {
		const open = this.all().map(({ jobId, spec, proposal }) => ({
			id: jobId,
			dataset: spec.data.set,
			createdAt: proposal.createdAt,
		}));
		const isOfDataset = (job: { dataset?: string | undefined }) => job.dataset === dataset;
		const readable = [...this.closed().map(({ summary }) => summary), ...open].filter(isOfDataset);
		return [...readable.sort(oldestFirst), ...this.#parts.setAside.list().filter(isOfDataset)].map(
			({ id }) => id,
		);
	}

	/** The dataset of each job that has started with this organization's records and has an exact disclosure. */
	datasetsWithExactResults(): string[] {
		const restored = this.all()
			.filter(hasExactResult)
			.map((job) => job.spec.data.set);
		const closed = this.closed().flatMap((job) => (job.hasExactResult ? job.summary.dataset : []));
		return [...closed, ...restored, ...this.#parts.setAside.withExactResults().map(({ dataset }) => dataset)];
	}

	/** Returns the ids of a dataset's jobs that an abort would stop. */
	abortable(dataset: string): string[] {
		return this.using(dataset).filter((jobId) => !isFinal(this.#parts.states.of(jobId)));
	}

	/** Returns what the limits on exact results count, as arguments for {@link otherExactJobs}. */
	exactJobs() {
		const { budgets, former } = this.#options;
		const { jobs = [], unreadable = [] } = former?.withExactResults() ?? {};
		const known = {
			ledger: budgets.ledger,
			isUnattributed: (dataset: string, jobId: string) => budgets.ledger.isUnattributed(dataset, jobId),
			wholeOf: (jobId: string) => this.#parts.notes.wholeOf(jobId),
			setAside: [...unreadable, ...this.#parts.setAside.withExactResults()],
			knownSince: (jobId: string) => this.#parts.states.knownSince(jobId) ?? former?.knownSince(jobId),
		};
		const closed = this.#parts.closed.exactJobs().filter(({ jobId }) => !this.#jobs.has(jobId));
		return [[...jobs, ...closed, ...this.#jobs.values()], known] as const;
	}

	/** Returns the jobs that have neither started nor ended. */
	openProposals(): OpenProposal[] {
		return this.all()
			.filter(
				({ jobId, agreement }) => agreement.started === undefined && !this.#parts.states.hasEnded(jobId),
			)
			.map(({ jobId, spec: { name }, proposal: { submitter, createdAt }, expiryMs }) => ({
				jobId,
				name,
				submitter,
				createdAt,
				expiryMs,
			}));
	}

	/** Returns a member's unstarted jobs, oldest first. */
	unstartedOf(submitter: PeerId): UnstartedJob[] {
		// A successor inherits the count, so that replacing an identity does not reset the limit.
		const { ledger } = this.#options.budgets;
		return this.all()
			.filter(({ agreement }) => agreement.started === undefined)
			.filter(({ proposal }) => ledger.seatOf(proposal.submitter) === ledger.seatOf(submitter))
			.map(({ jobId, arrivedMs }) => {
				const atMs =
					this.#parts.states.of(jobId) === "expired" ? arrivedMs : this.#parts.states.endedMs(jobId);
				return { jobId, ...(this.#parts.states.hasEnded(jobId) ? { ended: { atMs } } : {}) };
			});
	}
}
