/**
 * The register of data subject requests and their deadlines. Only the organization's own case file identifies
 * the requester.
 */
import { z } from "zod";
import { LAWS, REQUEST_OUTCOMES, RIGHTS } from "../../audit/declarations/laws.ts";
import type { EntryRange } from "../assessment.ts";
import { dayOf, deadlineOf } from "./deadlines.ts";
import { cited, type History, type RequestHistory } from "./history.ts";

export const requestRecordSchema = z.object({
	reference: z.string(),
	law: z.enum(LAWS),
	right: z.enum(RIGHTS),
	provision: z.string(),
	dataset: z.string().nullable(),
	receivedOn: z.string(),
	dueOn: z.string(),
	isExtended: z.boolean(),
	closedOn: z.string().nullable(),
	outcome: z.enum(REQUEST_OUTCOMES).nullable(),
	standing: z.enum(["open", "overdue", "closed_in_time", "closed_late"]),
	entries: z.array(z.array(z.int()).length(2).readonly()),
});
export interface RequestRecord extends z.infer<typeof requestRecordSchema> {
	entries: EntryRange[];
}

/**
 * Returns the requests that were open at any time in the period, earliest deadline first. A request that
 * names no dataset may concern any of them.
 * @param asOf the ISO time against which deadlines are judged
 */
export function requestRecords(history: History, asOf: string): RequestRecord[] {
	const { job, account, federation } = history.scope;
	const isNarrowed = (job ?? account ?? federation) !== undefined;
	const datasets = new Set([undefined, ...history.datasetsInScope().map(({ name }) => name)]);
	return [...history.requests.values()]
		.filter(({ received }) => !isNarrowed || datasets.has(received.dataset))
		.filter(({ closed }) => closed === undefined || !history.isBeforePeriod(closed))
		.map((request) => requestRecord(request, asOf))
		.sort((a, b) => Date.parse(a.dueOn) - Date.parse(b.dueOn));
}

export function requestRecord({ received, extended, closed }: RequestHistory, asOf: string): RequestRecord {
	const { reference, law, right, receivedOn } = received.facts;
	const { dueOn } = (extended ?? received).facts;
	const [inTime, late] =
		closed === undefined ? (["open", "overdue"] as const) : (["closed_in_time", "closed_late"] as const);
	return {
		reference,
		law,
		right,
		provision: deadlineOf(law, right, receivedOn).provision,
		dataset: received.dataset ?? null,
		receivedOn,
		dueOn,
		isExtended: extended !== undefined,
		closedOn: closed === undefined ? null : dayOf(closed.time),
		outcome: closed?.facts.outcome ?? null,
		standing: dayOf(closed?.time ?? asOf) > dueOn ? late : inTime,
		entries: cited([received, extended, closed]),
	};
}
