/** Lists the stored results that an earlier release computed. One advisory covers them all. */
import { hasCode } from "#crypto/error.ts";
import { BEFORE_AUDIT_LOG, EARLIER_VERSION_REMEDY, findEarlierVersion } from "#src/jobs/stored/release.ts";
import type { AuditLog } from "../api/compliance/auditLog.ts";
import { ADVISORY_ID, type AdvisoryReport, type ConcernedResult } from "../api/operations/advisories.ts";
import type { AllJobs } from "../jobs/allJobs.ts";
import { VERSION } from "../version.ts";

type EarlierResult = Pick<ConcernedResult, "kind" | "id" | "name" | "version">;

export async function listAdvisories(
	audit: Pick<AuditLog, "entries">,
	jobs: Pick<AllJobs, "list">,
): Promise<AdvisoryReport> {
	const results = await listEarlierResults(audit, jobs);
	const advisory = {
		id: ADVISORY_ID,
		kind: "wrong" as const,
		severity: "high" as const,
		canApply: results.length > 0,
		affected: [...new Set(results.map(({ version }) => version))],
		fixed: VERSION,
		subject: "a result that an earlier version computed",
		fault: "Faults that were fixed later may have made it wrong, or revealed more than was stated.",
		remedy: EARLIER_VERSION_REMEDY,
		results: results.map((result) => ({ ...result, verdict: "may" as const, cause: "version" as const })),
	};
	return { complete: true, advisories: [advisory] };
}

/** Reads the log, because a node that has left its federation lists none of its jobs, but still has their models. */
async function listEarlierResults(
	audit: Pick<AuditLog, "entries">,
	jobs: Pick<AllJobs, "list">,
): Promise<EarlierResult[]> {
	const types = ["log.began", "node.started", "job.proposed", "job.started", "data.used"] as const;
	const proposed = new Map<string, EarlierResult | undefined>();
	const results = new Set<EarlierResult>();
	let version: string | undefined;
	/** When the log began, if the node had run before. */
	let began: string | undefined;

	for await (const entry of audit.entries({ types })) {
		const { job: id = `entry ${entry.index}`, dataset } = entry;
		if (entry.type === "log.began") began = entry.facts.earlierRecords > 0 ? entry.time : undefined;
		else if (entry.type === "node.started") version = findEarlierVersion(entry.facts.software, VERSION);
		else if (entry.type === "job.proposed")
			proposed.getOrInsert(
				id,
				version === undefined ? undefined : { kind: "job", id, name: entry.facts.name, version },
			);
		else if (entry.type === "job.started" || entry.facts.use === "job") {
			const job = proposed.get(id);
			if (job !== undefined) results.add(job);
		} else if (version !== undefined) {
			const kind = entry.facts.use === "privacy_audit" ? "audit" : entry.facts.use;
			results.add({ kind, id, name: `on ${dataset}`, version });
		}
	}

	const unlogged = began
		? (await listJobs(jobs)).filter(({ id, createdAt }) => !proposed.has(id) && createdAt < began)
		: [];
	const oldest = unlogged
		.filter(({ round }) => round > 0)
		.map(({ id, name }): EarlierResult => ({ kind: "job", id, name, version: BEFORE_AUDIT_LOG }));
	return [...oldest.toReversed(), ...results];
}

function listJobs(jobs: Pick<AllJobs, "list">): ReturnType<AllJobs["list"]> {
	return jobs.list().catch((error: unknown) => {
		if (hasCode(error, "federation.not_member")) return [];
		throw error;
	});
}
