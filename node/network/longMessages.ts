import { MAX_MESSAGE_BYTES, type Packet } from "./port.ts";

/** Returns the packet for an encoded message. */
export function packetOf(encoded: Uint8Array): Packet {
	if (encoded.length <= MAX_MESSAGE_BYTES) return { body: encoded };
	return { body: new Uint8Array(), blob: encoded };
}

/** Returns the encoded message of a packet. Its decoder limits the size. */
export function messageIn({ body, blob }: Packet): Uint8Array {
	return body.length === 0 && blob !== undefined ? blob : body;
}
