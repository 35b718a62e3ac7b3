/**
 * The write-ahead records of two-party PSI. A party records each answer before sending it, then its result,
 * then the end of the job.
 */
import { z } from "zod";
import { encodeCanonical } from "../../crypto/encoding/cbor.ts";
import type { ReleaseReader } from "../releaseReader.ts";
import { decodeRecord, hashBytes } from "../wire.ts";

export const learnedSchema = z.strictObject({
	/** The size of the intersection. With noise, it may be negative. */
	matches: z.int(),
	/** The number of local records in the intersection. Absent for a count or sum. */
	records: z.int().min(0).optional(),
	/** The number of local records whose key could not be read. */
	unreadable: z.int().min(0),
	/**
	 * With passes: the number of local records that share each of their match keys with another person's
	 * record.
	 */
	ambiguous: z.int().min(0).optional(),
});
export type Learned = z.infer<typeof learnedSchema>;

const writeAheadSchema = z.discriminatedUnion("kind", [
	/** This party has answered the other party's list, which counts toward the limit on answers. */
	z.strictObject({
		kind: z.literal("answered"),
		exchange: hashBytes.optional(),
		/** The ledger charge that paid for the answer's noise. Absent for an exact answer. */
		attempt: z.int().min(0).optional(),
		/** For a count or sum, the length of the other party's list. A longer list would be a new query. */
		chunks: z.int().min(1).optional(),
	}),
	z.strictObject({
		kind: z.literal("learned"),
		learned: learnedSchema,
		/** For the only recipient, which answers nothing: the ledger charge that paid for its result. */
		attempt: z.int().min(0).optional(),
	}),
	/** Both parties are done, and no further request is answered. */
	z.strictObject({ kind: z.literal("complete") }),
]);
export type PsiWriteAhead = z.infer<typeof writeAheadSchema>;

export function encodeWriteAhead(writeAhead: PsiWriteAhead): Uint8Array {
	return encodeCanonical(writeAhead as never);
}

export interface Standing {
	/** The number of answers given so far. */
	readonly answered: number;
	/** The exchange of the last answer. */
	readonly exchange: Uint8Array | undefined;
	/** The charge that paid for the last answer. */
	readonly attempt: number | undefined;
	/** For a count or sum, the chunk count of the last list that was answered. */
	readonly chunks: number | undefined;
	readonly learned: Learned | undefined;
	readonly isComplete: boolean;
}

/** @throws AlthingError `psi.bad_record` when a journal record is not one of this protocol's */
export function standingIn(records: readonly Uint8Array[]): Standing {
	let answered = 0;
	let exchange: Uint8Array | undefined;
	let attempt: number | undefined;
	let chunks: number | undefined;
	let learned: Learned | undefined;
	let isComplete = false;
	for (const record of records) {
		const writeAhead = decodeRecord("psi.bad_record", "a set intersection", writeAheadSchema, record);
		if (writeAhead.kind === "answered") {
			answered++;
			exchange = writeAhead.exchange;
			attempt = writeAhead.attempt;
			chunks = writeAhead.chunks;
		} else if (writeAhead.kind === "learned") {
			learned = writeAhead.learned;
			attempt = writeAhead.attempt ?? attempt;
		} else isComplete = true;
	}
	return { answered, exchange, attempt, chunks, learned, isComplete };
}

/** Reads the answers that this node paid for. */
export function answerReleases(): ReleaseReader {
	return (record) => {
		const writeAhead = decodeRecord("psi.bad_record", "a set intersection", writeAheadSchema, record);
		const attempt = writeAhead.kind === "complete" ? undefined : writeAhead.attempt;
		return attempt === undefined ? undefined : { round: 0, attempt, isPrivate: true };
	};
}
