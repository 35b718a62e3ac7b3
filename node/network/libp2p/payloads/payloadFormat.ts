/** Wire format of payload transfers. */
import { z } from "zod";
import { decodeCanonical, encodeCanonical, equalBytes } from "#crypto/encoding/cbor.ts";
import { malformed } from "../wire/frames.ts";

/**
 * A payload stream: sender's offer frame, receiver's answer frame, then from the sender a
 * {@link HEADER_BYTES}-byte header and the raw bytes from offset `have`, then the
 * receiver's receipts, whenever the offset passes a multiple of `PART_STEP_BYTES`, and its verdict frame.
 */
export const HEADER_BYTES = 40;
export const MAX_OFFER_BYTES = 1024;
const HEADER_VERSION = 1;
const KIND_BLOB = 1;
const FLAG_RESUMED = 1;
/** How often in a row a payload is offered without advancing, before its sender gives up. */
export const ATTEMPTS = 4;

const bytes = (length: number) =>
	z.custom<Uint8Array>((value) => value instanceof Uint8Array && value.length === length);

export const offerSchema = z.strictObject({
	/** Random id that the message or response carries. */
	transfer: bytes(16),
	length: z.number().int().positive(),
	sha256: bytes(32),
	/** The id of the receiver's request that this payload answers, or 0. */
	replyTo: z.number().int().nonnegative(),
});
export type Offer = z.infer<typeof offerSchema>;

const answerSchema = z.discriminatedUnion("kind", [
	/** Tells the sender to continue from offset `have`. */
	z.strictObject({ kind: z.literal("grant"), have: z.number().int().nonnegative() }),
	z.strictObject({ kind: z.literal("refused"), code: z.string().max(80), message: z.string().max(500) }),
]);
export type Answer = z.infer<typeof answerSchema>;
export type Refused = Extract<Answer, { kind: "refused" }>;

const verdictSchema = z.strictObject({ kind: z.enum(["whole", "corrupt"]) });
export type Verdict = z.infer<typeof verdictSchema>;

const reportSchema = z.discriminatedUnion("kind", [
	verdictSchema,
	/** The receiver had `have` bytes at `atMs` on its own clock. */
	z.strictObject({ kind: z.literal("receipt"), have: z.uint32(), atMs: z.uint32() }),
]);
type Report = z.infer<typeof reportSchema>;

function prefixed(body: Uint8Array): Uint8Array {
	const bytes = new Uint8Array(4 + body.length);
	new DataView(bytes.buffer).setUint32(0, body.length);
	bytes.set(body, 4);
	return bytes;
}

export function read<T>(schema: z.ZodType<T>, frame: Uint8Array, what: string): T {
	try {
		return schema.parse(decodeCanonical(frame, MAX_OFFER_BYTES));
	} catch {
		throw malformed(`a payload ${what} that cannot be read`);
	}
}

export const encodeOffer = (offer: Offer): Uint8Array => prefixed(encodeCanonical({ ...offer }));
export const readOffer = (frame: Uint8Array): Offer => read(offerSchema, frame, "offer");
export const encodeAnswer = (answer: Answer): Uint8Array => prefixed(encodeCanonical({ ...answer }));
export const readAnswer = (frame: Uint8Array): Answer => read(answerSchema, frame, "answer");
export const encodeReport = (report: Report): Uint8Array => prefixed(encodeCanonical({ ...report }));
export const readReport = (frame: Uint8Array): Report => read(reportSchema, frame, "verdict");

/** `version u8 | kind u8 | flags u16 | length u32 | sha256`, big-endian. */
export function encodeHeader(length: number, sha256: Uint8Array, resumed: boolean): Uint8Array {
	const bytes = new Uint8Array(HEADER_BYTES);
	const view = new DataView(bytes.buffer);
	view.setUint8(0, HEADER_VERSION);
	view.setUint8(1, KIND_BLOB);
	view.setUint16(2, resumed ? FLAG_RESUMED : 0);
	view.setUint32(4, length);
	bytes.set(sha256, 8);
	return bytes;
}

/** Throws `network.malformed` unless the header matches the granted offer. */
export function requireHeader(header: Uint8Array, offer: Offer, have: number): void {
	if (!equalBytes(header, encodeHeader(offer.length, offer.sha256, have > 0)))
		throw malformed("a payload header that contradicts its offer");
}
