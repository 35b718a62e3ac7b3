/** Checks a job against the charter, policy, data and budget. It never answers the job. */

import { AlthingError } from "#crypto/error.ts";
import { memberOf } from "#protocols/federation/index.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import type { JobPlan } from "#src/jobs/jobPlan.ts";
import { isMeasuring } from "#src/techniques/queries/followedBy.ts";
import { DEFAULT_DELTA } from "#src/techniques/training/job/openTraining.ts";
import { listMeasurements, listOwnReleases } from "../../data/measuring/schemaMeasurements.ts";
import { isStoreFailure } from "../../store/index.ts";
import { findMinimumRecords, judgeJob } from "../admission/acceptance.ts";
import { refusalByAccepted } from "../admission/budgetOutlook.ts";
import { affordableFor } from "../admission/deliveries.ts";
import { type Acceptance, type Planner, refuse } from "../admission/judgement.ts";
import { refusalOnceApproved } from "../admission/minimumRecords.ts";
import { refusalByExactResults } from "../admission/policyChecks.ts";
import { refusalByDisk } from "../admission/resourceLimits.ts";
import { refusalByOwnModel, refusalByOwnTraining } from "../admission/validatedModel.ts";
import { jobErrorOf } from "../runs/failures.ts";
import type { JobRuntime } from "../runtime/jobRuntime.ts";
import type { DecisionOptions, DecisionParts, Judged, Verdict } from "./contract.ts";

export class JobJudge {
	readonly #options: DecisionOptions;
	readonly #parts: DecisionParts;

	constructor(options: DecisionOptions, parts: DecisionParts) {
		this.#options = options;
		this.#parts = parts;
	}

	/**
	 * Judges a job against the charter, policy, data and budget, without answering.
	 * @param plan the job's plan, if already known
	 */
	async judge(job: Judged, plan?: JobPlan): Promise<Verdict> {
		const { jobId, spec, charter, proposal } = job;
		const { submitter } = proposal;
		const { policy, budgets, datasets, self, limits } = this.#options;
		if (budgets.rollback !== undefined) return refuse(budgets.rollback.code, budgets.rollback.message);
		const byCode = this.#parts.code.refusal(spec);
		if (byCode !== undefined) return byCode;
		const planner: Planner = async (planned, who) => plan ?? this.#parts.work.plan(planned, who, submitter);
		await budgets.commitments.restored;
		const accepted = () => budgets.commitments.besides(jobId);
		const token = job.token ?? budgets.ledger.tokenOf(jobId);
		const asked = { spec, charter, policy, plan: planner, submitter, token, self: self.peer, accepted };
		const whole = datasets.get(spec.data.set);
		const dataset = whole && (await affordableFor(asked, whole, budgets));
		const sources = whole && isMeasuring(spec) ? await datasets.findSources(whole.name) : undefined;
		const paid = listMeasurements(budgets.ledger, listOwnReleases(sources), DEFAULT_DELTA);
		const hasDeclaredNone = whole === undefined && memberOf(charter, self.peer)?.declared.records === 0;
		const verdict = await judgeJob({
			...asked,
			seemsWithoutRecords: hasDeclaredNone && (await datasets.list()).length === 0,
			paidMultipliers: paid.map(({ noiseMultiplier }) => noiseMultiplier),
			currentCharter: this.#options.charter(),
			messageBytes: limits.messageBytes,
			ledger: budgets.ledger,
			dataset: (name) => datasets.forAdmission(dataset ?? name),
			jobId,
			isFromAdmin: job.isFromAdmin,
			exactResults: () => this.#parts.exactResults(job),
			at: new Date().toISOString(),
		});
		const refusal = verdict.decision === "refuse" ? undefined : await this.#refusalByModels(job, dataset);
		// A refusal is final. If a person must decide first, there may be space by then, and otherwise the job waits.
		const noRoom =
			verdict.decision === "accept" ? await refusalByDisk(spec, this.#options.store.space) : undefined;
		return { ...(refusal ?? noRoom ?? verdict), dataset };
	}

	/** Like {@link judge}, but an error becomes a refusal. */
	judgeOrRefuse(job: Judged): Promise<Verdict> {
		return this.judge(job).catch((error: unknown) => this.refuseUnjudged(job, error));
	}

	/** Refuses a job that could not be judged, so that the others do not wait. They are not told the error's text. */
	refuseUnjudged({ jobId }: Judged, error: unknown): Acceptance {
		if (isStoreFailure(error)) throw error;

		this.#options.log.error({ job: jobId, err: error }, "could not judge the job");
		const reason = "the node could not check the job; the operator can find the details in the node's log";
		return { decision: "refuse", code: jobErrorOf(error).code, reason };
	}

	/** Rechecks the limits that jobs share, because other jobs may have been accepted during planning. */
	recount(job: JobRuntime, verdict: Verdict): Verdict {
		if (verdict.decision === "refuse") return verdict;
		const { policy, self, budgets } = this.#options;
		const exactResults = () => this.#parts.exactResults(job);
		const { planned } = verdict;
		const refusal =
			refusalByExactResults({ spec: job.spec, policy, self: self.peer, exactResults }) ??
			(planned && refusalByAccepted(budgets.ledger, budgets.commitments.besides(job.jobId), planned));
		return refusal === undefined ? verdict : refuse(refusal.code, refusal.reason);
	}

	/** Call it only when nothing else keeps this node from accepting the job, because the outcome is exact. */
	countExactly({ spec, charter }: JobRuntime, verdict: Verdict): Verdict {
		const { datasets, self } = this.#options;
		if (verdict.decision === "refuse" || traitsOf(spec).bringsRecords?.(self.peer) === false) return verdict;
		const dataset = datasets.forAdmission(verdict.dataset ?? spec.data.set);
		const minimum = findMinimumRecords({ charter, currentCharter: this.#options.charter() });
		return (dataset && refusalOnceApproved(spec, dataset, minimum)) ?? verdict;
	}

	/** Refuses to evaluate a model that this node does not have, or to validate one on its training records. */
	async #refusalByModels({ spec }: Judged, dataset: Verdict["dataset"]): Promise<Acceptance | undefined> {
		const { evaluates, validates } = traitsOf(spec);
		if (validates !== undefined && dataset !== undefined) {
			const { evaluatedModels, budgets, self } = this.#options;
			const trained = await evaluatedModels.findOfJob(validates.job);
			const charged = budgets.ledger.registrationOfJob(validates.job);
			const own = { self: self.peer, dataset, trained, charged };
			return refusalByOwnTraining(validates, own) ?? (await refusalByOwnModel(validates, trained));
		}
		if (evaluates === undefined) return undefined;
		try {
			await this.#options.evaluatedModels.released(evaluates.models, spec.data.description!);
			return undefined;
		} catch (error) {
			if (error instanceof AlthingError)
				return { decision: "refuse", code: error.code, reason: error.message };
			throw error;
		}
	}
}
