/** Decides when the ledger is audited unasked: after work on records, and daily. Running jobs never hold it off. */
import { once } from "node:events";
import { DAY_MS, type Evidence } from "#src/compliance/evidence/evidence.ts";
import { reportedByWatch } from "../../audit/checkWatch.ts";
import type { ControlParts } from "./parts.ts";

/** The share of the node's time that automatic audits may use, unless that would mean a longer pause than below. */
const TIME_SHARE = 0.01;
/** It is also the interval while jobs run and none ends, and after a failure. */
const LONGEST_PAUSE_MS = 10 * 60_000;
/** How long an assessment waits for an audit. The first audit of a long journal goes on in the background. */
const PATIENCE_MS = 10_000;

export class AuditSchedule {
	readonly #parts: Pick<ControlParts, "audits" | "runningJobs">;
	readonly #known: Evidence;
	readonly #stopping: AbortSignal;
	#auditing: Promise<void> | undefined;
	/** On the monotonic clock: the earliest time of the next audit, and the same while jobs run. */
	#nextMs = 0;
	#nextBusyMs = performance.now() + LONGEST_PAUSE_MS;

	/** @param known the evidence from the whole log, which must be current whenever a method is called */
	constructor(parts: Pick<ControlParts, "audits" | "runningJobs">, known: Evidence, stopping: AbortSignal) {
		this.#parts = parts;
		this.#known = known;
		this.#stopping = stopping;
	}

	/** The time until the next audit may start, or Infinity if none is due. */
	get dueInMs(): number {
		if (!this.#isDue()) return Infinity;
		return (this.#parts.runningJobs() > 0 ? this.#nextBusyMs : this.#nextMs) - performance.now();
	}

	/** Lets the next audit start although other jobs run, because the job's compliance record depends on it. */
	noteJobEnded(): void {
		this.#nextBusyMs = this.#nextMs;
	}

	/**
	 * Starts an audit if one is due, and waits a while for it. Never rejects.
	 * @param isAsked whether a caller is waiting, for whom an idle node does not pause
	 */
	async auditIfDue(isAsked: boolean): Promise<void> {
		const dueInMs = this.dueInMs;
		const isWanted = isAsked && dueInMs < Infinity && this.#parts.runningJobs() === 0;
		if (this.#auditing === undefined && (dueInMs <= 0 || isWanted)) this.#auditing = this.#audit();
		else if (!isAsked || this.#auditing === undefined) return;

		await Promise.race([this.#auditing, once(AbortSignal.timeout(PATIENCE_MS), "abort")]);
	}

	/** Resolves when no audit is under way. */
	async settled(): Promise<void> {
		await this.#auditing;
	}

	async #audit(): Promise<void> {
		const startMs = performance.now();
		this.#nextMs = startMs + LONGEST_PAUSE_MS;
		this.#nextBusyMs = this.#nextMs;

		await this.#parts.audits.auditNew(this.#stopping).then(() => {
			this.#nextMs = startMs + Math.min(LONGEST_PAUSE_MS, (performance.now() - startMs) / TIME_SHARE);
		}, reportedByWatch);
		this.#auditing = undefined;
	}

	#isDue(): boolean {
		const known = this.#known;
		const [last, before] = known.all("observed.ledger").slice(-2).reverse();
		const { differences = 0, overdrawn = 0, logSize = 0 } = last?.facts ?? {};
		// A query in progress looks like a difference, so a new difference triggers a second audit.
		if (differences > 0 && !before?.facts.differences) return true;
		if (overdrawn > 0 && (known.latest("budget.changed")?.index ?? -1) >= logSize) return true;
		// Not every record that the audit reads has an entry in the log.
		if (last !== undefined && Math.abs(Date.now() - Date.parse(last.time)) >= DAY_MS) return true;
		return [...known.activities.values()].some(({ worked }) => worked && worked.last.index >= logSize);
	}
}
