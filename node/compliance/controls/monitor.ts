/**
 * Keeps the assessment of the whole log current: reads new entries, observes the node, and publishes state
 * changes.
 */

import { setImmediate } from "node:timers/promises";
import { type ControlState, LAWS, type Law } from "../../../src/audit/declarations/laws.ts";
import type { Entry } from "../../../src/audit/entry.ts";
import { assessEvidence } from "../../../src/compliance/assess.ts";
import { type Assessment, type Scope, stateText } from "../../../src/compliance/assessment.ts";
import { nextDeadlineMs } from "../../../src/compliance/evidence/deadlines.ts";
import { Evidence } from "../../../src/compliance/evidence/evidence.ts";
import { isEnd } from "../../api/jobs/jobEnds.ts";
import type { JobState } from "../../api/jobs/jobs.ts";
import { oneAtATime } from "../../api/oneAtATime.ts";
import { complianceRecordsIn, recordsOf } from "./jobRecords.ts";
import { LogReader } from "./logReader.ts";
import { Observer } from "./observer.ts";
import type { ControlParts } from "./parts.ts";

export class Monitor {
	/** The evidence from the whole log, as of the last refresh. */
	readonly evidence = new Evidence();
	readonly #parts: ControlParts;
	readonly #stopping: AbortSignal;
	readonly #reader: LogReader;
	readonly #observer: Observer;
	/** The last published state of each control, including those from before a restart. */
	readonly #told: Record<string, ControlState> = {};
	/** Jobs that may lack compliance records, with the log index at which each ended. */
	readonly #ended = new Map<string, number>();
	#hasOlderJobs = false;
	readonly #inTurn = oneAtATime();

	constructor(parts: ControlParts, stopping: AbortSignal) {
		this.#parts = parts;
		this.#stopping = stopping;
		this.#reader = new LogReader(parts.store.audit, (entry) => this.#take(entry));
		this.#observer = new Observer(parts, this.evidence);
	}

	/** The wall-clock time of the next expiry, or Infinity if nothing will expire. */
	get nextDeadlineMs(): number {
		return this.#reader.integrity.verified ? nextDeadlineMs(this.evidence) : Infinity;
	}

	/**
	 * Refreshes the assessment.
	 * @param isAsked whether a caller is waiting, in which case recent observations are repeated too
	 */
	refresh(isAsked: boolean): Promise<void> {
		return this.#inTurn(async () => {
			await this.#reader.catchUp(this.#stopping);
			if (this.#reader.integrity.verified) await this.#observer.observe(isAsked);
			// An assessment reads time only from the log, so a passed deadline needs an entry.
			if (this.nextDeadlineMs <= Date.now())
				await this.#parts.store.audit.append({ type: "compliance.due", facts: {} });
			await this.#reader.catchUp(this.#stopping);
			await this.#tellChanges();
			await this.#recordEndedJobs();
		});
	}

	/** Resolves when no refresh is under way. */
	async settled(): Promise<void> {
		await this.#inTurn(() => {});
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

	#assessKnown(laws: readonly Law[], scope: Scope): Assessment {
		return assessEvidence(this.evidence, { laws, scope, integrity: this.#reader.integrity });
	}

	#take(entry: Entry): void {
		this.evidence.add(entry);
		if (entry.type === "compliance.changed") Object.assign(this.#told, entry.facts.states);
		if (entry.type === "job.ended" && entry.job !== undefined) this.#ended.set(entry.job, entry.index);
		if (entry.type === "log.began") this.#hasOlderJobs = entry.facts.earlierRecords > 0;
	}

	async #tellChanges(): Promise<void> {
		const changes = this.#assessKnown(LAWS, {})
			.laws.flatMap(({ controls }) => controls)
			.map(({ id, title, state }) => ({
				control: id,
				state,
				before: this.#told[id] ?? "too_little_evidence",
				message: `${id} (${title}): ${stateText(state)}`,
			}))
			.filter(({ state, before }) => state !== before);
		if (changes.length === 0) return;
		const states = Object.fromEntries(changes.map(({ control, state }) => [control, state]));
		await this.#parts.store.audit.append({ type: "compliance.changed", facts: { states } });
		Object.assign(this.#told, states);
		for (const data of changes) this.#parts.publish({ type: "compliance.control", data });
	}

	async #recordEndedJobs(): Promise<void> {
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
		}
	}
}
