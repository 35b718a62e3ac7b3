/**
 * Keeps this node's standing approvals, and tells admission which jobs they cover. A job's share is part of its
 * `job.accepted` entry, which is durable before the answer is sent, so no crash separates a decision from its count.
 */
import { AlthingError } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import {
	APPROVAL_TYPES,
	type Approval,
	ApprovalBook,
	type ApprovalState,
	NO_SHARE,
	stateOf,
	totalOf,
} from "../../src/audit/approvalBook.ts";
import type { NewEntry } from "../../src/audit/entry.ts";
import type { Share, StandingUse } from "../../src/audit/entryTypes/approvals.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import type { AuditLog } from "../api/compliance/auditLog.ts";
import type { Budgets } from "../budget/budgets.ts";
import type { Datasets } from "../data/datasets.ts";
import { columnsNeeded } from "../jobs/admission/readColumns.ts";
import type { Claim, Standing } from "../jobs/admission/standing.ts";
import { claims, missesOf, type Terms } from "./terms.ts";

interface StandingApprovalsParts {
	readonly self: PeerId;
	readonly audit: AuditLog;
	readonly datasets: Pick<Datasets, "get">;
	readonly budgets: Pick<Budgets, "time">;
}

const ENDED_TEXTS: Readonly<Record<Exclude<ApprovalState, "active">, string>> = {
	expired: "the approval has expired",
	revoked: "the approval was revoked",
	dataset_removed: "the approval ended when its dataset was removed",
	node_restored: "the approval ended when this node was restored from a backup",
};

/** The cases come from `isUnforeseeable` and `PolicyDecisions`. Keep them in step with approval-requests.md. */
const NEEDS_PERSON = [
	"A standing approval does not cover a study that was flagged when checked against your records, or a training or model validation job that adds no noise and reads an identifying column.",
	"It does not cover a job without noise that starts from or validates a model of the submitter's choice.",
	"It does not cover code that your organization has not approved, or that this node could not fetch or start.",
	"It does not cover a comparison of record keys that is limited to a cohort, exceeds the key quota, or is held for a review of your keys.",
	"It does not cover a proposal that asks you for a file, or a training that you chose to review with --review.",
	"It does not cover a job that asks only two members for their records, if the charter sets `sumsOfTwo` and lists more members with records.",
	"While the charter is unconfirmed and your node keeps jobs on hold, a standing approval covers no job.",
].join(" ");

export class StandingApprovals implements Standing {
	readonly book = new ApprovalBook();
	readonly #parts: StandingApprovalsParts;

	private constructor(parts: StandingApprovalsParts) {
		this.#parts = parts;
	}

	/** Reads the log from its first grant on. */
	static async open(parts: StandingApprovalsParts): Promise<StandingApprovals> {
		const opened = new StandingApprovals(parts);
		for await (const { index } of parts.audit.entries({ types: ["approval.granted"] })) {
			for await (const entry of parts.audit.entries({ from: index, types: APPROVAL_TYPES }))
				opened.book.add(entry);
			break;
		}
		return opened;
	}

	/** This node's time. Setting its clock back does not reopen an approval, as it does not reopen a budget. */
	get nowMs(): number {
		const { wallMs, trustedMs } = this.#parts.budgets.time;
		return Math.max(wallMs, trustedMs);
	}

	stateOf(approval: Approval): ApprovalState {
		const { dataset = "", facts } = approval.granted;
		const state = stateOf(approval, this.nowMs);
		const isSameDataset = this.#parts.datasets.get(dataset)?.addedAt === facts.datasetAddedAt;
		return state === "active" && !isSameDataset ? "dataset_removed" : state;
	}

	/** Returns the sum of an approval's shares, without that of one job. */
	usedOf(id: string, exceptJob?: string): Share {
		return totalOf(this.book.usesOf(id).flatMap(({ job, share }) => (job === exceptJob ? [] : share)));
	}

	async grant(dataset: string, facts: Terms, actor: string): Promise<void> {
		this.book.add(await this.#parts.audit.append({ type: "approval.granted", actor, dataset, facts }));
	}

	/** Takes effect at once, and is durable when it resolves. */
	async revoke({ granted }: Approval, actor: string): Promise<void> {
		const { dataset, facts } = granted;
		const entry = { type: "approval.revoked", actor, dataset, facts: { id: facts.id } } as const;
		this.book.add({ ...granted, ...entry, time: new Date().toISOString() });
		this.book.add(await this.#parts.audit.append(entry));
	}

	covering(claim: Claim): StandingUse | undefined {
		const found = this.#claimedBy(claim).find((approval) => this.#missesOf(approval, claim).length === 0);
		return found && { id: found.granted.facts.id, grantedBy: found.granted.actor ?? "", share: claim.share };
	}

	/**
	 * Tells an approver why a job waits, for each approval that it claims. If it claims none that is active, the
	 * active approvals of its submitter follow.
	 */
	explain(claim: Claim): string[] {
		const isActive = (approval: Approval) => this.stateOf(approval) === "active";
		const isOfSubmitter = ({ granted }: Approval) =>
			granted.facts.members.some(({ peer }) => peer === claim.submitter);
		const claimed = this.#claimedBy(claim);
		const relevant = claimed.some(isActive)
			? claimed.filter(isActive)
			: [...claimed.slice(-1), ...this.#onDatasetOf(claim).filter(isActive).filter(isOfSubmitter)];

		return relevant.map((approval) => {
			const { id, purpose } = approval.granted.facts;
			const misses = this.#missesOf(approval, claim);
			return misses.length > 0
				? `The job is outside standing approval ${id} (${purpose}): ${misses.join("; ")}.`
				: `The job is within the terms of standing approval ${id} (${purpose}), but still needs manual approval. ${NEEDS_PERSON}`;
		});
	}

	#onDatasetOf({ spec }: Claim): Approval[] {
		return [...this.book.approvals.values()].filter(({ granted }) => granted.dataset === spec.data.set);
	}

	#claimedBy(claim: Claim): Approval[] {
		return this.#onDatasetOf(claim).filter(({ granted }) =>
			claims(claim.spec.description, granted.facts.purpose),
		);
	}

	#missesOf(approval: Approval, claim: Claim): string[] {
		const state = this.stateOf(approval);
		if (state !== "active") return [ENDED_TEXTS[state]];

		const { datasets, self } = this.#parts;
		const { facts } = approval.granted;
		const columns = columnsNeeded(claim, datasets.get(claim.spec.data.set)!, self);
		return missesOf(facts, claim, columns, this.usedOf(facts.id, claim.jobId));
	}

	noteDecision(entry: NewEntry<"job.accepted" | "job.refused">): void {
		this.book.addOfJob(entry);
	}

	unsettled(): string[] {
		return [...this.book.uses.values()].flatMap(({ job, standing }) => (standing === "open" ? job : []));
	}

	/** A job keeps its whole share once it has started. */
	async settle(...[{ jobId, spec }, hasStarted, parts = []]: Parameters<Standing["settle"]>): Promise<void> {
		const use = this.book.uses.get(jobId);
		if (use?.standing !== "open") return;

		const facts = { id: use.id, share: hasStarted ? use.share : NO_SHARE, returned: !hasStarted };
		const dataset = spec.data.set;
		const entries: NewEntry[] = [{ type: "approval.settled", job: jobId, dataset, facts }];
		let counted = 0;
		for (const { job, analyses } of hasStarted ? [] : parts) {
			const ofPart = this.book.uses.get(job);
			if (ofPart === undefined || ofPart.standing === "returned") continue;

			const share = { ...NO_SHARE, exactAnalyses: analyses.length - counted };
			counted = analyses.length;
			// First, so that a crash between the entries counts too much.
			entries.unshift({ type: "approval.raised", job: ofPart.job, dataset, facts: { id: ofPart.id, share } });
		}

		for (const entry of entries) this.book.addOfJob(entry);
		await Promise.all(entries.map((entry) => this.#parts.audit.append(entry)));
	}

	/** After its end date, an approval lets only the jobs that have read the records finish. */
	async refusalOf({ jobId, spec }: Pick<Claim, "jobId" | "spec">): Promise<AlthingError | undefined> {
		const { audit, self } = this.#parts;
		const use = this.book.uses.get(jobId);
		if (use === undefined) return undefined;

		const state = this.stateOf(this.book.approvals.get(use.id)!);
		const hasBegun = async () =>
			traitsOf(spec).bringsRecords?.(self) === false ||
			(await audit.latest(1, { types: ["data.used"], job: jobId })).length > 0;
		const isAllowed = state === "active" || (state === "expired" && (await hasBegun()));
		if (isAllowed && use.standing !== "returned") return undefined;

		const message =
			"The standing approval under which this job was accepted no longer covers it. Submit the job again.";
		return new AlthingError("policy.approval_ended", message, { job: jobId });
	}
}
