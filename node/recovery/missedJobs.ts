/**
 * The jobs that this node's former identities went on with after the backup. A job is first stored, then priced, then
 * charged. Each step is durable and can be repeated, so a crash or another restore charges nothing twice.
 */
import { z } from "zod";
import { AlthingError, hasCode } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { Charter } from "../../protocols/federation/index.ts";
import { type Evidence, evidenceSchema } from "../../protocols/recovery/messages.ts";
import { unfitFor } from "../../src/catalog/ownSchema.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import { privacyEventSchema } from "../../src/privacy/accounting/eventSchema.ts";
import { missedChargeId, UNKNOWN_SPLIT, UNKNOWN_TOKEN } from "../../src/privacy/budget/attribution.ts";
import { chargeUnitFields, partitionSchema } from "../../src/privacy/budget/records.ts";
import type { MissedJob } from "../api/data/recovery.ts";
import { oneAtATime } from "../api/oneAtATime.ts";
import { type Budgets, NODE } from "../budget/budgets.ts";
import type { Datasets } from "../data/datasets.ts";
import type { Planner } from "../jobs/admission/judgement.ts";
import type { FormerJobs } from "../jobs/formerJobs.ts";
import { specOf } from "../jobs/runtime/agreementRecords.ts";
import { defineCollection } from "../store/collection.ts";
import { isStoreFailure, type Store } from "../store/index.ts";
import { isCoveredBy } from "./backupCover.ts";
import { exposureOf, formerJobOf, type ReportedJob, wholeCostOf } from "./missedJobFacts.ts";

/** Drops what only a plan needs. */
export const costSchema = z.object({
	partition: partitionSchema,
	event: privacyEventSchema,
	stated: privacyEventSchema.optional(),
	extraDelta: z.number(),
	...chargeUnitFields,
});

const storedSchema = z.strictObject({
	evidence: evidenceSchema,
	reportedBy: z.string(),
	/** The identity that learned of it. */
	foundBy: z.string(),
	/** What the ledger lacked, fixed before the first charge. */
	due: z
		.strictObject({ costs: z.array(costSchema), split: z.enum(["present", "unknown"]), isRest: z.boolean() })
		.optional(),
	isCharged: z.boolean(),
});
type Stored = z.infer<typeof storedSchema>;
const MISSED_JOBS = defineCollection("missed-jobs", storedSchema, "keep");

export interface MissedJobsParts {
	readonly self: PeerId;
	readonly store: Pick<Store, "collection" | "audit">;
	readonly budgets: Budgets;
	readonly datasets: Pick<Datasets, "requireUnchanged" | "forAdmission">;
	readonly formerJobs: Pick<FormerJobs, "has" | "status" | "show" | "add">;
	readonly plan: Planner;
	/** Returns the ISO time of the backup that was restored when a former identity was lost. */
	takenAtOf(former: PeerId): string;
}

export interface PricedJob extends Omit<ReportedJob, "charter" | "reportedBy"> {
	readonly due: NonNullable<Stored["due"]>;
}

export type CharterByHash = (hash: Uint8Array) => Charter | undefined;

export class MissedJobs {
	readonly #parts: MissedJobsParts;
	readonly #jobs = new Map<string, Stored>();
	/** Why a job could not be charged. */
	readonly #problems = new Map<string, string>();
	readonly #inTurn = oneAtATime();

	private constructor(parts: MissedJobsParts) {
		this.#parts = parts;
	}

	static async open(parts: MissedJobsParts): Promise<MissedJobs> {
		const opened = new MissedJobs(parts);
		for await (const [jobId, job] of parts.store.collection(MISSED_JOBS).entries())
			opened.#jobs.set(jobId, job);

		// Release 0.4.0 charged these jobs without noting what it did not know.
		for (const job of opened.listPriced()) await opened.#noteUnknowns(job);
		return opened;
	}

	get uncharged(): string[] {
		return [...this.#jobs].flatMap(([jobId, { isCharged }]) => (isCharged ? [] : jobId));
	}

	/** Returns the jobs that this identity has learned of, and any that is still to be charged, oldest first. */
	list(): MissedJob[] {
		return [...this.#jobs]
			.filter(([, { foundBy, isCharged }]) => foundBy === this.#parts.self || !isCharged)
			.map(([jobId, job]) => this.#viewOf(jobId, job))
			.sort((a, b) => a.createdAt.localeCompare(b.createdAt));
	}

	/** Returns the jobs of all former identities that read this organization's records and have a price, oldest first. */
	listPriced(): PricedJob[] {
		const priced = [...this.#jobs].flatMap(([jobId, { evidence, due }]) =>
			due === undefined ? [] : { ...evidence, jobId, spec: specOf(evidence.proposal), due },
		);
		return priced
			.filter((job) => exposureOf(job).readsRecords)
			.sort((a, b) => a.proposal.createdAt.localeCompare(b.proposal.createdAt));
	}

	/** Stores a verified job, unless the backup or an earlier report covers it. */
	take(jobId: string, evidence: Evidence, reportedBy: PeerId): Promise<void> {
		return this.#inTurn(async () => {
			const known = this.#jobs.get(jobId);
			const addsAcceptance = known?.evidence.acceptance === undefined && evidence.acceptance !== undefined;
			if (known === undefined ? await this.#isInBackup(jobId, evidence) : !addsAcceptance) return;

			await this.#keep(jobId, { evidence, reportedBy, foundBy: this.#parts.self, isCharged: false });
		});
	}

	/** Charges every stored job that can be charged now. The others keep their reason. */
	charge(charterByHash: CharterByHash, signal: AbortSignal): Promise<void> {
		return this.#inTurn(async () => {
			for (const jobId of this.uncharged) {
				if (signal.aborted) return;
				try {
					await this.#chargeJob(jobId, this.#jobs.get(jobId)!, charterByHash);
					this.#problems.delete(jobId);
				} catch (error) {
					if (isStoreFailure(error)) throw error;
					this.#problems.set(jobId, (error as Error).message);
				}
			}
		});
	}

	async #isInBackup(jobId: string, { acceptance, end }: Evidence): Promise<boolean> {
		const { formerJobs, store, takenAtOf } = this.#parts;
		const isListed = formerJobs.has(jobId);
		if (acceptance === undefined) return isListed;

		const state = isListed ? (await formerJobs.status({ job: jobId })).state : undefined;
		return isCoveredBy({ audit: store.audit, takenAt: takenAtOf(acceptance.peer), state }, jobId, end);
	}

	async #chargeJob(jobId: string, stored: Stored, charterByHash: CharterByHash): Promise<void> {
		const { budgets, store, formerJobs } = this.#parts;
		const { evidence, reportedBy } = stored;
		const charter = charterByHash(evidence.proposal.charterHash);
		if (charter === undefined)
			throw new AlthingError("recovery.unknown_charter", "It names a charter that this node does not have.");
		const job = { ...evidence, jobId, reportedBy, charter, spec: specOf(evidence.proposal) };
		const dataset = job.spec.data.set;
		const { readsRecords, isExact, keys } = exposureOf(job);
		if (readsRecords) await budgets.openUnclaimed(dataset);
		await formerJobs.add(formerJobOf(job, await this.#detailInBackup(jobId)));

		const due = stored.due ?? (await this.#price(job));
		if (stored.due === undefined) await this.#keep(jobId, { ...stored, due });
		if (readsRecords) await this.#noteUnknowns({ ...job, due });

		const round = Math.max(0, traitsOf(job.spec).rounds - 1);
		const common = { dataset, jobId, round, attempt: 0, analyst: evidence.proposal.submitter };
		const requests = due.costs.map((cost, i) => ({
			...cost,
			...common,
			chargeId: missedChargeId(jobId, `${i}`),
		}));
		if (requests.length > 0) await this.#enterPresentPeriods(dataset, jobId);
		await budgets.missed.charge(requests, due.split);

		const chargeIds = requests.map(({ chargeId }) => chargeId);
		const facts = { name: job.spec.name, reportedBy, chargeIds, exact: isExact, keysQueried: keys };
		await store.audit.append({ type: "backup.job_missed", job: jobId, dataset, facts });
		await this.#keep(jobId, { ...stored, due, isCharged: true });
	}

	/** Records that a job may have read other records than its dataset's name has here, and that its token is unknown. */
	async #noteUnknowns({ jobId, spec, proposal, acceptance, due }: PricedJob): Promise<void> {
		const { budgets, takenAtOf } = this.#parts;
		const [dataset, former] = [spec.data.set, acceptance!.peer];
		// A name that the backup lacks stands for all its jobs, including those that are reported after its attribution.
		const wasUnknown = this.#listRegistrations(dataset, takenAtOf(former)).includes(UNKNOWN_SPLIT);
		if (due.split === "unknown" && !wasUnknown && !budgets.missed.isUnclaimed(dataset))
			await budgets.missed.doubt(dataset, jobId, NODE);

		const hasToken = budgets.ledger.tokenOf(jobId) !== undefined || budgets.ledger.hasUnknownToken(jobId);
		if (proposal.submitter === former && due.costs.length > 0 && !hasToken)
			await budgets.recordSubmitter(jobId, UNKNOWN_TOKEN);
	}

	/** Returns the train/test split of each registration of a name after an ISO time. */
	#listRegistrations(dataset: string, since: string): string[] {
		return this.#parts.budgets
			.changesOf(dataset)
			.flatMap(({ at, record }) =>
				record.type === "register" && record.dataset === dataset && at > since ? record.dealing : [],
			);
	}

	async #price(job: ReportedJob): Promise<NonNullable<Stored["due"]>> {
		const { budgets, plan } = this.#parts;
		const whole = await wholeCostOf(job, plan, budgets.ledger);
		const costs = budgets.ledger.unpaid(job.jobId, whole).map((cost) => costSchema.parse(cost));
		const isRest = whole.length > 0 && budgets.ledger.history(job.jobId).length > 0;
		const hasSameSplit = !exposureOf(job).readsRecords || (await this.#isAsInBackup(job));
		return { costs, isRest, split: hasSameSplit ? "present" : "unknown" };
	}

	/** Whether a job's dataset still has the backup's files and split, and fits it. If not, it may have read other records. */
	async #isAsInBackup({ spec, proposal, acceptance }: ReportedJob): Promise<boolean> {
		const { datasets, takenAtOf } = this.#parts;
		const [dataset, peer] = [spec.data.set, acceptance!.peer];
		if (this.#listRegistrations(dataset, takenAtOf(peer)).length > 0) return false;

		const own = datasets.forAdmission(dataset);
		if (own === undefined || unfitFor(spec, { ...own, peer, submitted: proposal.submitter === peer }))
			return false;
		return datasets.requireUnchanged(dataset).then(
			() => true,
			() => false,
		);
	}

	/** Renews every budget that the job counts against, if that is due. */
	async #enterPresentPeriods(dataset: string, jobId: string): Promise<void> {
		const { ledger } = this.#parts.budgets;
		await this.#enterPresentPeriod(dataset);
		if (!ledger.isUnattributed(dataset, jobId)) return;

		for (const { id } of ledger.accounts().filter(({ kind }) => kind === "dataset"))
			await this.#enterPresentPeriod(id).catch((error: unknown) => {
				// Its parent cannot reserve another period, so it stays in the one that counts the job.
				if (!hasCode(error, "budget.exceeded")) throw error;
			});
	}

	/** The job may have run in a new period, so a renewal must not come after its charge and clear it. */
	async #enterPresentPeriod(dataset: string): Promise<void> {
		const { budgets } = this.#parts;
		await budgets.renewDue(dataset);

		const now = new Date(budgets.time.wallMs).toISOString();
		if (budgets.ledger.dueRenewals(dataset, now).length === 0) return;
		throw new AlthingError(
			"budget.clock_jumped",
			"Its budget has a new period by the system clock. If the date is right, run `althing budget clock --confirm`.",
		);
	}

	async #detailInBackup(jobId: string) {
		return this.#parts.formerJobs.show({ job: jobId }).catch((error: unknown) => {
			if (hasCode(error, "job.not_found") || hasCode(error, "job.unreadable")) return undefined;
			throw error;
		});
	}

	async #keep(jobId: string, job: Stored): Promise<void> {
		await this.#parts.store.collection(MISSED_JOBS).put(jobId, job);
		this.#jobs.set(jobId, job);
	}

	#viewOf(id: string, { evidence, due, isCharged }: Stored): MissedJob {
		const { createdAt } = evidence.proposal;
		const progress = { charged: isCharged, problem: this.#problems.get(id) };
		try {
			const spec = specOf(evidence.proposal);
			const { readsRecords, isExact, keys } = exposureOf({ ...evidence, spec });
			const { epsilon, delta } = (readsRecords && traitsOf(spec).promise) || {};
			const [name, dataset] = [spec.name, spec.data.set];
			const cost = { epsilon, delta, begunBeforeBackup: due?.isRest, exact: isExact, keysQueried: keys };
			return { id, createdAt, name, dataset, ...cost, ...progress };
		} catch (error) {
			if (!(error instanceof AlthingError)) throw error;
			return { id, createdAt, ...progress };
		}
	}
}
