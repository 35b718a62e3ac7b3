/** The wire messages and stored records of the witnessing protocol. */
import { z } from "zod";
import { alarmReason } from "#src/audit/entryTypes/checkpoints.ts";
import { COSIGNATURE_BYTES } from "#src/audit/notes/signedNote.ts";
import { bytes, decodeMessageOf, hashBytes, peerId, signatureBytes } from "../../wire.ts";

/** Heads in one message. */
export const MAX_HEADS = 16;
const MAX_PROOF_HASHES = 63;
const MAX_MESSAGE_BYTES = 64 * 1024;
const MAX_RECORD_BYTES = 2 * 1024 * 1024;

/** A tree size that fits in a checkpoint's 15 digits. */
const size = z.int().min(1).lt(1e15);
/** Public keys, each written as a peer id, and the signatures that bind them (keys.ts). */
const memberKeys = z.strictObject({
	member: peerId,
	log: peerId,
	witness: peerId,
	signatures: bytes(3 * 64),
});
/** A checkpoint that can be verified from the member's identity alone. */
const signedHead = z.strictObject({ keys: memberKeys, size, root: hashBytes, signature: signatureBytes });
const heads = z.array(signedHead).min(1).max(MAX_HEADS);
const cosignature = z.strictObject({ keys: memberKeys, signature: bytes(COSIGNATURE_BYTES) });
const cosigned = z.strictObject({ head: signedHead, cosignatures: z.array(cosignature) });
const consistencyProof = z.strictObject({ from: size, hashes: z.array(hashBytes).max(MAX_PROOF_HASHES) });

export const witnessMessageSchema = z.discriminatedUnion("kind", [
	/** From log to witness: the latest head, with consistency proofs from the sizes that the witness knows. */
	z.strictObject({
		kind: z.literal("submit"),
		head: signedHead,
		proofs: z.array(consistencyProof).max(MAX_HEADS),
	}),
	/** From witness to log: a request to prove that these heads are consistent with the latest one. */
	z.strictObject({ kind: z.literal("challenge"), heads }),
	z.strictObject({ kind: z.literal("cosign"), size, cosignature }),
	/** Sent between witnesses: the heads that the sender has seen of other logs. */
	z.strictObject({ kind: z.literal("relay"), heads }),
]);

const alarm = z.strictObject({
	reason: alarmReason,
	known: signedHead,
	shown: signedHead,
	unixMs: z.int(),
});

const record = z.discriminatedUnion("kind", [
	z.strictObject({ kind: z.literal("signed"), head: signedHead }),
	/** A head of this node's log with a quorum of cosignatures. */
	z.strictObject({ kind: z.literal("witnessed"), checkpoint: cosigned }),
	/** The latest head of another member's log that this node has cosigned. */
	z.strictObject({ kind: z.literal("cosigned"), head: signedHead }),
	z.strictObject({ kind: z.literal("keys"), keys: memberKeys }),
	z.strictObject({ kind: z.literal("alarm"), alarm }),
]);

export type MemberKeys = z.infer<typeof memberKeys>;
export type SignedHead = z.infer<typeof signedHead>;
export type Cosignature = z.infer<typeof cosignature>;
export type CosignedHead = z.infer<typeof cosigned>;
export type ConsistencyProof = z.infer<typeof consistencyProof>;
export type Alarm = z.infer<typeof alarm>;
export type WitnessMessage = z.infer<typeof witnessMessageSchema>;
export type WitnessRecord = z.infer<typeof record>;

/** @throws AlthingError `witnessing.malformed` */
export function decodeWitnessMessage(encoded: Uint8Array): WitnessMessage {
	return decodeMessageOf("witnessing", witnessMessageSchema, encoded, MAX_MESSAGE_BYTES);
}

export function decodeWitnessRecord(encoded: Uint8Array): WitnessRecord {
	return decodeMessageOf("witnessing", record, encoded, MAX_RECORD_BYTES);
}

/** Returns a record's storage key. A restart needs only the last record with each key. */
export function recordName(record: WitnessRecord): string {
	if (record.kind === "cosigned") return `cosigned/${record.head.keys.member}`;
	if (record.kind === "keys") return `keys/${record.keys.member}`;
	return record.kind === "alarm" ? `alarm/${record.alarm.known.keys.member}` : record.kind;
}
