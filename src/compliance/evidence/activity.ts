/**
 * Reconstructs a job, query or tuning run from the log. Rounds are evaluated as they are read and are not
 * kept in memory.
 */

import type { Entry, EntryType, FactsOf } from "../../audit/entry.ts";
import type { EntryRange } from "../assessment.ts";
import { minuteText, quoted } from "../sentences.ts";

/** Tolerance for rounding differences between two computations of the same epsilon. */
const EPSILON_TOLERANCE = 1e-9;

/** Entries that one rule was applied to. */
export interface Tally {
	readonly range: EntryRange;
	/** The index of the first entry that violated the rule. */
	readonly brokenAt: number | undefined;
}

/** Where an entry is, which is all that a finding needs of most. */
type Place = Pick<Entry, "index" | "time">;

/** An activity as plain data. */
export interface ActivityState
	extends Pick<
		Activity,
		| "id"
		| "dataset"
		| "proposed"
		| "accepted"
		| "missed"
		| "hasNamesake"
		| "starts"
		| "uses"
		| "worked"
		| "tallies"
		| "recipients"
	> {
	readonly minimumCohort: number | undefined;
	readonly unspent: ReadonlyMap<string, Unspent> | undefined;
}

type Unspent = Pick<FactsOf<"budget.charged">, "round" | "attempt">;

/** The types of entry that an activity keeps whole. */
export const KEPT_BY_ACTIVITIES: readonly EntryType[] = [
	"job.proposed",
	"job.accepted",
	"job.started",
	"data.used",
];

export type RoundRule = "withinLimit" | "paid" | "cohort" | "useLogged";

const USES: Readonly<Record<FactsOf<"data.used">["use"], string>> = {
	job: "job",
	query: "query",
	tuning: "tuning run",
	privacy_audit: "privacy audit",
	evaluation: "evaluation",
};

/** Whether a job that a restored node missed counts as having read this organization's records. */
export function countsAsUse({ facts }: Entry<"backup.job_missed">): boolean {
	return facts.chargeIds.length > 0 || facts.exact || facts.keysQueried > 0;
}

export class Activity {
	readonly id: string;
	/** The minimum number of contributors that the charter required when the activity first appeared. */
	readonly #minimumCohort: number | undefined;
	/** Charges that have neither paid for a release nor been refunded, as of their latest attempt, if any. */
	#unspent: Map<string, Unspent> | undefined;
	dataset: string | undefined;
	proposed: Entry<"job.proposed"> | undefined;
	accepted: Entry<"job.accepted"> | undefined;
	/** Present if the job went on after the backup from which this node was restored. */
	missed: Entry<"backup.job_missed"> | undefined;
	/** Whether another job in the log has the same name. */
	hasNamesake = false;
	starts: readonly Entry<"job.started">[] = [];
	uses: readonly Entry<"data.used">[] = [];
	/** The first and last entries in the period that show work on records. */
	worked: { readonly first: Place; readonly last: Place } | undefined;
	/** The tallies of the reporting period. */
	readonly tallies: Partial<Record<RoundRule, Tally>> = {};
	/** The index of the period's first entry about messages to each peer. */
	recipients: readonly { readonly peer: string; readonly index: number }[] = [];

	constructor(id: string, minimumCohort: number | undefined) {
		this.id = id;
		this.#minimumCohort = minimumCohort;
	}

	static fromState({ minimumCohort, unspent, ...known }: ActivityState): Activity {
		const activity = Object.assign(new Activity(known.id, minimumCohort), known);
		activity.#unspent = unspent && new Map(unspent);
		return activity;
	}

	get state(): ActivityState {
		return { ...this, minimumCohort: this.#minimumCohort, unspent: this.#unspent };
	}

	/** The subject of findings. It shows the ID only if the name is ambiguous or missing. */
	get name(): string {
		const { id, proposed, missed, uses, worked } = this;
		const shortId = id.slice(0, 12);
		if (proposed !== undefined)
			return `job ${quoted(proposed.facts.name)}${this.hasNamesake ? ` (${shortId})` : ""}`;
		if (missed !== undefined) return `job ${quoted(missed.facts.name)} (${shortId})`;
		const first = uses[0] ?? worked?.first;
		if (first === undefined) return `job ${shortId}`;
		const kind = uses[0] === undefined ? "activity" : USES[uses[0].facts.use];
		return `the ${kind} of ${minuteText(first.time)} (entry ${first.index})`;
	}

	/** Whether this organization accepted the proposed specification before the job started or read records. */
	get isAcceptedBeforehand(): boolean {
		const { accepted, proposed, starts, uses } = this;
		return (
			accepted !== undefined &&
			accepted.facts.specificationHash === proposed?.facts.specificationHash &&
			accepted.index < Math.min(starts[0]?.index ?? Infinity, uses[0]?.index ?? Infinity)
		);
	}

	/**
	 * @param isInPeriod entries before the period are not evaluated, but their charges may cover releases
	 *   within it
	 */
	add(entry: Entry, isInPeriod: boolean): void {
		const verdicts = this.#follow(entry);
		if (!isInPeriod) return;
		const { index, time } = entry;
		if (entry.type === "messages.sent" && !this.recipients.some(({ peer }) => peer === entry.facts.peer))
			this.recipients = this.recipients.concat({ peer: entry.facts.peer, index });
		if (verdicts === undefined) return;
		const last = { index, time };
		this.worked = { first: this.worked?.first ?? last, last };
		for (const [rule, holds] of Object.entries(verdicts) as [RoundRule, boolean][]) {
			const before = this.tallies[rule];
			this.tallies[rule] = {
				range: [before?.range[0] ?? entry.index, entry.index],
				brokenAt: before?.brokenAt ?? (holds ? undefined : entry.index),
			};
		}
	}

	/** @returns for work on records, whether the entry satisfies each applicable rule */
	#follow(entry: Entry): Partial<Record<RoundRule, boolean>> | undefined {
		this.dataset ??= entry.dataset;
		switch (entry.type) {
			case "job.proposed":
				this.proposed ??= entry;
				return undefined;
			case "job.accepted":
				this.accepted ??= entry;
				return undefined;
			case "backup.job_missed":
				this.missed = entry;
				return countsAsUse(entry) ? {} : undefined;
			case "job.started":
				this.starts = this.starts.concat(entry);
				return {};
			case "data.used":
				this.dataset = entry.dataset;
				this.uses = this.uses.concat(entry);
				return {};
			case "budget.charged": {
				const { chargeId, round, attempt, epsilonAfter, epsilonLimit } = entry.facts;
				this.#unspent ??= new Map();
				this.#unspent.set(chargeId, { round, attempt });
				if (epsilonAfter === undefined || epsilonLimit === undefined) return {};
				return { withinLimit: epsilonAfter <= epsilonLimit + EPSILON_TOLERANCE };
			}
			case "budget.refunded":
				if (
					!entry.facts.staysCharged &&
					this.#unspent?.get(entry.facts.chargeId)?.attempt === entry.facts.attempt
				)
					this.#unspent.delete(entry.facts.chargeId);
				return undefined;
			case "release.made":
				return entry.facts.contributed ? this.#released(entry) : undefined;
			default:
				return undefined;
		}
	}

	#released({ facts }: Entry<"release.made">): Partial<Record<RoundRule, boolean>> {
		// In gossip, a charge is final before its round ends, and the release lists no charges.
		const paying =
			facts.chargeIds.length > 0
				? facts.chargeIds
				: [...(this.#unspent ?? [])].flatMap(([id, { round }]) => (round === facts.round ? id : []));
		const charged = paying.filter((id) => this.#unspent?.delete(id));
		if (this.#unspent?.size === 0) this.#unspent = undefined;
		const least = this.proposed?.facts.secureAggregation ? this.#minimumCohort : undefined;
		return {
			useLogged: this.uses.length > 0,
			...(paying.length === 0 ? {} : { paid: charged.length === paying.length }),
			...(least === undefined ? {} : { cohort: facts.contributors >= least }),
		};
	}
}
