/** Write-ahead records of the job agreement protocol. */
import { z } from "zod";
import { encodeCanonical } from "../../crypto/encoding/cbor.ts";
import type { PeerId } from "../contract.ts";
import { keptSchema } from "../decision/index.ts";
import { bytes, decodeRecord } from "../wire.ts";
import {
	abortSchema,
	type JobProposal,
	proposalSchema,
	responseSchema,
	startCertificateSchema,
	startSchema,
} from "./messages.ts";

const generation = z.int().min(0);

const writeAheadSchema = z.discriminatedUnion("kind", [
	z.strictObject({ kind: z.literal("proposal"), proposal: proposalSchema }),
	/** Earlier releases did not limit the reason of their own refusal. */
	z.strictObject({
		kind: z.literal("response"),
		response: responseSchema.extend({ reason: z.string() }),
		nonce: bytes(32),
	}),
	/** Another member's refusal of a job that waits for it. That member need not come back to repeat it. */
	z.strictObject({ kind: z.literal("refusal"), response: responseSchema }),
	/**
	 * Part of the decision on a generation's start. This member's vote for a start is stored with the start's
	 * content.
	 */
	z.strictObject({
		kind: z.literal("decision"),
		generation,
		kept: keptSchema,
		start: startSchema.optional(),
	}),
	/** A ballot in a store of format 1. Its start is evidence for a restored member, and has no other effect. */
	z.object({ kind: z.literal("ballot"), start: startSchema.optional() }),
	/** A record without a generation is the first start, certified in format 1. */
	z.strictObject({
		kind: z.literal("start"),
		generation: generation.default(0),
		start: startSchema,
		certificate: startCertificateSchema,
	}),
	z.strictObject({ kind: z.literal("abort"), abort: abortSchema }),
]);
export type AgreementWriteAhead = z.infer<typeof writeAheadSchema>;

export function encodeWriteAhead(writeAhead: AgreementWriteAhead): Uint8Array {
	return encodeCanonical(writeAhead as never);
}

/** @throws AlthingError `agreement.bad_record`, because continuing without a record could contradict it */
export function decodeWriteAhead(record: Uint8Array): AgreementWriteAhead {
	return decodeRecord("agreement.bad_record", "a proposed job", writeAheadSchema, record);
}

/**
 * Finds the proposal in a job's journal records. It is needed to reconstruct the job's JobAgreement.
 * @throws AlthingError `agreement.bad_record`
 */
export function proposalAmong(writeAheads: readonly Uint8Array[]): JobProposal | undefined {
	for (const record of writeAheads) {
		const writeAhead = decodeWriteAhead(record);
		if (writeAhead.kind === "proposal") return writeAhead.proposal;
	}
	return undefined;
}

/**
 * Finds the participants of the job's latest start in its journal records, or none if it has not started.
 * @throws AlthingError `agreement.bad_record`
 */
export function participantsAmong(writeAheads: readonly Uint8Array[]): PeerId[] {
	for (const record of writeAheads.toReversed()) {
		const writeAhead = decodeWriteAhead(record);
		if (writeAhead.kind === "start")
			return writeAhead.start.participants.map(({ response }) => response.peer);
	}
	return [];
}
