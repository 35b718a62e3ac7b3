/** The write-ahead records of multi-party PSI. */
import { z } from "zod";
import { encodeCanonical, toHex } from "#crypto/encoding/cbor.ts";
import { bytesUpTo, decodeRecord, hashBytes } from "../../wire.ts";
import { type Learned, learnedSchema } from "../writeAhead.ts";

const writeAheadSchema = z.discriminatedUnion("kind", [
	/**
	 * Records another session in which the hub is answered. `attempt` is its number, and is absent in records
	 * from before sessions were numbered.
	 */
	z.strictObject({ kind: z.literal("answered"), attempt: z.int().min(1).optional() }),
	/**
	 * At the hub, a session began. `restarted` is the index of the party whose restart caused it, and is absent
	 * for the first session.
	 */
	z.strictObject({ kind: z.literal("began"), restarted: z.int().min(0).optional() }),
	/** At the hub: the intersection, stored under this hash, so that every recipient gets the same one. */
	z.strictObject({ kind: z.literal("found"), common: hashBytes }),
	z.strictObject({ kind: z.literal("learned"), learned: learnedSchema }),
	/** The job is over at a party that is not a recipient, or all concurrent sessions are over. */
	z.strictObject({ kind: z.literal("over") }),
	/** A record of one of several concurrent sessions, identified by its hub's index. */
	z.strictObject({ kind: z.literal("part"), hub: z.int().min(0), record: bytesUpTo(1000) }),
]);
type ManyWriteAhead = z.infer<typeof writeAheadSchema>;

export function encodeWriteAhead(writeAhead: ManyWriteAhead): Uint8Array {
	return encodeCanonical(writeAhead as never);
}

export interface Standing {
	/** The number of sessions in which the hub was answered. */
	readonly answered: number;
	/** Whether some of those sessions had no number, so that the hub has not counted them. */
	readonly hasUnnumberedAnswers: boolean;
	/** At the hub, for each session so far, the index of the party whose restart caused it, if any. */
	readonly sessions: readonly (number | undefined)[];
	/** The hash of the intersection, at the hub. */
	readonly common: Uint8Array | undefined;
	readonly learned: Learned | undefined;
	/** Whether this party has nothing left to do. */
	readonly isOver: boolean;
}

/** @throws AlthingError `psi.bad_record` when a journal record is not one of this protocol's */
export function standingIn(records: readonly Uint8Array[]): Standing {
	const answers: (number | undefined)[] = [];
	const sessions: (number | undefined)[] = [];
	let common: Uint8Array | undefined;
	let learned: Learned | undefined;
	let isOver = false;
	for (const writeAhead of records.map((record) =>
		decodeRecord("psi.bad_record", "a set intersection", writeAheadSchema, record),
	)) {
		if (writeAhead.kind === "answered") answers.push(writeAhead.attempt);
		else if (writeAhead.kind === "began") sessions.push(writeAhead.restarted);
		else if (writeAhead.kind === "found") common = writeAhead.common;
		else if (writeAhead.kind === "learned") learned = writeAhead.learned;
		else if (writeAhead.kind === "over") isOver = true;
	}
	return {
		answered: answers.length,
		hasUnnumberedAnswers: answers.includes(undefined),
		sessions,
		common,
		learned,
		isOver: isOver || learned !== undefined,
	};
}

/**
 * Returns the records of one of several comparisons.
 * @throws AlthingError `psi.bad_record`
 */
export function recordsOfPart(records: readonly Uint8Array[], hub: number): readonly Uint8Array[] {
	return records
		.map((record) => decodeRecord("psi.bad_record", "a set intersection", writeAheadSchema, record))
		.flatMap((writeAhead) =>
			writeAhead.kind === "part" && writeAhead.hub === hub ? [writeAhead.record] : [],
		);
}

/**
 * Returns the hex hashes of the blobs that the journal's records refer to.
 * @throws AlthingError `psi.bad_record`
 */
export function blobsNeeded(records: readonly Uint8Array[]): readonly string[] {
	return records.flatMap((record) => {
		const writeAhead = decodeRecord("psi.bad_record", "a set intersection", writeAheadSchema, record);
		if (writeAhead.kind === "part") return blobsNeeded([writeAhead.record]);
		return writeAhead.kind === "found" ? [toHex(writeAhead.common)] : [];
	});
}
