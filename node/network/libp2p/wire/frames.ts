/** Encoding, decoding and length-prefix framing of control frames. */
import { fromHex, toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { MAX_MESSAGE_BYTES, type Packet } from "../../port.ts";

/**
 * Control frames: `u32 length | u8 type | u32 id | u8 nameLength | u8 transferLength |
 * name | transfer id | body`, integers big-endian, length counting what follows it.
 */
export const FRAME = {
	hello: 1,
	helloAnswer: 2,
	refused: 3,
	message: 4,
	acknowledge: 5,
	request: 6,
	response: 7,
	failure: 8,
	ping: 9,
	pong: 10,
	/** A message that may be acknowledged later, with others. */
	unhurriedMessage: 11,
	/** A message whose body has a short payload in it: see {@link inlinePayload}. */
	inlineMessage: 12,
	/** Offers a payload whose parts follow on this stream: see `payloads/aheadFormat.ts`. */
	payloadOffer: 13,
	/** Bytes of a payload, with their offset as the id. An empty part withdraws the offer. */
	payloadPart: 14,
	/** Answers a part that has bytes, with the time of its arrival as the id: see `links/sendWindow.ts`. */
	payloadReceipt: 15,
} as const;

export type FrameType = (typeof FRAME)[keyof typeof FRAME];

export interface Frame {
	readonly type: FrameType;
	/** The request id, chosen by the requester and repeated in the response. */
	readonly id: number;
	/** Channel or method; empty otherwise. */
	readonly name: string;
	/** Hex id of the payload transfer that belongs to the frame, or empty. */
	readonly transfer: string;
	readonly body: Uint8Array;
}

const HEADER_BYTES = 11;
export const MAX_FRAME_BYTES = MAX_MESSAGE_BYTES + 1024;
const TYPES: ReadonlySet<number> = new Set(Object.values(FRAME));
const EMPTY = new Uint8Array(0);
const NAMES = new TextDecoder();
/** The maximum inline size of body plus payload. */
export const MAX_INLINE_BYTES = 512 * 1024;
/** The full size of a payload's parts. Another channel's frame can go between any two. */
export const PART_BYTES = 256 * 1024;

/**
 * Whether a frame counts against the limit on bytes only, and not as a message.
 * @param frame without its length prefix
 */
export function isFullPart(frame: Uint8Array): boolean {
	return frame[0] === FRAME.payloadPart && frame.length >= PART_BYTES;
}

export function encodeFrame(
	type: FrameType,
	id: number,
	fields: { name?: string; transfer?: string; body?: Uint8Array } = {},
): Uint8Array {
	const name = fields.name ? Buffer.from(fields.name) : EMPTY;
	const transfer = fields.transfer ? fromHex(fields.transfer) : EMPTY;
	const body = fields.body ?? EMPTY;
	const bytes = Buffer.allocUnsafe(HEADER_BYTES + name.length + transfer.length + body.length);
	bytes.writeUint32BE(bytes.length - 4, 0);
	bytes[4] = type;
	bytes.writeUint32BE(id, 5);
	bytes[9] = name.length;
	bytes[10] = transfer.length;
	bytes.set(name, HEADER_BYTES);
	bytes.set(transfer, HEADER_BYTES + name.length);
	bytes.set(body, HEADER_BYTES + name.length + transfer.length);
	return bytes;
}

/** Decodes the part of a frame after its length prefix. Throws `network.malformed`. */
export function decodeFrame(bytes: Uint8Array): Frame {
	const fixed = HEADER_BYTES - 4;
	const [type, nameLength, transferLength] = [bytes[0], bytes[5], bytes[6]];
	if (type === undefined || nameLength === undefined || transferLength === undefined) {
		throw malformed(`a control frame of ${bytes.length} bytes and type ${type}`);
	}
	const bodyAt = fixed + nameLength + transferLength;
	if (bodyAt > bytes.length) {
		throw malformed("a control frame whose fields are longer than itself");
	}
	if (!TYPES.has(type)) throw malformed(`a control frame of the unknown type ${type}`);
	return {
		type: type as FrameType,
		id: uint32At(bytes, 1),
		name: nameLength === 0 ? "" : NAMES.decode(bytes.subarray(fixed, fixed + nameLength)),
		transfer: transferLength === 0 ? "" : toHex(bytes.subarray(fixed + nameLength, bodyAt)),
		body: bodyAt === bytes.length ? EMPTY : bytes.subarray(bodyAt),
	};
}

/** `u32 length of the body | body | payload` */
export function inlinePayload({ body, blob = EMPTY }: Packet): Uint8Array {
	const bytes = Buffer.concat([new Uint8Array(4), body, blob]);
	bytes.writeUint32BE(body.length);
	return bytes;
}

/** Throws `network.malformed`. */
export function readInlinePayload(bytes: Uint8Array, maxBlobBytes: number): Packet {
	const blobAt = 4 + uint32At(bytes, 0);
	if (blobAt >= bytes.length || bytes.length > Math.min(4 + MAX_INLINE_BYTES, blobAt + maxBlobBytes))
		throw malformed("a message whose payload is missing or too long");
	// Copy into a separate buffer, like every payload, because it is transferred to workers and read as words.
	return { body: bytes.subarray(4, blobAt), blob: new Uint8Array(bytes.subarray(blobAt)) };
}

/** Reads a big-endian integer. Bytes past the end count as zeros. */
function uint32At(bytes: Uint8Array, at: number): number {
	let value = 0;
	for (let i = at; i < at + 4; i++) value = value * 256 + (bytes[i] ?? 0);
	return value;
}

export function malformed(what: string): AlthingError {
	return new AlthingError(
		"network.malformed",
		`The peer sent ${what}. It is faulty or runs a different version.`,
	);
}

/** Cuts a byte stream into length-prefixed frames; holds at most one incomplete frame. */
export class FrameCutter {
	readonly #maxBytes: number;
	readonly #length = new Uint8Array(4);
	#lengthFill = 0;
	#frame: Uint8Array | undefined;
	#fill = 0;

	constructor(maxBytes: number) {
		this.#maxBytes = maxBytes;
	}

	/**
	 * Consumes `chunk`, calling `onFrame` for each complete frame until the chunk is exhausted or `onFrame`
	 * returns false. Returns the unused bytes. Throws `network.too_large` for an oversized frame, before
	 * allocating anything for it.
	 */
	push(chunk: Uint8Array, onFrame: (frame: Uint8Array) => boolean): Uint8Array {
		let at = 0;
		while (at < chunk.length) {
			if (this.#frame === undefined) {
				const take = Math.min(4 - this.#lengthFill, chunk.length - at);
				this.#length.set(chunk.subarray(at, at + take), this.#lengthFill);
				this.#lengthFill += take;
				at += take;
				if (this.#lengthFill < 4) break;
				const length = uint32At(this.#length, 0);
				if (length > this.#maxBytes) {
					throw new AlthingError(
						"network.too_large",
						`The peer announced a frame of ${length} bytes; at most ${this.#maxBytes} are allowed.`,
						{ sizeBytes: length, limitBytes: this.#maxBytes },
					);
				}
				this.#frame = new Uint8Array(length);
				this.#fill = 0;
			}
			const take = Math.min(this.#frame.length - this.#fill, chunk.length - at);
			this.#frame.set(chunk.subarray(at, at + take), this.#fill);
			this.#fill += take;
			at += take;
			if (this.#fill < this.#frame.length) break;
			const frame = this.#frame;
			this.#frame = undefined;
			this.#lengthFill = 0;
			if (!onFrame(frame)) break;
		}
		return chunk.subarray(at);
	}
}
