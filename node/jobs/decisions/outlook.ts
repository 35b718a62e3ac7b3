/** Shows an approver what a job would cost, and what speaks against it. */

import type { JobDetail } from "../../api/jobs/jobs.ts";
import { rangeField } from "../../data/delivery.ts";
import { foreseen } from "../admission/foresight.ts";
import { cohortMinimumNotices, minimumRecordsNotices } from "../admission/minimumRecords.ts";
import type { JobRuntime } from "../runtime/jobRuntime.ts";
import type { DecisionOptions, DecisionParts, Verdict } from "./contract.ts";
import type { JobCosts } from "./costs.ts";
import type { JobJudge } from "./judge.ts";

interface Parts extends DecisionParts {
	readonly costs: JobCosts;
	readonly judge: JobJudge;
}

export class JobOutlook {
	readonly #options: DecisionOptions;
	readonly #parts: Parts;

	constructor(options: DecisionOptions, parts: Parts) {
		this.#options = options;
		this.#parts = parts;
	}

	/**
	 * Returns, for the approver, the job's local budget cost, its technique's warnings and any reason that it cannot be
	 * approved. Undefined once it is decided.
	 */
	async describe(
		job: JobRuntime,
	): Promise<Pick<JobDetail, "here" | "notices" | "deliveries" | "ring"> | undefined> {
		const { jobId, spec, charter, proposal, agreement } = job;
		if (agreement.ownResponse !== undefined || !agreement.isOpen || job.isRecipient) return undefined;
		const verdict: Verdict = await this.#parts.judge.judgeOrRefuse(job);
		const reason = verdict.decision === "refuse" ? verdict.reason : this.#parts.code.misfit(job);
		const refusal = reason === undefined ? {} : { refusal: reason };
		try {
			const who = this.#parts.costs.expected(spec, charter, verdict.dataset);
			const plan = await this.#parts.work.plan(spec, who, proposal.submitter);
			const budget = this.#parts.costs.costOf(spec, plan, verdict.dataset);
			const own = this.#options.datasets.forAdmission(verdict.dataset ?? spec.data.set);
			const notices = foreseen(spec, plan, {
				own,
				participants: who.participants - agreement.responses.filter(({ accept }) => !accept).length,
				declared: agreement.responses.flatMap(({ accept, publicSize }) => (accept ? (publicSize ?? []) : [])),
			});
			return {
				here: { ...refusal, ...(budget && { budget }) },
				notices: [
					...notices,
					...cohortMinimumNotices(spec, charter, {
						peer: job.self,
						submitted: proposal.submitter === job.self,
					}),
					...minimumRecordsNotices(spec, charter),
				],
				...rangeField(verdict.dataset),
				...(plan.ring && { ring: plan.ring }),
			};
		} catch (error) {
			this.#options.log.debug({ job: jobId, err: error }, "could not estimate the job's budget cost");
			return { here: refusal };
		}
	}
}
