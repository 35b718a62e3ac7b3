/** Tells which version computed a job. The audit log is the only record of that, and outlasts a federation and a restore. */
import { BEFORE_AUDIT_LOG, findEarlierVersion } from "#src/jobs/stored/release.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import { VERSION } from "../../version.ts";

/** Clients poll jobs and models, and the answer for a logged proposal never changes. */
const known = new WeakMap<object, Map<string, string | undefined>>();

/**
 * Returns the version under which a job was proposed, unless it is this release.
 * @param createdAt tells a job that predates the log from one that a restored node has only heard of
 */
export async function findJobVersion(
	audit: Pick<AuditLog, "latest">,
	job: string,
	createdAt = "",
): Promise<string | undefined> {
	const versions = known.getOrInsert(audit, new Map());
	if (versions.has(job)) return versions.get(job);

	// A crash can make the node log a proposal again.
	const [first] = await audit.latest(Infinity, { types: ["job.proposed"], job });
	if (first === undefined) {
		const [began] = await audit.latest(1, { types: ["log.began"], to: 1 });
		return began?.facts.earlierRecords && createdAt < began.time ? BEFORE_AUDIT_LOG : undefined;
	}
	const [started] = await audit.latest(1, { types: ["node.started"], to: first.index });
	versions.set(job, started && findEarlierVersion(started.facts.software, VERSION));
	return versions.get(job);
}
