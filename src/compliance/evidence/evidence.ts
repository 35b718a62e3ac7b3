/**
 * Collects the evidence for checks in one incremental pass over the log. Rare entries are kept. Those of
 * rounds and calls are summarized, and an observation replaces the same one before it, so memory grows only with jobs
 * and changes.
 */
import type { Entry, EntryType } from "../../audit/entry.ts";
import type { Scope } from "../assessment.ts";
import { Activity, type ActivityState, KEPT_BY_ACTIVITIES } from "./activity.ts";
import { SharedFacts } from "./sharedFacts.ts";

export const DAY_MS = 86_400_000;

const KEPT = [
	"alert.tested",
	"attestation.filed",
	"attestation.withdrawn",
	"backup.made",
	"backup.restored",
	"budget.changed",
	"charter.changed",
	"compliance.agreement",
	"compliance.applicability",
	"compliance.profile",
	"compliance.reviewed",
	"data.added",
	"data.removed",
	"data.used",
	"erasure.ordered",
	"key.changed",
	"log.alarm",
	"log.began",
	"messages.disputed",
	"model.exported",
	"node.failed",
	"node.started",
	"observed.attack",
	"observed.clock",
	"observed.connections",
	"observed.cryptography",
	"observed.dataset",
	"observed.ledger",
	"observed.storage",
	"observed.tokens",
	"peer.blamed",
	"processing.stated",
	"report.made",
	"request.closed",
	"request.extended",
	"request.received",
	"session.opened",
	"store.damaged",
	"token.created",
] as const satisfies readonly EntryType[];
export type KeptType = (typeof KEPT)[number];
const keptTypes: ReadonlySet<EntryType> = new Set(KEPT);
const compactedTypes: ReadonlySet<EntryType> = new Set([...KEPT, ...KEPT_BY_ACTIVITIES]);
/** Checks ask for the latest of these, and for the last in the period with certain facts. */
const STATES: ReadonlySet<EntryType> = new Set([
	"observed.clock",
	"observed.connections",
	"observed.cryptography",
	"observed.dataset",
	"observed.storage",
	"observed.tokens",
]);
/** The last two audits tell whether a difference is new. */
const KEPT_LEDGER_AUDITS = 2;

/** The evidence from a whole log, as plain data for structured cloning. */
export interface EvidenceState extends Pick<Evidence, "lastCalls" | "failedCalls" | "cosigned" | "period"> {
	readonly kept: ReadonlyMap<string, Entry[]>;
	readonly activities: readonly ActivityState[];
	/** The ID of the first job of each name. */
	readonly jobsByName: ReadonlyMap<string, string>;
	readonly last: Entry | undefined;
	readonly failedVerification: string | undefined;
	readonly contradiction: string | undefined;
}

export class Evidence {
	readonly #fromMs: number;
	readonly #toMs: number;
	/** Entries indexed by type, and by type and dataset. */
	readonly #kept = new Map<string, Entry[]>();
	/** The ID of the first job of each name. */
	readonly #jobsByName = new Map<string, string>();
	readonly #facts = new SharedFacts();
	#last: Entry | undefined;
	#failedVerification: string | undefined;
	#contradiction: string | undefined;
	readonly activities = new Map<string, Activity>();
	/** The latest call of each token, or job of its schedules, by token id. */
	readonly lastCalls = new Map<string, Entry>();
	/** Requests without a valid token, by hour of the period. */
	readonly failedCalls = new Map<string, { calls: number; range: [number, number] }>();
	/** The latest checkpoint that other members have signed. */
	cosigned: Entry<"log.checkpoint"> | undefined;
	/** First and last index of the period. */
	period: [number, number] | undefined;

	constructor({ from, to }: Pick<Scope, "from" | "to"> = {}) {
		this.#fromMs = from === undefined ? -Infinity : Date.parse(from);
		this.#toMs = to === undefined ? Infinity : Date.parse(to);
	}

	/** @param state a clone of the state of evidence without a period */
	static fromState(state: EvidenceState): Evidence {
		const evidence = new Evidence();
		for (const [key, entries] of state.kept) evidence.#kept.set(key, entries);
		for (const activity of state.activities)
			evidence.activities.set(activity.id, Activity.fromState(activity));
		for (const [name, id] of state.jobsByName) evidence.#jobsByName.set(name, id);
		for (const [token, entry] of state.lastCalls) evidence.lastCalls.set(token, entry);
		for (const [hour, calls] of state.failedCalls) evidence.failedCalls.set(hour, calls);
		evidence.#last = state.last;
		evidence.#failedVerification = state.failedVerification;
		evidence.#contradiction = state.contradiction;
		evidence.cosigned = state.cosigned;
		evidence.period = state.period;
		return evidence;
	}

	/** A live view of the state. Clone it before the next entry is added. */
	get state(): EvidenceState {
		return {
			kept: this.#kept,
			activities: Array.from(this.activities.values(), ({ state }) => state),
			jobsByName: this.#jobsByName,
			lastCalls: this.lastCalls,
			failedCalls: this.failedCalls,
			last: this.#last,
			failedVerification: this.#failedVerification,
			contradiction: this.#contradiction,
			cosigned: this.cosigned,
			period: this.period,
		};
	}

	/** Index of the next entry. */
	get logSize(): number {
		return (this.#last?.index ?? -1) + 1;
	}

	/** The end of the period or of the log, whichever is earlier; 0 for an empty log. */
	get asOfMs(): number {
		return this.#last === undefined ? 0 : Math.min(Date.parse(this.#last.time), this.#toMs);
	}

	/**
	 * Describes an integrity failure that the log itself records, even after the period. It casts doubt on all
	 * entries.
	 */
	get flaw(): string | undefined {
		return this.#contradiction ?? this.#failedVerification;
	}

	/** Adds the next entry, in log order. */
	add(next: Entry): void {
		const entry = compactedTypes.has(next.type) ? this.#facts.compact(next) : next;
		this.#last = entry;
		this.#noteFlaw(entry);
		const atMs = Date.parse(entry.time);
		if (atMs >= this.#toMs) return;
		const isInPeriod = atMs >= this.#fromMs;
		if (isInPeriod) this.period = [this.period?.[0] ?? entry.index, entry.index];
		if (keptTypes.has(entry.type)) {
			// Datasets are observed in turn and only looked up by name, so a list of all would grow every day.
			if (entry.type !== "observed.dataset") this.#keep(entry.type, entry);
			if (entry.dataset !== undefined) this.#keep(`${entry.type}/${entry.dataset}`, entry);
		}
		if (entry.job !== undefined) this.#activity(entry.job).add(entry, isInPeriod);
		if (entry.type === "job.proposed" && entry.job !== undefined) this.#noteName(entry.job, entry.facts.name);
		if (entry.type === "log.checkpoint" && entry.facts.witnesses.length > 0) this.cosigned = entry;
		if (entry.type === "rpc.called") this.lastCalls.set(entry.facts.tokenId, entry);
		if (entry.type === "schedule.submitted" && entry.facts.tokenId !== undefined)
			this.lastCalls.set(entry.facts.tokenId, entry);
		if (entry.type === "auth.failed" && isInPeriod) this.#countFailure(entry);
	}

	/** Returns the entries of a type, oldest first, from the start of the log to the end of the period. Repeated observations are left out. */
	all<Type extends KeptType>(type: Type, dataset?: string): readonly Entry<Type>[] {
		const kept: readonly unknown[] =
			this.#kept.get(dataset === undefined ? type : `${type}/${dataset}`) ?? [];
		return kept as readonly Entry<Type>[];
	}

	latest<Type extends KeptType>(type: Type, dataset?: string): Entry<Type> | undefined {
		return this.all(type, dataset).at(-1);
	}

	inPeriod<Type extends KeptType>(type: Type, dataset?: string): Entry<Type>[] {
		return this.all(type, dataset).filter((entry) => !this.isBeforePeriod(entry));
	}

	isBeforePeriod({ time }: { readonly time: string }): boolean {
		return Date.parse(time) < this.#fromMs;
	}

	daysSince(time: string): number {
		return (this.asOfMs - Date.parse(time)) / DAY_MS;
	}

	#noteFlaw({ type, index, facts }: Entry): void {
		if (type === "log.verified")
			this.#failedVerification = facts.holds ? undefined : `entry ${index} records a failed verification.`;
		if (type === "log.alarm" && facts.own)
			this.#contradiction = `entry ${index} records a ${facts.reason.replace("_", " ")} of this log.`;
		// A restored node signs as a different log and reports what it lost.
		if (type === "backup.restored") this.#contradiction = undefined;
	}

	#noteName(id: string, name: string): void {
		const first = this.#jobsByName.getOrInsert(name, id);
		if (first !== id) for (const namesake of [first, id]) this.#activity(namesake).hasNamesake = true;
	}

	#keep(key: string, entry: Entry): void {
		const kept = this.#kept.getOrInsert(key, []);

		const before = kept.at(-1);
		if (before !== undefined && this.#replaces(entry, before)) kept.pop();
		kept.push(entry);
		if (entry.type === "observed.ledger" && kept.length > KEPT_LEDGER_AUDITS) kept.shift();
	}

	#replaces(entry: Entry, before: Entry): boolean {
		// After a clock was set back, the earlier entry may be the only one in the period.
		if (!STATES.has(entry.type) || (this.isBeforePeriod(entry) && !this.isBeforePeriod(before))) return false;
		return JSON.stringify(entry.facts) === JSON.stringify(before.facts);
	}

	#activity(id: string): Activity {
		const activity = this.activities.getOrInsertComputed(id, () => {
			const least = this.latest("charter.changed")?.facts.rules.minimumCohort;
			return new Activity(id, typeof least === "number" ? least : undefined);
		});
		return activity;
	}

	#countFailure({ index, time, facts }: Entry<"auth.failed">): void {
		const hour = `${time.slice(0, 13)}:00Z`;
		const before = this.failedCalls.get(hour);
		this.failedCalls.set(hour, {
			calls: (before?.calls ?? 0) + facts.calls,
			range: [before?.range[0] ?? index, index],
		});
	}
}
