/**
 * The ended jobs that have no runtime. Each is a note on the journal's shelf, with what lists and limits need to know.
 * Everything else is read from its records when someone opens it.
 */
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { findEvaluatedJob } from "#src/jobs/traits.ts";
import type { JobState, JobSummary } from "../../api/jobs/jobs.ts";
import type { Journal } from "../../store/index.ts";
import { specOf } from "../runtime/agreementRecords.ts";
import { type ExactJob, mayHaveExactResult } from "../runtime/exactResults.ts";
import { hasExactResult } from "../runtime/jobDisclosure.ts";
import type { JobRuntime } from "../runtime/jobRuntime.ts";

/** A change needs a new `NOTE_WRITER` in store/journalShelf.ts. */
export interface ClosedJob {
	readonly summary: JobSummary & { readonly dataset: string };
	/** See {@link JobStates.knownSince}. */
	readonly knownSince?: string;
	readonly hasStarted: boolean;
	/** Whether members could still join. */
	readonly isOpen: boolean;
	/** Whether its agreement has a signed abort. */
	readonly hasAbort: boolean;
	/** See {@link concernedBy}. */
	readonly concerned: readonly PeerId[];
	readonly hasExactResult: boolean;
	/** The signed specification in base64, if the job counts toward the limits on exact results. */
	readonly exactSpec?: string;
	/** The job that trained the first model that this one evaluates. */
	readonly evaluated?: string;
}

/** The note of a pruned proposal. Any other note is a federation's id, followed by a {@link ClosedJob} as JSON. */
const FORGOTTEN = "forgotten";

interface ClosedJobsOptions {
	readonly self: { readonly peer: PeerId };
	readonly federationId: string;
	readonly store: { readonly journal: Pick<Journal, "shelve"> };
	readonly shelved?: ReadonlyMap<string, string> | undefined;
}

/** Returns the members that may learn that this node no longer takes part in a job. */
export function concernedBy(job: JobRuntime, state: JobState): readonly PeerId[] {
	// Members with slower clocks may have started the job, unknown to this one.
	return state === "expired" ? job.charter.members.map(({ peer }) => peer) : (job.involved ?? []);
}

/** @param job has stopped */
export function closedJobOf(job: JobRuntime, summary: JobSummary, knownSince: string | undefined): ClosedJob {
	const { spec, agreement, proposal } = job;
	const evaluated = findEvaluatedJob(traitsOf(spec));
	return {
		summary: { ...summary, dataset: spec.data.set },
		...(knownSince !== undefined && { knownSince }),
		hasStarted: agreement.started !== undefined,
		isOpen: agreement.isOpen,
		hasAbort: agreement.aborted !== undefined,
		concerned: concernedBy(job, summary.state),
		hasExactResult: hasExactResult(job),
		...(mayHaveExactResult(job) && { exactSpec: Buffer.from(proposal.spec).toString("base64") }),
		...(evaluated !== undefined && { evaluated }),
	};
}

export class ClosedJobs {
	readonly #options: ClosedJobsOptions;
	readonly #jobs = new Map<string, ClosedJob>();
	readonly #exact = new Map<string, ExactJob>();

	constructor(options: ClosedJobsOptions) {
		this.#options = options;
		const { federationId, shelved = [] } = options;
		for (const [, note] of shelved)
			if (note.startsWith(federationId)) this.keep(JSON.parse(note.slice(federationId.length)));
	}

	/** A job that has been opened again keeps its note until its state changes. */
	get(jobId: string): ClosedJob | undefined {
		return this.#jobs.get(jobId);
	}

	all(): ClosedJob[] {
		return [...this.#jobs.values()];
	}

	/** Returns those that count toward the limits on exact results. */
	exactJobs(): ExactJob[] {
		return [...this.#exact.values()];
	}

	/** Whether the job was on the shelf at start-up, as any federation's. */
	wasShelved(jobId: string): boolean {
		return this.#options.shelved?.has(jobId) === true;
	}

	wasForgotten(jobId: string): boolean {
		return this.#options.shelved?.get(jobId) === FORGOTTEN;
	}

	/** Remembers a job until the node stops. The next start reads its records. */
	keep(job: ClosedJob): void {
		const { id } = job.summary;
		this.#jobs.set(id, job);
		if (job.exactSpec === undefined) this.#exact.delete(id);
		else this.#exact.set(id, exactJobOf(job, job.exactSpec, this.#options.self.peer));
	}

	/** Remembers a job for good, so that no start reads its records. */
	async shelve(job: ClosedJob): Promise<void> {
		const { federationId, store } = this.#options;
		this.keep(job);
		await store.journal.shelve(job.summary.id, federationId + JSON.stringify(job));
	}

	/** Spares every start the records of a pruned proposal. */
	async shelveForgotten(jobId: string): Promise<void> {
		await this.#options.store.journal.shelve(jobId, FORGOTTEN);
	}

	/** Withdraws a job's note, if it has one. The journal has the withdrawal before any record that is appended later. */
	async withdraw(jobId: string): Promise<void> {
		this.#exact.delete(jobId);
		if (this.#jobs.delete(jobId)) await this.#options.store.journal.shelve(jobId, undefined);
	}
}

/** The specification is resolved only if a study's trial needs it. This version has resolved it before. */
function exactJobOf({ summary, hasStarted, isOpen }: ClosedJob, signed: string, self: PeerId): ExactJob {
	let spec: ResolvedSpecification | undefined;
	return {
		jobId: summary.id,
		self,
		countsOn: summary.dataset,
		get spec() {
			spec ??= specOf({ spec: new Uint8Array(Buffer.from(signed, "base64")) });
			return spec;
		},
		proposal: { submitter: summary.proposer },
		agreement: {
			ownResponse: summary.decision === "pending" ? undefined : { accept: summary.decision === "accepted" },
			started: hasStarted ? {} : undefined,
			isOpen,
		},
	};
}
