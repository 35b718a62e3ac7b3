import type { BudgetLimits } from "#protocols/agreement/index.ts";
import { findAbsentColumns } from "#src/techniques/queries/fileNotices.ts";
import { isMeasuring } from "#src/techniques/queries/followedBy.ts";
import { isExactStudy } from "#src/techniques/study/trial/question.ts";
import { rangeField } from "../../data/delivery.ts";
import { mappingOf } from "../../data/registered.ts";
import { pinnedIfPresent } from "../admission/deliveries.ts";
import { filterOf } from "../admission/followUps.ts";
import type { Acceptance } from "../admission/judgement.ts";
import { answersExactly } from "../admission/policyChecks.ts";
import type { JobRuntime } from "../runtime/jobRuntime.ts";
import type { Decision } from "../state/auditEntries.ts";
import type { DecisionOptions, DecisionParts, Verdict } from "./contract.ts";
import type { JobCosts } from "./costs.ts";

interface Parts extends DecisionParts {
	readonly costs: JobCosts;
}

export class JobResponses {
	readonly #options: DecisionOptions;
	readonly #parts: Parts;

	constructor(options: DecisionOptions, parts: Parts) {
		this.#options = options;
		this.#parts = parts;
	}

	/** Makes the choice of deliveries durable before an acceptance. An approval chooses again, unless a part has read them. */
	async pin({ jobId, spec, self, agreement }: JobRuntime, { decision, dataset }: Verdict): Promise<void> {
		const { notes, trials } = this.#parts;
		if (notes.of(jobId).part !== undefined) return;
		if (decision === "refuse" || dataset === undefined || agreement.ownResponse !== undefined) return;
		await this.#options.datasets.deliveries.pin(jobId, dataset);
		if (answersExactly(spec, self)) await trials.noteRecords(jobId, dataset);
	}

	async accept(job: JobRuntime, verdict: Acceptance, reason: string, decision: Decision): Promise<void> {
		if (verdict.decision !== "refuse") this.#parts.costs.commit(verdict.planned);
		const { spec } = job;
		const limits = isMeasuring(spec) ? filterOf(this.#options.budgets.ledger, spec.data.set) : undefined;
		const { notes, trials } = this.#parts;
		const review = decision.by === "person" && isExactStudy(spec) ? trials.reviewOf(job) : undefined;
		await Promise.all([
			answersExactly(spec, job.self) && notes.addAcceptance(job.jobId, review),
			this.respond(job, true, reason, decision, limits),
		]);
	}

	async refuse(job: JobRuntime, reason: string, decision: Decision): Promise<void> {
		await Promise.all([
			this.respond(job, false, reason, decision),
			this.#parts.progress.setState(job, "rejected", reason, decision),
		]);
	}

	/**
	 * Sends the answer, which takes effect immediately. Its audit entry is journaled before its write-ahead
	 * record, and so before any peer receives it.
	 * @param budgetLimits stated with the acceptance of a measurement
	 */
	async respond(
		job: JobRuntime,
		accepts: boolean,
		reason: string,
		decision: Decision,
		budgetLimits?: BudgetLimits,
	): Promise<void> {
		const entered = this.#parts.entries.logDecision(job, accepts, decision);
		const dataset = accepts ? pinnedIfPresent(this.#options.datasets, job) : undefined;
		// The others would take the result for one over all records.
		const isPartial = (rangeField(dataset).deliveries?.first ?? 1) > 1;
		const absentColumns = dataset && findAbsentColumns(job.spec, mappingOf(dataset));
		const namedCategories = dataset && this.#options.followUps?.nameCategories(job);
		const facts = {
			budgetLimits,
			absentColumns,
			namedCategories,
			...(isPartial && { omitsDeliveries: isPartial }),
		};
		job.respond(accepts, reason, this.#parts.costs.declareSize(job.spec, dataset), facts);
		await entered;
	}

	/** Whether a person has approved a study without some of its analyses. */
	isDeclined({ jobId }: JobRuntime): boolean {
		return this.#parts.notes.of(jobId).declined !== undefined;
	}
}
