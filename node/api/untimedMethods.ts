/**
 * The methods that may read the whole journal or audit log, and therefore have no time limit. Clients import this without
 * the server. The Python and R clients have the same list.
 */
export const UNTIMED_METHODS: ReadonlySet<string> = new Set([
	"audit.verify",
	"budget.audit",
	"compliance.agreement",
	"compliance.applicability",
	"compliance.attest",
	"compliance.profile",
	"compliance.records",
	"compliance.report",
	"compliance.review",
	"compliance.status",
	"compliance.withdraw",
]);

/** For a worker's task in such a method: the longest delay of a timer, 24 days. */
export const NO_TIME_LIMIT_MS = 2 ** 31 - 1;

/** The time limit of `backup.check`, which reads the whole store. */
export const BACKUP_CHECK_MS = 24 * 3_600_000;
