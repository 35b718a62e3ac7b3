/**
 * Gives a job's details the disclosure statement that this organization decided on, and says if an earlier version
 * computed the job. The audit log is the only record of both: a statement that is computed again changes with the software.
 */
import type { StatedDisclosure } from "#src/audit/statedDisclosure.ts";
import {
	BEFORE_AUDIT_LOG,
	describeEarlierVersion,
	EARLIER_VERSION_CODE,
	findEarlierVersion,
} from "#src/jobs/stored/release.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import { VERSION } from "../../version.ts";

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
	job: string,
): Promise<RecordedStatement> {
	const types = ["job.proposed", "job.accepted", "job.refused"] as const;
	const entries = await audit.latest(2, { types, job });
	const proposed = entries.find((entry) => entry.type === "job.proposed");
	const decided = entries.find((entry) => entry.type !== "job.proposed");
	return {
		disclosure: decided?.facts.disclosure ?? proposed?.facts.disclosure,
		earlierVersion: await findVersionAt(audit, proposed?.index),
	};
}

/** @param index of the job's proposal; undefined if the log lacks it */
async function findVersionAt(
	audit: Pick<AuditLog, "latest">,
	index: number | undefined,
): Promise<string | undefined> {
	if (index === undefined) {
		const [began] = await audit.latest(1, { types: ["log.began"], to: 1 });
		return began?.facts.earlierRecords ? BEFORE_AUDIT_LOG : undefined;
	}
	const [started] = await audit.latest(1, { types: ["node.started"], to: index });
	return started && findEarlierVersion(started.facts.software, VERSION);
}

/** Replaces the statement in a job's details with the recorded one, and adds the notice of an earlier version. */
export function withRecordedStatement(
	detail: JobDetail,
	{ disclosure, earlierVersion }: RecordedStatement,
): JobDetail {
	const shown = { ...detail, ...(earlierVersion && { earlierVersion }) };
	const hasResult = detail.round > 0 || detail.state === "completed" || detail.partialAnswer !== undefined;
	if (earlierVersion !== undefined && hasResult) {
		const message = describeEarlierVersion(earlierVersion);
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
