/**
 * Carries membership and agreement messages that exceed the size of a control message. Such a message travels as the
 * payload of an empty one.
 */
import { type Capability, lackedBy } from "../../protocols/version.ts";
import { MAX_MESSAGE_BYTES, type Packet, type PeerRelease } from "./port.ts";

/**
 * Returns the packet for an encoded message. For an older peer it stays a control message, which the network refuses if
 * it is too long.
 * @param receiver undefined if all nodes run the same build
 */
export function packetOf(encoded: Uint8Array, receiver: PeerRelease | undefined): Packet {
	if (encoded.length <= MAX_MESSAGE_BYTES) return { body: encoded };
	const isOlder = receiver !== undefined && lackedBy<Capability>(receiver, ["large-charters"]).length > 0;
	return isOlder ? { body: encoded } : { body: new Uint8Array(), blob: encoded };
}

/** Returns the encoded message of a packet. Its decoder limits the size. */
export function messageIn({ body, blob }: Packet): Uint8Array {
	return body.length === 0 && blob !== undefined ? blob : body;
}
