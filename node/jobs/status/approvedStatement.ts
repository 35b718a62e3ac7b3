/**
 * Gives a job's details the disclosure statement that this organization decided on, and says if an earlier version
 * computed the job. The audit log is the only record of both: a statement that is computed again changes with the software.
 */
import type { StatedDisclosure } from "#src/audit/statedDisclosure.ts";
import { EARLIER_VERSION_CODE, warnOfEarlierVersion } from "#src/jobs/stored/release.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import { findJobVersion } from "../../store/auditLog/jobVersion.ts";

const NOT_RECORDED =
	"This node has no record of the disclosure statement under which the job was approved or rejected. The one shown was computed later.";

/** What the audit log has of a job. */
export interface RecordedStatement {
	readonly disclosure: StatedDisclosure | undefined;
	/** The version under which the job was proposed, unless it is this release. */
	readonly earlierVersion: string | undefined;
}

export async function recordedStatement(
	audit: Pick<AuditLog, "latest">,
	{ id: job, createdAt }: Pick<JobDetail, "id" | "createdAt">,
): Promise<RecordedStatement> {
	const [proposed] = await audit.latest(1, { types: ["job.proposed"], job });
	const [decided] = await audit.latest(1, { types: ["job.accepted", "job.refused"], job });
	return {
		disclosure: decided?.facts.disclosure ?? proposed?.facts.disclosure,
		earlierVersion: await findJobVersion(audit, job, createdAt),
	};
}

/** Replaces the statement in a job's details with the recorded one, and adds the notice of an earlier version. */
export function withRecordedStatement(
	detail: JobDetail,
	{ disclosure, earlierVersion }: RecordedStatement,
): JobDetail {
	const shown = { ...detail, ...(earlierVersion && { earlierVersion }) };
	const message = warnOfEarlierVersion(shown);
	if (message !== undefined) {
		// The details of a job from before a restore may have the notice already.
		const others = (detail.codedNotices ?? []).filter(({ code }) => code !== EARLIER_VERSION_CODE);
		shown.codedNotices = [{ code: EARLIER_VERSION_CODE, message }, ...others];
		shown.notices = [...new Set([message, ...(detail.notices ?? [])])];
	}

	if (disclosure === undefined)
		return { ...shown, notices: [...new Set([...(shown.notices ?? []), NOT_RECORDED])] };

	const result = detail.presentation?.result;
	if (earlierVersion === undefined || result?.methods === undefined) return { ...shown, disclosure };
	// A technique's own methods end with a summary of the statement that this version would give the job.
	const methods = result.methods.with(-1, restateDisclosure(disclosure));
	return { ...shown, disclosure, presentation: { ...detail.presentation, result: { ...result, methods } } };
}

/** Restates a statement on record for the methods of a report. */
export function restateDisclosure({ items, keysQueriedText, statusReason }: StatedDisclosure): string {
	const byLead = Map.groupBy(
		items,
		({ to, protectionText }) => `The following was revealed to ${to} (${protectionText})`,
	);
	const assumptions = [...new Set(items.flatMap(({ assumes }) => assumes))];
	return [
		...[...byLead].map(([lead, group]) => `${lead}: ${group.map(({ what }) => what).join("; ")}.`),
		assumptions.length > 0 && `This assumes ${assumptions.join("; ")}.`,
		keysQueriedText,
		statusReason,
	]
		.filter(Boolean)
		.join(" ");
}
