/** Tells which release computed a result. The audit log records the software at each start of the node. */

/** The only release that kept no audit log. */
export const BEFORE_AUDIT_LOG = "0.1.0";

/**
 * Returns the version in `software`, such as `althing 0.4.0`, if it is earlier than `current`. A development version
 * counts as the release that it leads to.
 */
export function findEarlierVersion(software: string, current: string): string | undefined {
	const version = software.replace(/^althing /, "");
	const [then, now] = [version, current].map((one) => one.replace(/-.*/, "")) as [string, string];
	return then.localeCompare(now, "en", { numeric: true }) < 0 ? version : undefined;
}

export const EARLIER_VERSION_CODE = "job.earlier_version";

export const EARLIER_VERSION_REMEDY = "Run it again before you rely on it.";

/** Returns the notice, or undefined for a result of this release. */
export function describeEarlierVersion(version: string | undefined): string | undefined {
	if (version === undefined) return undefined;
	return `This result was computed by Althing ${version}. Faults that were fixed later may have made it wrong, or revealed more than its disclosure statement says. ${EARLIER_VERSION_REMEDY}`;
}

/** Returns the notice for a job, unless it has computed nothing. */
export function warnOfEarlierVersion(job: {
	readonly earlierVersion?: string | undefined;
	readonly state: string;
	readonly round: number;
	readonly partialAnswer?: unknown;
}): string | undefined {
	const hasResult = job.round > 0 || job.state === "completed" || job.partialAnswer !== undefined;
	return hasResult ? describeEarlierVersion(job.earlierVersion) : undefined;
}
