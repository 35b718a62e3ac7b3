/** Formats a job's disclosure statement and privacy cost for the terminal. */

import {
	EXACT_TEXT,
	exactStated,
	type StatedDisclosure,
	type StatedItem,
} from "#src/audit/statedDisclosure.ts";
import { type StatedUnit, unitText } from "#src/privacy/budget/unitText.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import type { Output } from "../common/output.ts";
import { fields, figure, printable } from "../common/text.ts";

/**
 * Formats the items under one heading per kind of protection, followed by the status.
 * @param stated undefined if there is no statement, in which case there are no blocks
 */
export function disclosureBlocks(stated: StatedDisclosure | undefined, out: Output): string[] {
	if (stated === undefined) return [];
	const { items, status, statusReason, keysQueriedText: keys } = stated;
	const groups = [...Map.groupBy(items, ({ protectionText }) => protectionText)].map(
		([protection, group]) =>
			`${out.colors.bold(printable(`Reveals (${protection})`))}\n${fields(group.flatMap(itemFields))}`,
	);
	return [
		...groups,
		fields([
			...(keys === undefined ? [] : [["Keys", keys] as const]),
			["Status", statusReason === undefined ? status : `${status}. ${statusReason}`],
		]),
	];
}

function itemFields({ what, details = [], to, assumes }: StatedItem): [string, string][] {
	const lines: [string, string][] = [
		["  what", what],
		...details.map((detail, at): [string, string] => [`    ${at + 1}`, detail]),
		["    to", to],
	];
	return assumes.length === 0 ? lines : [...lines, ["    assumes", assumes.join("; ")]];
}

/** Whether a job reveals anything without differential privacy. */
export function revealsExactly(job: Pick<JobDetail, "promise" | "disclosure">): boolean {
	return job.promise === undefined || exactStated(job.disclosure).length > 0;
}

/**
 * Formats a job's privacy cost after a round. Exact results are not charged, which must not read as epsilon
 * 0.
 */
export function spentText(epsilonSpent: number, isExact: boolean, delta: number | undefined): string {
	if (isExact && epsilonSpent === 0) return EXACT_TEXT;
	return `epsilon ${figure(epsilonSpent)}${delta === undefined ? "" : ` at delta ${delta}`}`;
}

const WHY_COST_DIFFERS =
	"A job's cost differs from its epsilon, because the budget has its own delta and accounting.";

/** Formats the cost that a job would charge to a dataset's budget. */
export function costText(
	budget: Record<"epsilonBefore" | "epsilonAfter" | "epsilonLimit" | "delta", number> & StatedUnit,
): string {
	const { epsilonBefore, epsilonAfter, epsilonLimit, delta } = budget;
	const left = figure(Math.max(0, epsilonLimit - epsilonAfter));
	return `from epsilon ${figure(epsilonBefore)} to ${figure(epsilonAfter)} of ${epsilonLimit} at delta ${delta}, which leaves ${left} ${unitText(budget)}. ${WHY_COST_DIFFERS}`;
}
