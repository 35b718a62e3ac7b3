/** Decides whether a refused message is a newer build's, and so no fault of its sender. */
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { UnreadMessage } from "../../protocols/wire.ts";
import type { Network } from "./port.ts";

/**
 * An excused message is dropped like any other that cannot be read, so a false claim to be newer gains only the effect
 * of silence.
 * @param error what decoding the message threw
 */
export function isExcused(
	network: Pick<Network, "versions"> | undefined,
	from: PeerId,
	error: unknown,
): boolean {
	return error instanceof UnreadMessage && network?.versions?.excuses(from) === true;
}
