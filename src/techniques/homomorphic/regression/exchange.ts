/** One message exchange between the two organizations of an encrypted regression. */
import { AlthingError } from "#crypto/error.ts";
import { type Message, type MessageKind, read, say } from "./messages.ts";

/**
 * A protocol that yields each outgoing message, resumes with the other organization's message, and returns a
 * result.
 */
export type Exchange<Result> = AsyncGenerator<Uint8Array, Result, Uint8Array>;

/**
 * Sends a message and returns the other organization's message of the same kind.
 * @throws AlthingError `encryption.malformed`
 */
export async function* exchanged<Kind extends MessageKind>(
	kind: Kind,
	message: Message<Kind>,
): Exchange<Message<Kind>> {
	return read(kind, yield say(kind, message));
}

export function wrongLength(): AlthingError {
	return new AlthingError("encryption.malformed", "The other organization's answer has the wrong length.");
}
