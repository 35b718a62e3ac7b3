/**
 * Reads standing approvals and their use from the audit log, which is their only record. The node admits jobs by this
 * book and compliance reports print it, so the two cannot disagree.
 */
import type { Entry, NewEntry } from "./entry.ts";
import type { Share } from "./entryTypes/approvals.ts";

/** The entry types that {@link ApprovalBook.add} reads. */
export const APPROVAL_TYPES = [
	"approval.granted",
	"approval.revoked",
	"approval.raised",
	"approval.settled",
	"job.accepted",
	"job.refused",
	"data.removed",
	"backup.restored",
] as const;

export const NO_SHARE: Share = { epsilon: 0, delta: 0, exactAnalyses: 0 };

const DAY_MS = 86_400_000;

/** Only an active approval admits jobs, and no other state leads back to it. */
export const APPROVAL_STATES = ["active", "expired", "revoked", "dataset_removed", "node_restored"] as const;
export type ApprovalState = (typeof APPROVAL_STATES)[number];

const ENDED_BY = {
	"approval.revoked": "revoked",
	"data.removed": "dataset_removed",
	"backup.restored": "node_restored",
} as const;

type Ending = Entry<keyof typeof ENDED_BY>;

export interface Approval {
	readonly granted: Entry<"approval.granted">;
	/** The first entry that ended it. A revocation replaces the others, because it also stops jobs. */
	ended?: Ending;
}

/** One job under an approval. */
export interface Use {
	readonly job: string;
	/** The approval's ID. */
	readonly id: string;
	readonly share: Share;
	/** `open` until the job has ended. */
	readonly standing: "open" | "spent" | "returned";
}

export class ApprovalBook {
	/** By ID, oldest first. */
	readonly approvals = new Map<string, Approval>();
	/** By job, so that a decision that is repeated after a crash counts once. */
	readonly uses = new Map<string, Use>();

	/** Adds the next entry, in log order. */
	add(entry: Entry): void {
		if (entry.type === "approval.granted") this.approvals.set(entry.facts.id, { granted: entry });
		else if (entry.type === "approval.revoked") {
			const approval = this.approvals.get(entry.facts.id);
			if (approval !== undefined) approval.ended = entry;
		} else if (entry.type === "data.removed" || entry.type === "backup.restored") {
			for (const approval of this.approvals.values())
				if (entry.type === "backup.restored" || entry.dataset === approval.granted.dataset)
					approval.ended ??= entry;
		} else this.addOfJob(entry);
	}

	/** Adds an entry about a job, which need not be durable yet. */
	addOfJob(entry: NewEntry): void {
		const { job } = entry;
		if (job === undefined) return;

		if (entry.type === "approval.settled") {
			const { id, share, returned } = entry.facts;
			this.uses.set(job, { job, id, share, standing: returned ? "returned" : "spent" });
		} else if (entry.type === "approval.raised") {
			this.uses.set(job, { job, standing: "open", ...this.uses.get(job), ...entry.facts });
		} else if (entry.type === "job.accepted" && entry.facts.standingApproval !== undefined) {
			const { id, share } = entry.facts.standingApproval;
			this.uses.set(job, { job, id, share, standing: "open" });
		} else if (entry.type === "job.accepted" || entry.type === "job.refused") {
			// A job is decided again only if a crash lost the first answer before it was sent.
			this.uses.delete(job);
		}
	}

	usesOf(id: string): Use[] {
		return [...this.uses.values()].filter((use) => use.id === id);
	}
}

export function stateOf({ granted, ended }: Approval, nowMs: number): ApprovalState {
	const endMs = endOf(granted.facts.until);
	if (ended !== undefined && (ended.type === "approval.revoked" || Date.parse(ended.time) < endMs))
		return ENDED_BY[ended.type];
	return ended === undefined && nowMs < endMs ? "active" : "expired";
}

/** Returns the first millisecond after a day in UTC, such as 2027-12-31. */
export function endOf(day: string): number {
	return Date.parse(day) + DAY_MS;
}

/** Adds shares by basic composition. The sums are rounded to 12 digits, so that 0.1 and 0.2 fit a limit of 0.3. */
export function totalOf(shares: readonly Share[]): Share {
	const sum = (key: keyof Share) =>
		Number(shares.reduce((total, share) => total + share[key], 0).toPrecision(12));
	return { epsilon: sum("epsilon"), delta: sum("delta"), exactAnalyses: sum("exactAnalyses") };
}

/** Words a share, as in `epsilon 2.5 and 3 exact analyses`. */
export function shareText({ epsilon, exactAnalyses }: Share): string {
	const parts = [
		epsilon > 0 && `epsilon ${Number(epsilon.toPrecision(6))}`,
		exactAnalyses > 0 && `${exactAnalyses} exact ${exactAnalyses === 1 ? "analysis" : "analyses"}`,
	];
	return parts.filter(Boolean).join(" and ") || "nothing";
}
