/**
 * Divides the audit log into tiles of 256 entries. A mark in the journal precedes each tile and records its
 * position, plus the hash and topics of the previous tile. At startup the node reads only the marks and the
 * last tile. Missing marks are rebuilt from the entries.
 */
import type { Entry } from "#src/audit/entry.ts";
import type { EntryFilter } from "#src/audit/entryFilter.ts";
import { defineRecordKind } from "../../api/restoreRules.ts";
import type { ArchivePosition } from "../../store/journalArchive.ts";

/** Journal record kinds. An entry record holds one leaf per line. */
export const ENTRY_KIND = defineRecordKind("audit", "keep");
export const MARK_KIND = defineRecordKind("audit-mark", "keep");

export const TILE_HEIGHT = 8;
export const TILE_ENTRIES = 2 ** TILE_HEIGHT;
/**
 * At least this many of the newest entries stay in memory with their hashes. Witnesses and followers ask about the last
 * 20 seconds, in which a fast job writes up to 1,000.
 */
export const RECENT_ENTRIES = 8 * TILE_ENTRIES;

/** An id prefix of this length distinguishes most jobs, even after `tuning-`. */
const JOB_CHARACTERS = 10;

/** The types, jobs and time range of a tile's entries, which let a search skip the tile. */
export interface Topics {
	readonly types: string[];
	/** Job id prefixes. Earlier releases wrote null for more than 32. */
	jobs: string[] | null;
	earliestMs: number;
	latestMs: number;
}

export interface Mark {
	/** The journal's id. The position is meaningless in a rewritten journal, such as after a migration. */
	readonly journal: string;
	/** The position after which the tile's entries begin. */
	readonly after: ArchivePosition;
	/** Absent for the first tile. */
	readonly previous?: { readonly hash: Uint8Array; readonly topics: Topics } | undefined;
}

export function noTopics(): Topics {
	return { types: [], jobs: [], earliestMs: Infinity, latestMs: -Infinity };
}

export function addTopics(topics: Topics, { type, job, time }: Entry): void {
	if (!topics.types.includes(type)) topics.types.push(type);
	const beginning = job?.slice(0, JOB_CHARACTERS);
	if (beginning !== undefined && topics.jobs?.includes(beginning) === false) topics.jobs.push(beginning);
	const timeMs = Date.parse(time);
	topics.earliestMs = Math.min(topics.earliestMs, timeMs);
	topics.latestMs = Math.max(topics.latestMs, timeMs);
}

/** Returns false only if no entry in the tile matches. */
export function mayMatch(topics: Topics, filter: EntryFilter): boolean {
	const { types, sinceMs = -Infinity, untilMs = Infinity } = filter;
	const job = filter.job?.slice(0, JOB_CHARACTERS);
	return (
		topics.latestMs >= sinceMs &&
		topics.earliestMs < untilMs &&
		(types === undefined || types.some((type) => topics.types.includes(type))) &&
		(job === undefined || topics.jobs === null || topics.jobs.some((known) => known.startsWith(job)))
	);
}
