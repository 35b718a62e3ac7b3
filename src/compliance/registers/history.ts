/**
 * Collects the history of datasets, jobs and requests in one pass over the audit log. All registers are
 * derived from it.
 */
import { ApprovalBook } from "../../audit/approvalBook.ts";
import type { Entry, EntryType } from "../../audit/entry.ts";
import type { EntryRange, Scope } from "../assessment.ts";
import { countsAsUse } from "../evidence/activity.ts";

export interface DatasetHistory {
	readonly name: string;
	/** The latest registration. Absent if the dataset was removed before the log began. */
	added?: Entry<"data.added">;
	/** The latest delivery to that registration. */
	extended?: Entry<"data.extended"> | undefined;
	removed?: Entry<"data.removed"> | undefined;
	readonly statements: Entry<"processing.stated">[];
	/** The first restore from a backup that held the dataset. */
	restored?: Entry<"backup.restored">;
}

/** A job that went on after a backup, of which the restored node knows from a member's report. */
export interface Missed {
	readonly reported: Entry<"backup.job_missed">;
	readonly restored: Entry<"backup.restored">;
}

/** The history of a job, or of a local query or tuning run. */
export interface JobHistory {
	readonly id: string;
	dataset?: string | undefined;
	proposed?: Entry<"job.proposed">;
	decided?: Entry<"job.accepted" | "job.refused">;
	ended?: Entry<"job.ended"> | undefined;
	use?: Entry<"data.used">;
	/** The first entry that shows the job using this organization's records, or the restore before which it did. */
	firstUse?: Entry;
	/** Whether this organization contributed no records, and only received the results. */
	isOnlyReceived?: true;
	/** Every organization that ever participated or received the results, by peer id. */
	readonly participants: Map<string, string>;
	/** The peer ids under which this node is among the participants. A restore gives it another. */
	readonly ownPeers: Set<string>;
	/** The restore from a backup in which the job was unfinished. */
	restored?: Entry<"backup.restored"> | undefined;
	missed?: Missed;
	/** The hash of the job's starting model. */
	start?: string;
	model?: Entry<"model.recorded">;
	/** The latest job that retrains this one after an erasure. */
	retraining?: Entry<"erasure.retraining">;
	mechanism?: string;
	epsilonSpent?: number | undefined;
	/** The job's latest charge. */
	charged?: Entry<"budget.charged">;
	readonly exports: Entry<"model.exported">[];
	/** The job's first and last entries within the period, if it has any. */
	active?: { readonly first: Entry; last: Entry };
	/** The number of results in the period that this node contributed to. */
	releases: number;
}

export interface RequestHistory {
	readonly received: Entry<"request.received">;
	extended?: Entry<"request.extended">;
	closed?: Entry<"request.closed">;
}

export const REQUEST_TYPES = ["request.received", "request.extended", "request.closed"] as const;

/** The entry types needed to trace which models contain which datasets. */
export const DESCENT_TYPES = [
	"data.added",
	"data.extended",
	"data.used",
	"data.removed",
	"job.proposed",
	"job.accepted",
	"job.refused",
	"job.started",
	"job.ended",
	"model.continued",
	"model.recorded",
	"model.exported",
	"erasure.ordered",
	"erasure.retraining",
	"backup.restored",
	"backup.job_missed",
] as const;

/** The entry types that record a job's activity, as opposed to later annotations. */
const ACTIVE_TYPES: readonly EntryType[] = [
	"job.proposed",
	"job.accepted",
	"job.refused",
	"job.started",
	"job.ended",
	"data.used",
	"budget.charged",
	"release.made",
	"backup.job_missed",
];

export class History {
	readonly scope: Scope;
	readonly datasets = new Map<string, DatasetHistory>();
	readonly jobs = new Map<string, JobHistory>();
	readonly requests = new Map<string, RequestHistory>();
	readonly approvals = new ApprovalBook();
	readonly erasures: Entry<"erasure.ordered">[] = [];
	/** Jobs by the hash of their model after any round. Without noise, several jobs may share a hash. */
	readonly makers = new Map<string, Set<string>>();
	/** The latest charge of each account. A repeated one states no total, and is passed over. */
	readonly lastCharges = new Map<string, Entry<"budget.charged">>();
	/** The restores from backups that were taken before the end of the period. */
	readonly restores: Entry<"backup.restored">[] = [];
	readonly #formerPeers = new Set<string>();
	readonly #parents = new Map<string, string>();
	/** Undefined also if its backup was taken after the period. */
	#latestRestore: Entry<"backup.restored"> | undefined;
	began: Entry<"log.began"> | undefined;
	node: Entry<"node.started"> | undefined;
	charter: Entry<"charter.changed"> | undefined;

	constructor(scope: Scope = {}) {
		this.scope = scope;
	}

	/**
	 * Adds the next entry, in log order. Entries at or after the end of the period are ignored, unless they show that
	 * the log lacks a part of the period.
	 */
	add(entry: Entry): void {
		this.#addOfRestore(entry);
		if (this.#isAfterPeriod(entry.time)) return;
		this.#addOfNode(entry);
		this.approvals.add(entry);
		if (entry.dataset !== undefined) this.#addOfDataset(entry.dataset, entry);
		if (entry.job !== undefined) this.#addOfJob(entry.job, entry);
	}

	/** Returns a dataset's budget account. Datasets with the same records share one account. */
	accountOf(dataset: string): string {
		return this.datasets.get(dataset)?.added?.facts.account ?? dataset;
	}

	isBeforePeriod({ time }: Entry): boolean {
		return this.scope.from !== undefined && Date.parse(time) < Date.parse(this.scope.from);
	}

	/** Whether a job is in scope, regardless of when it ran. */
	covers({ id, dataset, proposed }: JobHistory): boolean {
		const { job = id, federation } = this.scope;
		return (
			job === id &&
			(federation === undefined || federation === proposed?.facts.federationId) &&
			this.isInAccount(dataset)
		);
	}

	jobsInScope(): JobHistory[] {
		return [...this.jobs.values()].filter((job) => job.active !== undefined && this.covers(job));
	}

	datasetsInScope(): DatasetHistory[] {
		const isOfJobs = this.scope.job !== undefined || this.scope.federation !== undefined;
		const used = new Set(this.jobsInScope().map(({ dataset }) => dataset));
		return [...this.datasets.values()].filter(({ name, removed }) =>
			isOfJobs ? used.has(name) : this.isInAccount(name) && !(removed && this.isBeforePeriod(removed)),
		);
	}

	/** Whether a dataset is at or below the scope's account. */
	isInAccount(dataset: string | undefined): boolean {
		const { account } = this.scope;
		if (account === undefined || dataset === undefined) return account === undefined;
		const above = new Set([this.accountOf(dataset)]);
		for (const below of above) above.add(this.#parents.get(below) ?? below);
		return above.has(this.accountOf(account));
	}

	#isAfterPeriod(time: string): boolean {
		return this.scope.to !== undefined && Date.parse(time) >= Date.parse(this.scope.to);
	}

	#addOfRestore(entry: Entry): void {
		if (entry.type === "backup.restored") {
			this.#formerPeers.add(entry.facts.formerPeer);
			this.#latestRestore = this.#isAfterPeriod(entry.facts.takenAt) ? undefined : entry;
			if (this.#latestRestore === undefined) return;

			this.restores.push(entry);
			for (const dataset of this.datasets.values())
				if (dataset.removed === undefined) dataset.restored ??= entry;
			for (const job of this.jobs.values()) {
				// The restores of earlier builds logged no end for the jobs that were running. A failed job can be resumed.
				const couldRun = job.ended === undefined ? job.firstUse : job.ended.facts.state === "failed";
				if (job.proposed && couldRun) job.restored ??= entry;
			}
		} else if (entry.type === "job.ended" && entry.facts.code === "job.restored") {
			const job = this.jobs.get(entry.job ?? "");
			if (job !== undefined) job.restored ??= this.#latestRestore;
		}
	}

	/** A former identity that takes part beside the present one is another node, which may be in other hands. */
	#addParticipants(job: JobHistory, { facts }: Entry<"job.started">): void {
		const self = this.node?.facts.peer;
		const { recipient } = facts;
		const participants = recipient === undefined ? facts.participants : [...facts.participants, recipient];
		const takesPart = participants.some(({ peer }) => peer === self);
		for (const { peer, organization } of participants) {
			job.participants.set(peer, organization);
			if (takesPart ? peer === self : this.#formerPeers.has(peer)) job.ownPeers.add(peer);
		}
		if (recipient !== undefined && job.ownPeers.has(recipient.peer)) job.isOnlyReceived = true;
	}

	#addOfNode(entry: Entry): void {
		if (entry.type === "log.began") this.began ??= entry;
		else if (entry.type === "node.started") this.node = entry;
		else if (entry.type === "charter.changed") this.charter = entry;
		else if (entry.type === "request.received") this.requests.set(entry.facts.reference, { received: entry });
		else if (entry.type === "request.extended" || entry.type === "request.closed") {
			const request = this.requests.get(entry.facts.reference);
			if (request === undefined) return;
			if (entry.type === "request.closed") request.closed = entry;
			else request.extended = entry;
		} else if (entry.type === "budget.changed") {
			const { account = entry.dataset, parent } = entry.facts.details;
			if (typeof account === "string" && typeof parent === "string") this.#parents.set(account, parent);
		}
	}

	#addOfDataset(name: string, entry: Entry): void {
		if (entry.type === "data.added")
			Object.assign(this.#dataset(name), { added: entry, extended: undefined, removed: undefined });
		else if (entry.type === "data.extended") this.#dataset(name).extended = entry;
		else if (entry.type === "data.removed") this.#dataset(name).removed = entry;
		else if (entry.type === "processing.stated") this.#dataset(name).statements.push(entry);
		else if (entry.type === "erasure.ordered") this.erasures.push(entry);
		else if (entry.type === "budget.charged" && !entry.facts.repeatsCharge)
			this.lastCharges.set(this.accountOf(name), entry);
	}

	#addOfJob(id: string, entry: Entry): void {
		const job = this.#job(id);
		job.dataset ??= entry.dataset;
		const isActive = ACTIVE_TYPES.includes(entry.type) && !this.isBeforePeriod(entry);
		if (isActive) job.active = { first: job.active?.first ?? entry, last: entry };
		switch (entry.type) {
			case "job.proposed":
				job.proposed ??= entry;
				break;
			case "job.accepted":
			case "job.refused":
				job.decided = entry;
				break;
			case "job.started":
				this.#addParticipants(job, entry);
				break;
			case "job.ended":
				job.ended = entry;
				break;
			case "data.used":
				job.use = entry;
				job.firstUse ??= entry;
				// It was resumed.
				if (job.ended?.facts.state !== "completed") job.ended = undefined;
				break;
			case "budget.charged":
				job.firstUse ??= entry;
				job.mechanism = entry.facts.mechanism;
				job.charged = entry;
				break;
			case "release.made":
				job.epsilonSpent = entry.facts.epsilonSpent ?? job.epsilonSpent;
				if (isActive && entry.facts.contributed) job.releases++;
				break;
			case "model.continued":
				job.start = entry.facts.start;
				break;
			case "model.recorded":
				job.model = entry;
				if (!job.isOnlyReceived) job.firstUse ??= entry;
				this.makers.set(entry.facts.hash, (this.makers.get(entry.facts.hash) ?? new Set<string>()).add(id));
				break;
			case "model.exported":
				job.exports.push(entry);
				break;
			case "erasure.retraining":
				this.#job(entry.facts.replaces).retraining = entry;
				break;
			case "backup.job_missed":
				this.#addMissed(job, entry);
				break;
		}
	}

	#addMissed(job: JobHistory, reported: Entry<"backup.job_missed">): void {
		const restored = this.restores.at(-1);
		if (restored === undefined) return;

		job.missed = { reported, restored };
		// Its charges are logged late. What was stated or erased since the restore came after its use of the records.
		const isKnown = job.firstUse !== undefined && job.firstUse.index < restored.index;
		if (!isKnown && countsAsUse(reported)) job.firstUse = restored;
	}

	#dataset(name: string): DatasetHistory {
		return this.datasets.getOrInsert(name, { name, statements: [] });
	}

	#job(id: string): JobHistory {
		return this.jobs.getOrInsertComputed(id, () => ({
			id,
			participants: new Map(),
			ownPeers: new Set(),
			exports: [],
			releases: 0,
		}));
	}
}

export async function historyOf(
	entries: AsyncIterable<Entry> | Iterable<Entry>,
	scope?: Scope,
): Promise<History> {
	const history = new History(scope);
	for await (const entry of entries) history.add(entry);
	return history;
}

/** Returns the index ranges of the entries that are defined. */
export function cited(entries: readonly (Entry | undefined)[]): EntryRange[] {
	return joined(
		entries.flatMap((entry) => (entry === undefined ? [] : [[entry.index, entry.index] as const])),
	);
}

/** Sorts ranges and merges those that touch. */
export function joined(ranges: readonly EntryRange[]): EntryRange[] {
	const result: [number, number][] = [];
	for (const [first, last] of ranges.toSorted(([a], [b]) => a - b)) {
		const before = result.at(-1);
		if (before !== undefined && first <= before[1] + 1) before[1] = Math.max(before[1], last);
		else result.push([first, last]);
	}
	return result;
}
