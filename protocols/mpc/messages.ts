/** Wire messages between the parties of an MPC computation. */
import { z } from "zod";
import { encodeCanonical } from "../../crypto/encoding/cbor.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { bytes, bytesUpTo, decodeMessageOf, hashBytes } from "../wire.ts";

/** Larger content is sent as a blob, which takes a few more round trips. */
export const INLINE_BYTES = 512 * 1024;
const MAX_MESSAGE_BYTES = INLINE_BYTES + 1024;
const MAX_CODE_LENGTH = 100;
const MAX_REASON_LENGTH = 1000;

const stage = z.int().min(0).max(10_000);
/** Identifies an attempt at a stage: a 32-byte hash over all parties' nonces. */
const session = hashBytes;
/** Whether the sender requests the receiver's status. */
const asks = z.boolean();
const peers = z.array(z.string().max(100)).max(256).readonly().optional();
const content = bytesUpTo(INLINE_BYTES).optional();

export const mpcMessageSchema = z.discriminatedUnion("kind", [
	/**
	 * The sender is in an attempt at the stage, or ready for one. `plan` hashes the computation and its
	 * parties, and `session` identifies the sender's current attempt.
	 */
	z.strictObject({
		kind: z.literal("ready"),
		stage,
		plan: hashBytes,
		nonce: bytes(16),
		session: session.optional(),
		asks,
	}),
	/** A turn of the computation. */
	z.strictObject({ kind: z.literal("turn"), session, turn: z.int().min(0).max(1_000_000), content }),
	/** Requests a missing turn. */
	z.strictObject({ kind: z.literal("want"), session, turn: z.int().min(0).max(1_000_000) }),
	/**
	 * The sender has computed and verified the stage, and stored its shares. `common` hashes the public state.
	 */
	z.strictObject({ kind: z.literal("stored"), stage, session, common: hashBytes, asks }),
	/** Shares of the outputs of a stage that all parties have stored. */
	z.strictObject({ kind: z.literal("outputs"), stage, content }),
	z.strictObject({ kind: z.literal("want_outputs"), stage }),
	/** The sender has stopped computing. Outputs that were already opened remain valid. */
	z.strictObject({
		kind: z.literal("end"),
		code: z.string().max(MAX_CODE_LENGTH),
		reason: z.string().max(MAX_REASON_LENGTH),
		cheaters: peers,
		silent: peers,
		restarting: peers,
		mayBeOpened: z.boolean().optional(),
	}),
]);

export type MpcMessage = z.infer<typeof mpcMessageSchema>;
export type MessageOf<Kind extends MpcMessage["kind"]> = Extract<MpcMessage, { kind: Kind }>;

/** Canonical CBOR of a message. */
export function encodeMpcMessage(message: MpcMessage): Uint8Array {
	return encodeCanonical(message as never);
}

/** @throws AlthingError `mpc.malformed` if the bytes are not a message of this protocol */
export function decodeMpcMessage(encoded: Uint8Array): MpcMessage {
	return decodeMessageOf("mpc", mpcMessageSchema, encoded, MAX_MESSAGE_BYTES);
}

/** The reason why a party has stopped computing. */
export interface End {
	readonly code: string;
	readonly reason: string;
	/** The parties that certainly broke the protocol, possibly none; undefined if the sender failed on its own. */
	readonly cheaters?: readonly PeerId[] | undefined;
	/** The parties that have sent nothing for a long time. */
	readonly silent?: readonly PeerId[] | undefined;
	/** The parties that restarted too often. They may be honest. */
	readonly restarting?: readonly PeerId[] | undefined;
	/** Whether, as far as the sender knows, a party may have the outputs. The sender then refuses to recompute them. */
	readonly mayBeOpened?: boolean | undefined;
}

/** The message that announces an end. Canonical CBOR has no undefined values, so absent fields are left out. */
export function endMessage({
	code,
	reason,
	cheaters,
	silent,
	restarting,
	mayBeOpened,
}: End): MessageOf<"end"> {
	const optional = Object.entries({ cheaters, silent, restarting, mayBeOpened });
	return {
		kind: "end",
		code: code.slice(0, MAX_CODE_LENGTH),
		reason: reason.slice(0, MAX_REASON_LENGTH),
		...Object.fromEntries(optional.filter(([, value]) => value !== undefined)),
	};
}

/** Puts the content in the message if it fits, and in a blob otherwise. */
export function carrying<Message extends { readonly content?: Uint8Array | undefined }>(
	message: Omit<Message, "content">,
	content: Uint8Array,
): readonly [Message, Uint8Array?] {
	return content.length <= INLINE_BYTES
		? [{ ...message, content } as never as Message]
		: [message as never as Message, content];
}
