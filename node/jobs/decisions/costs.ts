/** Estimates what a job costs this organization, and sets that part of its budget aside. */

import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import type { JobPlan } from "#src/jobs/jobPlan.ts";
import type { Participation } from "#src/jobs/participation.ts";
import type { PlannedJob } from "#src/privacy/budget/plans.ts";
import type { RegisteredDataset } from "../../data/datasets.ts";
import { costsOf, outlookOf, plannedJob } from "../admission/budgetOutlook.ts";
import { requireCharter } from "../admission/charterFloor.ts";
import { declaredSize, sizedFor } from "../admission/declaredSize.ts";
import { pinnedIfPresent } from "../admission/deliveries.ts";
import { withTrainingCosts } from "../admission/followUps.ts";
import { refusalByMemory, requireMessageRoom } from "../admission/resourceLimits.ts";
import type { JobRuntime } from "../runtime/jobRuntime.ts";
import type { DecisionOptions, DecisionParts, Judged, Verdict } from "./contract.ts";

export class JobCosts {
	readonly #options: DecisionOptions;
	readonly #parts: DecisionParts;

	constructor(options: DecisionOptions, parts: DecisionParts) {
		this.#options = options;
		this.#parts = parts;
	}

	/**
	 * Returns the participation to plan for before the job starts.
	 * @throws AlthingError as {@link requireCharter}
	 */
	expected(spec: Judged["spec"], charter: Judged["charter"], dataset?: RegisteredDataset): Participation {
		return sizedFor(requireCharter(spec, charter), this.declareSize(spec, dataset));
	}

	/** Returns the public size that an acceptance of the job declares, if its plan depends on one. */
	declareSize(spec: Judged["spec"], dataset: Verdict["dataset"]): number | undefined {
		const { datasets, self } = this.#options;
		return declaredSize(spec, datasets.forAdmission(dataset ?? spec.data.set), self.peer);
	}

	/**
	 * Returns the dataset's epsilon before and after a job. Undefined if the job charges this organization
	 * nothing.
	 */
	costOf(spec: Judged["spec"], plan: JobPlan, dataset: Verdict["dataset"]): ReturnType<typeof outlookOf> {
		const { budgets, self } = this.#options;
		const planned = plannedJob({ jobId: "", spec, submitter: self.peer, self: self.peer }, plan, dataset);
		if (planned === undefined || budgets.ledger.account(planned.dataset) === undefined) return undefined;
		return outlookOf(budgets.ledger, withTrainingCosts(spec, planned, budgets.ledger));
	}

	/** Returns the ledger's epsilon for a job alone, if it is finite. The job must have a {@link costOf}. */
	ledgerEpsilonOf(spec: Judged["spec"], plan: JobPlan): number | undefined {
		const { ledger } = this.#options.budgets;
		const epsilon = ledger.plans.epsilonAlone(spec.data.set, costsOf(plan, traitsOf(spec).promise));
		return Number.isFinite(epsilon) ? epsilon : undefined;
	}

	/**
	 * The plan of a started job. Another participant's larger dataset can make it larger than the plan that was accepted,
	 * so the limits on messages and memory are checked again.
	 * @throws AlthingError `job.message_too_large`, `policy.memory`, and as `planJob`
	 */
	async planAndCommit(
		jobId: string,
		spec: Judged["spec"],
		who: Participation,
		submitter: PeerId,
	): Promise<JobPlan> {
		const { policy, datasets, limits, self } = this.#options;
		const plan = await this.#parts.work.plan(spec, who, submitter);
		const pinned = pinnedIfPresent(datasets, { jobId, spec });
		this.commit(plannedJob({ jobId, spec, submitter, self: self.peer }, plan, pinned));

		if (who.largestSize === undefined) return plan;
		requireMessageRoom(plan, limits.messageBytes);
		const dataset = (name: string) => datasets.forAdmission(pinned ?? name);
		const refusal = refusalByMemory({ spec, policy, dataset, self: self.peer, submitter }, plan, who);
		if (refusal !== undefined) throw new AlthingError(refusal.code, refusal.reason);
		return plan;
	}

	/** Counts the costs of a job that was accepted before the node started. */
	async restoreCommitment(job: JobRuntime): Promise<void> {
		const { jobId, spec, charter, proposal } = job;
		const { datasets, self } = this.#options;
		const { submitter } = proposal;
		const dataset = pinnedIfPresent(datasets, job);
		const plan = await this.#parts.work.plan(spec, this.expected(spec, charter, dataset), submitter);
		// A job that has resumed meanwhile is counted for its real participants.
		if (this.#options.budgets.commitments.has(jobId)) return;
		this.commit(plannedJob({ jobId, spec, submitter, self: self.peer }, plan, dataset));
	}

	commit(planned: PlannedJob | undefined): void {
		if (planned !== undefined)
			this.#options.budgets.commitments.add(planned, () => this.#parts.mayRun(planned.jobId));
	}
}
