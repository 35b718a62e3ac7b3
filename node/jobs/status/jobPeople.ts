/** Finds who submitted and who decided a job at this node. The audit log is the only record of both. */
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import type { JobRuntime } from "../runtime/jobRuntime.ts";

type People = Pick<JobDetail, "submittedBy" | "decidedBy">;

export class JobPeople {
	readonly #audit: Pick<AuditLog, "latest">;
	/** Decided jobs, whose people cannot change. */
	readonly #settled = new WeakMap<JobRuntime, People>();

	constructor(audit: Pick<AuditLog, "latest">) {
		this.#audit = audit;
	}

	async of(job: JobRuntime): Promise<People> {
		const settled = this.#settled.get(job);
		if (settled !== undefined) return settled;
		const types = ["job.proposed", "job.accepted", "job.refused"] as const;
		const entries = await this.#audit.latest(2, { types, job: job.jobId });
		const submitter = entries.find(({ type }) => type === "job.proposed")?.actor;
		const decision = entries.find(({ type }) => type !== "job.proposed");
		const standing = decision?.type === "job.accepted" ? decision.facts.standingApproval : undefined;
		const people = {
			...(submitter !== undefined && submitter !== job.proposal.submitter && { submittedBy: submitter }),
			...(decision?.actor !== undefined && { decidedBy: decision.actor }),
			...(standing && { decidedBy: `standing approval ${standing.id}, granted by ${standing.grantedBy}` }),
		};
		if (decision !== undefined) this.#settled.set(job, people);
		return people;
	}
}
