/**
 * Gives a job's details the disclosure statement that this organization decided on. The audit log is its only record:
 * a statement that is computed again changes with the software.
 */
import { approvedParagraph, correctionOf } from "#src/audit/disclosureCorrection.ts";
import type { StatedDisclosure } from "#src/audit/statedDisclosure.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";

const NOT_RECORDED =
	"This node has no record of the disclosure statement under which the job was approved or rejected. The one shown was computed later.";

/** What the audit log has of a job's statement. */
export interface RecordedStatement {
	readonly disclosure: StatedDisclosure | undefined;
	/** The submitter's name at the time, which the statement may use. */
	readonly submitter: string | undefined;
}

export async function recordedStatement(
	audit: Pick<AuditLog, "latest">,
	job: string,
): Promise<RecordedStatement> {
	const types = ["job.proposed", "job.accepted", "job.refused"] as const;
	const entries = await audit.latest(2, { types, job });
	const proposed = entries.find((entry) => entry.type === "job.proposed");
	const decided = entries.find((entry) => entry.type !== "job.proposed");
	return {
		disclosure: decided?.facts.disclosure ?? proposed?.facts.disclosure,
		submitter: proposed?.facts.submitter.organization,
	};
}

/**
 * Replaces the statement in a job's details and in its methods with the recorded one, and adds any correction.
 * @param current this version's statement; undefined if it cannot read the job
 */
export function withRecordedStatement(
	{ disclosureCorrection: earlier, ...detail }: JobDetail,
	recorded: StatedDisclosure | undefined,
	current: StatedDisclosure | undefined,
): JobDetail {
	if (recorded === undefined)
		return {
			...detail,
			...(current && { disclosure: current }),
			notices: [...new Set([...(detail.notices ?? []), NOT_RECORDED])],
		};

	const disclosureCorrection = current === undefined ? earlier : correctionOf(recorded, current);
	const shown = { ...detail, disclosure: recorded, ...(disclosureCorrection && { disclosureCorrection }) };
	// The details of a job from before a restore were computed by the release that restored it.
	const wereOther = earlier ?? (detail.disclosure && correctionOf(recorded, detail.disclosure));
	const result = detail.presentation?.result;
	if (result?.methods === undefined || (disclosureCorrection ?? wereOther) === undefined) return shown;

	const methods = result.methods.with(-1, approvedParagraph(recorded, disclosureCorrection));
	return { ...shown, presentation: { ...detail.presentation, result: { ...result, methods } } };
}
