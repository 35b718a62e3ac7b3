/**
 * The privacy floor, the rule for exact disclosures and standing approvals. They may have changed since a job was
 * accepted, so they are applied again whenever it starts or resumes, and after an amendment.
 */

import { AlthingError } from "#crypto/error.ts";
import type { Charter } from "#protocols/federation/index.ts";
import { howToAmend } from "#src/jobs/charterRule.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import type { Budgets } from "../../budget/budgets.ts";
import { refusalByAmendment } from "../admission/amendedRules.ts";
import type { JobPolicy } from "../admission/judgement.ts";
import { chooseExactRule } from "../admission/policyChecks.ts";
import { refuseMarkedMember } from "../admission/recipient.ts";
import type { Standing } from "../admission/standing.ts";
import { hasExactResult } from "./jobDisclosure.ts";
import type { JobRuntime } from "./jobRuntime.ts";

export interface CurrentRulesOptions {
	readonly policy: Pick<JobPolicy, "exactDisclosures">;
	/** The charter in force, which may be later than the job's. */
	readonly charter: () => Charter;
	readonly budgets: Pick<Budgets, "rollback">;
	readonly approvals?: Standing;
	readonly store: { readonly audit: AuditLog };
}

/** @returns why an accepted job must not use this organization's records now; undefined if it may */
export async function refusalByCurrentRules(
	job: JobRuntime,
	options: CurrentRulesOptions,
): Promise<AlthingError | undefined> {
	return (
		options.budgets.rollback ??
		(await options.approvals?.refusalOf(job)) ??
		(await refusalByExactRule(job, options)) ??
		refusalByAmendment(job, options.charter()) ??
		refuseMarkedMember(job.spec, options.charter(), job.self)
	);
}

async function refusalByExactRule(
	job: JobRuntime,
	{ policy, charter, store }: CurrentRulesOptions,
): Promise<AlthingError | undefined> {
	const rules = [charter().rules.privacyFloor.exactDisclosures, chooseExactRule(policy, job.isFromAdmin)];
	const isRefused = rules.includes("refuse");
	if (!(isRefused || rules.includes("require_approval")) || !hasExactResult(job)) return undefined;
	const isCharters = rules[0] === (isRefused ? "refuse" : "require_approval");
	const remedy = isCharters ? ` ${howToAmend("privacyFloor.exactDisclosures")}` : "";
	const refusal = (why: string) =>
		new AlthingError(
			"policy.exact_disclosure",
			`The job has an exact disclosure, which the current charter or policy ${why}${remedy}`,
			{ job: job.jobId },
		);
	if (isRefused)
		return refusal("refuses (exactDisclosures). Propose a job with differential privacy instead.");
	const [accepted] = await store.audit.latest(1, { types: ["job.accepted"], job: job.jobId });
	if (accepted?.facts.by === "person" || accepted?.facts.standingApproval !== undefined) return undefined;
	return refusal(
		"allows only with manual approval (exactDisclosures). This job was approved automatically, so submit it again.",
	);
}
