/** The training protocol's write-ahead records. Each is durable before any message that depends on it. */
import { z } from "zod";
import type { ByteParts } from "../../crypto/encoding/byteParts.ts";
import { encodeCanonical } from "../../crypto/encoding/cbor.ts";
import { sumRecordSchema } from "../aggregation/index.ts";
import type { PersistedStep } from "../contract.ts";
import { quorumCertificateSchema } from "../decision/index.ts";
import { decodeRecord, hashBytes } from "../wire.ts";
import { certifiedResultSchema } from "./certified.ts";
import { roundResultSchema } from "./result.ts";

const writeAheadSchema = z.discriminatedUnion("kind", [
	/** This node's statements and certificates in the decision on a round's sum. */
	z.strictObject({
		kind: z.literal("sum"),
		round: z.int(),
		record: sumRecordSchema,
		/** The name (blobName.ts) of the session secrets that are stored with the record. */
		secrets: hashBytes.optional(),
	}),
	/** The result that this node computed from a decided sum. Its state is stored with the record. */
	z.strictObject({ kind: z.literal("computed"), content: roundResultSchema }),
	/** A result that the others certified while this node was offline. */
	z.strictObject({ kind: z.literal("certified"), result: certifiedResultSchema }),
	/** This node reveals no more shares of a round's sum, because it is about to vote that the sum is lost. */
	z.strictObject({ kind: z.literal("closed"), round: z.int() }),
	/** The organization consented to continue after a sum without noise was lost. */
	z.strictObject({ kind: z.literal("agreed"), round: z.int() }),

	// Format 1 records, which must stay readable.
	z.object({ kind: z.enum(["ballot", "session", "term"]) }),
	/** No sum of this attempt was ever unmasked. */
	z.object({
		kind: z.literal("dead"),
		round: z.int(),
		certificate: z.object({ slot: z.object({ attempt: z.int().min(0) }) }),
	}),
	z.strictObject({
		kind: z.literal("result"),
		certificate: quorumCertificateSchema,
		content: roundResultSchema,
	}),
]);

export type TrainingWriteAhead = z.infer<typeof writeAheadSchema>;

export function encodeWriteAhead(writeAhead: TrainingWriteAhead, blob?: ByteParts): PersistedStep<ByteParts> {
	const record = encodeCanonical(writeAhead as never);
	return blob === undefined ? { record } : { record, blob };
}

/** @throws AlthingError `training.bad_record` if the record does not belong to this protocol */
export function decodeWriteAhead(record: Uint8Array): TrainingWriteAhead {
	return decodeRecord("training.bad_record", "a training job", writeAheadSchema, record);
}
