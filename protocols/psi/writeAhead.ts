/**
 * The write-ahead records of two-party PSI. A party records each answer before sending it, then its result,
 * then the end of the job.
 */
import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { hashBytes } from "../wire.ts";

export const learnedSchema = z.strictObject({
	/** Keys that both have; with noise it may be below zero. */
	matches: z.int(),
	/** Records here that have them; not known where only the number is told. */
	records: z.int().min(0).optional(),
	/** Records here whose key could not be read. */
	unreadable: z.int().min(0),
	/** With passes: records here that share each of their match keys with another person's record. */
	ambiguous: z.int().min(0).optional(),
});
export type Learned = z.infer<typeof learnedSchema>;

const promiseSchema = z.discriminatedUnion("kind", [
	/** The other organization's keys are blinded for it: one more question that it may have asked. */
	z.strictObject({
		kind: z.literal("answered"),
		exchange: hashBytes.optional(),
		/** Of the ledger's: the charge that paid for the noise in the answer; absent where it cost nothing. */
		attempt: z.int().min(0).optional(),
		/** Of the other organization's list, where it is told a number: a longer one is another question. */
		chunks: z.int().min(1).optional(),
	}),
	z.strictObject({ kind: z.literal("learned"), learned: learnedSchema }),
	/** Neither needs anything more, and nothing is answered any more. */
	z.strictObject({ kind: z.literal("complete") }),
]);
export type PsiWriteAhead = z.infer<typeof promiseSchema>;

export function encodeWriteAhead(promise: PsiWriteAhead): Uint8Array {
	return encodeCanonical(promise as never);
}

export interface Standing {
	/** How often the other organization's keys were blinded for it. */
	readonly answered: number;
	/** In which that was last. */
	readonly exchange: Uint8Array | undefined;
	/** Charge that paid for the last answer. */
	readonly attempt: number | undefined;
	/** Of the list that the last answer was about; known where a number is told. */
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
		const promise = decodeWriteAhead(record);
		if (promise.kind === "answered") {
			answered++;
			exchange = promise.exchange;
			attempt = promise.attempt;
			chunks = promise.chunks;
		} else if (promise.kind === "learned") learned = promise.learned;
		else isComplete = true;
	}
	return { answered, exchange, attempt, chunks, learned, isComplete };
}

/** The charge that paid for an answer, from the journal record of one. @throws AlthingError `psi.bad_record` */
export function paidAnswerIn(record: Uint8Array): number | undefined {
	const promise = decodeWriteAhead(record);
	return promise.kind === "answered" ? promise.attempt : undefined;
}

function decodeWriteAhead(record: Uint8Array): PsiWriteAhead {
	const parsed = promiseSchema.safeParse(decodeCanonical(record));
	if (parsed.success) return parsed.data;
	throw new AlthingError("psi.bad_record", "a journal record of a set intersection cannot be read");
}
