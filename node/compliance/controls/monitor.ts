/**
 * Keeps the assessment of the whole log current: reads new entries, observes the node, and publishes state
 * changes.
 */

import { setImmediate } from "node:timers/promises";
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { type ControlState, LAWS, type Law } from "#src/audit/declarations/laws.ts";
import type { Entry } from "#src/audit/entry.ts";
import { type FrontierState, rootOfSubtrees } from "#src/audit/tree/frontier.ts";
import { frontierAt } from "#src/audit/tree/proofs.ts";
import { assessEvidence } from "#src/compliance/assess.ts";
import type { Assessment, Scope } from "#src/compliance/assessment.ts";
import { nextDeadlineMs } from "#src/compliance/evidence/deadlines.ts";
import { Evidence, type EvidenceState } from "#src/compliance/evidence/evidence.ts";
import { inWords } from "#src/jobs/results/presentation.ts";
import { isEnd } from "../../api/jobs/jobEnds.ts";
import type { JobState } from "../../api/jobs/jobs.ts";
import { oneAtATime } from "../../api/oneAtATime.ts";
import type { OnProgress } from "../../audit/checkWatch.ts";
import { StoredCache } from "../../audit/storedCache.ts";
import { AuditSchedule } from "./auditSchedule.ts";
import { complianceRecordsIn, recordsOf } from "./jobRecords.ts";
import { LogReader } from "./logReader.ts";
import { Observer } from "./observer.ts";
import type { ControlParts } from "./parts.ts";

/** Increment it whenever {@link Snapshot}, or what evidence keeps of an entry, changes. */
const SNAPSHOT_FORMAT = 1;
/** A snapshot is written after this many entries, so a start reads at most about this many. */
const SNAPSHOT_ENTRIES = 2048;

/** What a monitor has learned from the first entries of the log, whose ended jobs all have their records. */
interface Snapshot {
	readonly read: FrontierState;
	readonly evidence: EvidenceState;
	readonly told: Record<string, ControlState>;
}

export class Monitor {
	/** The evidence from the whole log, as of the last refresh. */
	readonly evidence: Evidence;
	readonly #parts: ControlParts;
	readonly #stopping: AbortSignal;
	readonly #reader: LogReader;
	readonly #observer: Observer;
	readonly #audits: AuditSchedule;
	/** The last published state of each control, including those from before a restart. */
	readonly #told: Record<string, ControlState>;
	/** Jobs that may lack compliance records, with the log index at which each ended. */
	readonly #ended = new Map<string, number>();
	#hasOlderJobs = false;
	#snapshotSize: number;
	/** The latest assessment of all laws without a scope, which most refreshes and calls would repeat. */
	#whole: Assessment | undefined;
	readonly #inTurn = oneAtATime();

	private constructor(parts: ControlParts, stopping: AbortSignal, snapshot: Snapshot | undefined) {
		this.evidence = snapshot === undefined ? new Evidence() : Evidence.fromState(snapshot.evidence);
		this.#parts = parts;
		this.#stopping = stopping;
		this.#reader = new LogReader(parts.store.audit, (entry) => this.#take(entry), snapshot?.read);
		this.#observer = new Observer(parts, this.evidence, stopping);
		this.#audits = new AuditSchedule(parts, this.evidence, stopping);
		this.#told = snapshot?.told ?? {};
		this.#snapshotSize = this.evidence.logSize;
	}

	/** Continues from the stored snapshot, if the log begins with the entries that it was made from. */
	static async open(parts: ControlParts, stopping: AbortSignal): Promise<Monitor> {
		const { audit } = parts.store;
		const snapshot = await snapshotIn(parts).read();
		const fits = async ({ size, hashes }: FrontierState) =>
			size <= audit.size && equalBytes(rootOfSubtrees(await frontierAt(audit, size)), rootOfSubtrees(hashes));
		// Without the snapshot, the reader finds a damaged log and says so in the assessment.
		const isUsable = snapshot !== undefined && (await fits(snapshot.read).catch(() => false));
		return new Monitor(parts, stopping, isUsable ? snapshot : undefined);
	}

	/** The time until something expires or the ledger is to be audited, or Infinity. */
	get dueInMs(): number {
		if (!this.#reader.integrity.verified) return Infinity;
		return Math.min(nextDeadlineMs(this.evidence) - Date.now(), this.#audits.dueInMs);
	}

	/**
	 * Refreshes the assessment.
	 * @param isAsked whether a caller is waiting, in which case recent observations are repeated too
	 */
	refresh(isAsked: boolean): Promise<void> {
		const refresh = (onProgress: OnProgress) => this.#refresh(isAsked, onProgress);
		return this.#inTurn(() => this.#parts.watch.run("controls", refresh, this.#stopping));
	}

	/** Resolves when no refresh or audit is under way. */
	async settled(): Promise<void> {
		await this.#inTurn(() => {});
		await this.#audits.settled();
	}

	/**
	 * Returns the assessment as of the last refresh. Assessing a period requires a separate pass over the log,
	 * which `signal` aborts.
	 */
	async assess(laws: readonly Law[], scope: Scope, signal: AbortSignal): Promise<Assessment> {
		if (scope.from === undefined && scope.to === undefined)
			return this.#inTurn(async () => this.#assessKnown(laws, scope));
		const evidence = new Evidence(scope);
		const reader = new LogReader(this.#parts.store.audit, (entry) => evidence.add(entry));
		await reader.catchUp(AbortSignal.any([signal, this.#stopping]));
		return assessEvidence(evidence, { laws, scope, integrity: reader.integrity });
	}

	async #refresh(isAsked: boolean, onProgress: OnProgress): Promise<void> {
		const reader = this.#reader;
		await reader.catchUp(this.#stopping, onProgress);
		if (reader.integrity.verified) {
			await Promise.all([this.#observer.observe(isAsked), this.#audits.auditIfDue(isAsked)]);
			// An assessment reads time only from the log, so a passed deadline needs an entry.
			if (nextDeadlineMs(this.evidence) <= Date.now())
				await this.#parts.store.audit.append({ type: "compliance.due", facts: {} });
		}

		await reader.catchUp(this.#stopping, onProgress);
		await this.#tellChanges();
		await this.#recordEndedJobs(onProgress);

		if (!reader.integrity.verified || this.evidence.logSize < this.#snapshotSize + SNAPSHOT_ENTRIES) return;
		await snapshotIn(this.#parts).write({
			read: reader.read,
			evidence: this.evidence.state,
			told: this.#told,
		});
		this.#snapshotSize = this.evidence.logSize;
	}

	#assessKnown(laws: readonly Law[], scope: Scope): Assessment {
		const { evidence } = this;
		const { integrity } = this.#reader;
		const isWhole =
			LAWS.every((law) => laws.includes(law)) && Object.values(scope).every((part) => part === undefined);
		if (!isWhole || !integrity.verified) return assessEvidence(evidence, { laws, scope, integrity });

		if (this.#whole?.logSize !== evidence.logSize)
			this.#whole = assessEvidence(evidence, { laws, scope: {}, integrity });
		return this.#whole;
	}

	#take(entry: Entry): void {
		this.evidence.add(entry);
		if (entry.type === "compliance.changed") Object.assign(this.#told, entry.facts.states);
		if (entry.type === "job.ended" && entry.job !== undefined) {
			this.#ended.set(entry.job, entry.index);
			this.#audits.noteJobEnded();
		}
		if (entry.type === "log.began") this.#hasOlderJobs = entry.facts.earlierRecords > 0;
	}

	async #tellChanges(): Promise<void> {
		const changes = this.#assessKnown(LAWS, {})
			.laws.flatMap(({ controls }) => controls)
			.map(({ id, title, state }) => ({
				control: id,
				state,
				before: this.#told[id] ?? "too_little_evidence",
				message: `${id} (${title}): ${inWords(state)}`,
			}))
			.filter(({ state, before }) => state !== before);
		if (changes.length === 0) return;
		const states = Object.fromEntries(changes.map(({ control, state }) => [control, state]));
		await this.#parts.store.audit.append({ type: "compliance.changed", facts: { states } });
		Object.assign(this.#told, states);
		for (const data of changes) this.#parts.publish({ type: "compliance.control", data });
	}

	async #recordEndedJobs(onProgress: OnProgress): Promise<void> {
		const { store } = this.#parts;
		const complianceRecords = complianceRecordsIn(store);
		if (this.#hasOlderJobs)
			for await (const [job, { status }] of store.jobs.entries())
				if (isEnd(status as JobState) && !this.#ended.has(job)) this.#ended.set(job, 0);
		this.#hasOlderJobs = false;
		for (const [job, endIndex] of this.#ended) {
			await setImmediate(undefined, { signal: this.#stopping });
			// The last law's record is written last. A resumed job ends again, so it is assessed again.
			const written = await complianceRecords.get(`${job}/${LAWS.at(-1)}`);
			if (written === undefined || written.auditTrail.logSize <= endIndex)
				for (const record of recordsOf(job, this.#assessKnown(LAWS, { job }), new Date().toISOString()))
					await complianceRecords.put(record.id, record);
			this.#ended.delete(job);
			onProgress(this.evidence.logSize, this.evidence.logSize);
		}
	}
}

function snapshotIn({ store }: ControlParts): StoredCache<Snapshot> {
	return new StoredCache(store, "compliance-evidence", SNAPSHOT_FORMAT);
}
