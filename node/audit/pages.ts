/** Paginated queries of the audit log, for the admin RPC. */
import { z } from "zod";
import type { Entry, EntryType } from "../../src/audit/entry.ts";
import { ENTRY_TYPES } from "../../src/audit/entryTypes/index.ts";
import type { AuditLog } from "../api/compliance/auditLog.ts";

/** The most entries scanned for one page, so that a selective search still answers in time. */
const SEARCHED_ENTRIES = 2 ** 17;

const TYPES = Object.keys(ENTRY_TYPES) as EntryType[];
const AREAS = [...new Set(TYPES.map((type) => type.split(".")[0]))].sort();

const name = z.string().min(1).max(256);
const typeOrArea = name.refine(
	(given) => typesOf(given).length > 0,
	`expected an entry type such as job.ended, or one of ${AREAS.join(", ")}`,
);

export const entryQuerySchema = z.strictObject({
	from: z.int().min(0).optional().describe("index of the first entry; omit it to get the newest entries"),
	to: z
		.int()
		.min(0)
		.optional()
		.describe("index after the last entry; use it to page back from the newest entries"),
	limit: z.int().min(0).max(1000).default(100),
	types: z
		.array(typeOrArea)
		.min(1)
		.max(100)
		.optional()
		.describe("entry types such as job.ended, or an area such as job"),
	job: name.optional().describe("job ID or a prefix of it"),
	dataset: name.optional(),
	actor: name.optional(),
	since: z.iso.datetime({ offset: true }).optional(),
	until: z.iso.datetime({ offset: true }).optional(),
	waitSeconds: z.int().min(0).max(20).default(0).describe("how long to wait for the log to reach `from`"),
});

interface Page {
	/** Oldest first. */
	readonly entries: Entry[];
	/**
	 * The `from` of the next page. While it is below `size` and `to`, more entries remain, even after an empty
	 * page.
	 */
	readonly next: number;
	readonly size: number;
}

export async function pageOf(
	log: AuditLog,
	query: z.output<typeof entryQuerySchema>,
	signal: AbortSignal,
): Promise<Page> {
	const { from, to: end = Infinity, limit, types, since, until, waitSeconds, ...subject } = query;
	const filter = {
		...subject,
		types: types?.flatMap(typesOf),
		sinceMs: since === undefined ? undefined : Date.parse(since),
		untilMs: until === undefined ? undefined : Date.parse(until),
	};
	if (from !== undefined && waitSeconds > 0) await reached(log, from, waitSeconds, signal);
	const { size } = log;
	const last = Math.min(size, end);
	const entries: Entry[] = [];
	if (from === undefined) {
		for (let to = last; to > 0 && entries.length < limit && !signal.aborted; to -= SEARCHED_ENTRIES) {
			const range = { from: Math.max(0, to - SEARCHED_ENTRIES), to };
			entries.unshift(...(await log.latest(limit - entries.length, { ...filter, ...range })));
		}
		return { entries, next: last, size };
	}
	const to = Math.min(last, from + SEARCHED_ENTRIES);
	for await (const entry of log.entries({ ...filter, from, to })) {
		if (entries.length === limit) return { entries, next: entry.index, size };
		entries.push(entry);
	}
	return { entries, next: Math.max(from, to), size };
}

async function reached(
	log: AuditLog,
	index: number,
	waitSeconds: number,
	signal: AbortSignal,
): Promise<void> {
	const late = new AbortController();
	const timer = setTimeout(() => late.abort(), waitSeconds * 1000);
	await log.grownBeyond(index, AbortSignal.any([signal, late.signal]));
	clearTimeout(timer);
}

function typesOf(typeOrArea: string): EntryType[] {
	return TYPES.filter((type) => type === typeOrArea || type.startsWith(`${typeOrArea}.`));
}
