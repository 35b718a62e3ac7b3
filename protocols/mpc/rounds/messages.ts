/** Wire messages of MPC rounds: those of a round's computation, and those of the consensus after an abort. */
import { z } from "zod";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { type DecisionMessage, decisionMessageSchema } from "../../decision/index.ts";
import { bytesUpTo, decodeMessageOf } from "../../wire.ts";
import { decodeMpcMessage, encodeMpcMessage, INLINE_BYTES, type MpcMessage } from "../messages.ts";

const MAX_MESSAGE_BYTES = INLINE_BYTES + 2048;

/** The number of earlier failed computations in this job. */
const trial = z.int().min(0).max(1_000_000).default(0);

export const roundMessageSchema = z.union([
	z.strictObject({
		round: z.int().min(0).max(1_000_000),
		trial,
		message: bytesUpTo(MAX_MESSAGE_BYTES),
	}),
	z.strictObject({ trial, decision: decisionMessageSchema }),
]);

export type RoundMessage =
	| { readonly round: number; readonly trial: number; readonly message: MpcMessage }
	| { readonly trial: number; readonly decision: DecisionMessage };

/** Canonical CBOR of a message. */
export function encodeRoundMessage(sent: RoundMessage): Uint8Array {
	return encodeCanonical(
		"decision" in sent ? (sent as never) : { ...sent, message: encodeMpcMessage(sent.message) },
	);
}

/** @throws AlthingError `mpc.malformed` if the bytes are not a message of this protocol */
export function decodeRoundMessage(encoded: Uint8Array): RoundMessage {
	const received = decodeMessageOf("mpc", roundMessageSchema, encoded, MAX_MESSAGE_BYTES);
	return "decision" in received ? received : { ...received, message: decodeMpcMessage(received.message) };
}
