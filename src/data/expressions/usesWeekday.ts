/** Finds the expressions of a job that builds without the capability `rich-columns` refuse. */

const EXPRESSION_KEYS = new Set(["where", "expression"]);
const WEEKDAY = /\bweekday\s*\(|\b(?:date_part|extract)\s*\(\s*'?weekday\b/i;

/** Whether any condition or derived column in a job takes a weekday. `hour` needs a timestamp, which tells by itself. */
export function usesWeekday(job: unknown, isExpression = false): boolean {
	if (typeof job === "string") return isExpression && WEEKDAY.test(job);
	if (typeof job !== "object" || job === null || ArrayBuffer.isView(job)) return false;
	if (Array.isArray(job)) return job.some((one) => usesWeekday(one, isExpression));
	return Object.entries(job).some(([key, value]) => usesWeekday(value, EXPRESSION_KEYS.has(key)));
}
