/**
 * What one audit of the ledger hands to the next. It holds no verdict but "these jobs had no difference in these records":
 * a job that had one, or that has a new record, is audited again from its first record by the full audit's own rules.
 *
 * That finds what a full audit finds, because every rule compares the records of one job, and the changes to the
 * accounts, which the checkpoint keeps whole.
 */
import { decodeCanonical, toHex } from "#crypto/encoding/cbor.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { parseEntry } from "#src/privacy/budget/records.ts";
import type { JournalRecord } from "../../store/journal.ts";
import type { ArchivePosition } from "../../store/journalArchive.ts";
import { idsInEvidence } from "../executed.ts";
import { BUDGET_KIND } from "../ledgerRecords.ts";

/** Increment it whenever this shape or a rule of the audit changes. */
export const CHECKPOINT_FORMAT = 1;

/** Consecutive journal records. */
export interface Span {
	/** A position at or before the first record. Undefined for the journal's start. */
	readonly after: ArchivePosition | undefined;
	/** The sequence numbers of the first and the last record. */
	readonly first: number;
	last: number;
}

export interface AuditCheckpoint {
	/** The last record that was audited. Its hash exposes a journal that was replaced by another of the same length. */
	end: { readonly after: ArchivePosition | undefined; readonly sequence: number; readonly sha256: string };
	/** Where each subject's records are. */
	readonly spans: Map<string, Span>;
	/** The ledger's entries that change accounts. */
	readonly changes: JournalRecord[];
	/** The subjects that had a difference. */
	differing: ReadonlySet<string>;
	/** The subjects that share a charge with another, and are therefore audited together. Normally none. */
	readonly entangled: Set<string>;
	/** The sequence of the last ledger entry before a restore that dropped the rounds' decisions, or 0. */
	lastWithoutProofs: number;
	/** The accounts that the last full replay found over their limits. */
	overdrawn: readonly string[];
}

export function emptyCheckpoint(): AuditCheckpoint {
	return {
		end: { after: undefined, sequence: 0, sha256: "" },
		spans: new Map(),
		changes: [],
		differing: new Set(),
		entangled: new Set(),
		lastWithoutProofs: 0,
		overdrawn: [],
	};
}

/** Returns the subject of a job's or a charge's ID. A charge's ID is its job's, a slash, and more. */
export function subjectOf(id: string): string {
	return id.split("/", 1)[0]!;
}

/**
 * Returns the subjects that a record concerns, or `accounts` for a change to the accounts, which concerns all later
 * charges.
 * @throws AlthingError if the record cannot be decoded
 */
export function subjectsOf(written: JournalRecord): readonly string[] | "accounts" {
	if (written.kind !== BUDGET_KIND) return idsInEvidence(written).map(subjectOf);

	const { record } = parseEntry(decodeCanonical(written.body));
	if (record.type === "charge") return [...new Set([record.jobId, record.chargeId].map(subjectOf))];
	if (record.type === "refund" || record.type === "finalise") return [subjectOf(record.chargeId)];
	return record.type === "time" || record.type === "submit" ? [] : "accounts";
}

/** Notes where a new record is, and returns the subjects that it concerns. */
export function enter(
	{ spans, changes, entangled }: AuditCheckpoint,
	record: JournalRecord,
	after: ArchivePosition,
): readonly string[] {
	const subjects = subjectsOf(record);
	if (subjects === "accounts") {
		changes.push(copyOf(record));
		return [];
	}

	for (const subject of subjects) {
		const span = spans.get(subject);
		if (span === undefined) spans.set(subject, { after, first: record.sequence, last: record.sequence });
		else span.last = record.sequence;
		if (record.kind === BUDGET_KIND && subjects.length > 1) entangled.add(subject);
	}
	return subjects;
}

/** Returns ascending, disjoint spans that hold all records of these subjects. */
export function spansOf({ spans }: AuditCheckpoint, subjects: Iterable<string>): Span[] {
	const wanted = [...subjects].flatMap((subject) => spans.get(subject) ?? []);
	const joined: Span[] = [];
	for (const span of wanted.sort((a, b) => a.first - b.first)) {
		const before = joined.at(-1);
		// Spans in one block are joined too, so that no block is read twice.
		if (before !== undefined && (span.after?.sequence ?? 0) < before.last)
			before.last = Math.max(before.last, span.last);
		else joined.push({ ...span });
	}
	return joined;
}

export function hashOf({ kind, body }: JournalRecord): string {
	return toHex(sha256(Buffer.from(`${kind}\n`), body));
}

/** Copies a record, because a view of its body would keep the whole journal block in memory. */
export function copyOf({ sequence, kind, body }: JournalRecord): JournalRecord {
	return { sequence, kind, body: new Uint8Array(body) };
}
