/**
 * One pass of the ledger's audit over the journal, from its start or from a checkpoint. It does no I/O: it yields what it
 * wants to read, and its caller resumes it with that block.
 */
import { decodeCanonical } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { type AuditReport, auditLedger, type Executed } from "#src/privacy/budget/audit.ts";
import { type LedgerEntry, parseEntry } from "#src/privacy/budget/records.ts";
import type { JournalRecord } from "../../store/journal.ts";
import type { ArchivePosition, Block } from "../../store/journalArchive.ts";
import { ExecutedReader, marksRestore } from "../executed.ts";
import { BUDGET_KIND } from "../ledgerRecords.ts";
import {
	type AuditCheckpoint,
	copyOf,
	emptyCheckpoint,
	enter,
	hashOf,
	type Span,
	spansOf,
	subjectOf,
	subjectsOf,
} from "./checkpoint.ts";

export interface ReplayOrder {
	/** This node's peer ID. */
	readonly self: PeerId;
	/** Later records are left to the next pass. */
	readonly lastSequence: number;
	/** Absent for a full replay. The pass takes ownership of it. */
	readonly checkpoint?: AuditCheckpoint | undefined;
}

export interface Replayed {
	readonly differences: AuditReport["differences"];
	/** Present if the whole journal was replayed, which also happens if the checkpoint does not fit it. */
	readonly whole?: AuditReport;
	readonly checkpoint: AuditCheckpoint;
}

/** The block after a position, or the one that follows the last. The answer is undefined at the journal's end. */
export type Wanted = { readonly after: ArchivePosition | undefined } | "next";

export type Reading<Result> = Generator<Wanted, Result, Block | undefined>;

/** @throws AlthingError if a record cannot be decoded */
export function* replay(order: ReplayOrder): Reading<Replayed> {
	const { checkpoint } = order;
	return (checkpoint && (yield* replayFrom(checkpoint, order))) ?? (yield* replayAll(order));
}

function* replayAll({ self, lastSequence }: ReplayOrder): Reading<Replayed> {
	const checkpoint = emptyCheckpoint();
	const reader = new ExecutedReader(self);
	const entries: JournalRecord[] = [];
	yield* readNew(checkpoint, lastSequence, (record, after) => {
		enter(checkpoint, record, after);
		reader.take(record);
		if (record.kind === BUDGET_KIND) entries.push(copyOf(record));
	});

	const { executed } = reader;
	const whole = auditLedger(entriesIn(entries), executed);

	checkpoint.lastWithoutProofs = entries.slice(0, executed.entriesWithoutProofs).at(-1)?.sequence ?? 0;
	checkpoint.overdrawn = whole.overdrawn;
	checkpoint.differing = subjectsIn(whole);
	return { differences: whole.differences, whole, checkpoint };
}

/** @returns undefined if only a full replay will do */
function* replayFrom(checkpoint: AuditCheckpoint, order: ReplayOrder): Reading<Replayed | undefined> {
	const subjects = new Set(checkpoint.differing);
	let wasRestored = false;
	const fits = yield* readNew(checkpoint, order.lastSequence, (record, after) => {
		for (const subject of enter(checkpoint, record, after)) subjects.add(subject);
		wasRestored ||= marksRestore(record);
	});
	if (!fits || wasRestored) return undefined;
	if (!subjects.isDisjointFrom(checkpoint.entangled))
		for (const subject of checkpoint.entangled) subjects.add(subject);

	const reader = new ExecutedReader(order.self);
	const entries = [...checkpoint.changes];
	for (const span of spansOf(checkpoint, subjects))
		yield* read(span, (record) => {
			const concerned = subjectsOf(record);
			if (concerned === "accounts" || !concerned.some((subject) => subjects.has(subject))) return;
			if (record.kind === BUDGET_KIND) entries.push(copyOf(record));
			else reader.take(record);
		});
	entries.sort((a, b) => a.sequence - b.sequence);

	const entriesWithoutProofs = entries.filter(
		({ sequence }) => sequence <= checkpoint.lastWithoutProofs,
	).length;
	const report = auditLedger(entriesIn(entries), {
		...about(subjects, reader.executed),
		entriesWithoutProofs,
	});

	checkpoint.differing = subjectsIn(report);
	return { differences: report.differences, checkpoint };
}

type Take = (record: JournalRecord, after: ArchivePosition) => void;

/**
 * Reads the records after a checkpoint, and moves its end.
 * @returns false if the journal does not hold the record at which the checkpoint ended
 */
function* readNew(checkpoint: AuditCheckpoint, last: number, take: Take): Reading<boolean> {
	const { after, sequence: first, sha256 } = checkpoint.end;
	let fits = first === 0;
	let newest: Parameters<Take> | undefined;
	yield* read({ after, first, last }, (record, position) => {
		newest = [record, position];
		if (record.sequence === first) fits = hashOf(record) === sha256;
		else if (fits) take(record, position);
	});

	if (newest !== undefined)
		checkpoint.end = { after: newest[1], sequence: newest[0].sequence, sha256: hashOf(newest[0]) };
	return fits;
}

function* read({ after, first, last }: Span, take: Take): Reading<void> {
	for (let block = yield { after }; block !== undefined; block = yield "next") {
		for (const record of block.records)
			if (record.sequence >= first && record.sequence <= last) take(record, block.after);
		if ((block.records.at(-1)?.sequence ?? 0) >= last) return;
	}
}

/** Leaves out the other jobs that a restore's record of proofs names. */
function about(subjects: ReadonlySet<string>, executed: Executed): Executed {
	const isWanted = ({ jobId }: { jobId: string }) => subjects.has(subjectOf(jobId));
	return { ...executed, rounds: executed.rounds.filter(isWanted), dead: executed.dead.filter(isWanted) };
}

/** A difference without a job or a charge is in a change to the accounts, which every pass replays. */
function subjectsIn({ differences }: AuditReport): Set<string> {
	const ids = differences.flatMap(({ jobId, chargeId }) => [jobId, chargeId]);
	return new Set(ids.flatMap((id) => (id === undefined ? [] : subjectOf(id))));
}

/** Parses entries lazily, because a long history would not fit in memory. */
function* entriesIn(records: readonly JournalRecord[]): Generator<LedgerEntry> {
	for (const { body } of records) yield parseEntry(decodeCanonical(body));
}
