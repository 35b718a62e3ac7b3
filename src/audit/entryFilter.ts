/** Filters for reading the audit log. */

import { parseActor } from "./actor.ts";
import type { Entry, EntryType } from "./entry.ts";

/** An entry must match every field that is set. */
export interface EntryFilter<Type extends EntryType = EntryType> {
	/** First index; default 0. */
	readonly from?: number | undefined;
	/** Index after the last; default the log's size when reading begins. */
	readonly to?: number | undefined;
	readonly types?: readonly Type[] | undefined;
	/** A job id or a prefix of one. */
	readonly job?: string | undefined;
	readonly dataset?: string | undefined;
	/** An actor as recorded, or its name or identity. */
	readonly actor?: string | undefined;
	/** Inclusive start of the range, in wall-clock time. */
	readonly sinceMs?: number | undefined;
	/** Exclusive end of the range, in wall-clock time. */
	readonly untilMs?: number | undefined;
}

export function matches(entry: Entry, filter: EntryFilter): boolean {
	const { from = 0, to = Infinity, types, job, dataset, actor, sinceMs, untilMs } = filter;
	return (
		entry.index >= from &&
		entry.index < to &&
		(types === undefined || types.includes(entry.type)) &&
		(job === undefined || entry.job?.startsWith(job) === true) &&
		(dataset === undefined || entry.dataset === dataset) &&
		(actor === undefined || isActor(entry.actor, actor)) &&
		(sinceMs === undefined || Date.parse(entry.time) >= sinceMs) &&
		(untilMs === undefined || Date.parse(entry.time) < untilMs)
	);
}

function isActor(recorded: string | undefined, wanted: string): boolean {
	if (recorded === undefined) return false;
	const { name, identity } = parseActor(recorded);
	return [recorded, name, identity].includes(wanted);
}
