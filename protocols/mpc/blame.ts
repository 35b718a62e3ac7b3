/** Converts the error that stops a computation into an {@link End}, and decides which party to blame. */
import { AlthingError } from "../../crypto/error.ts";
import { describeFault, type Fault } from "../../crypto/partyFault.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { End } from "./messages.ts";

/**
 * Errors that prove the named parties' guilt, regardless of what corrupt parties did. Rounds continue without
 * them.
 */
const CERTAIN: readonly string[] = ["mpc.bad_input", "mpc.malformed"];
/**
 * Errors that a cheater can pin on an honest party. Colluding parties can make an honest share the odd one out, and a
 * garbler can vouch falsely for the other one's labels.
 */
const SUSPECTED: readonly string[] = ["mpc.wrong_share", "mpc.wrong_label"];

export interface Blame {
	readonly end: End;
	/** The parties to report as faulty. */
	readonly faulty: readonly PeerId[];
}

/** @param error its `places` fact holds indices into `parties`; without it, this party failed on its own */
export function blameFor(error: Error, parties: readonly PeerId[]): Blame {
	const { code = "mpc.failed", facts = undefined } = error instanceof AlthingError ? error : {};
	const places = facts?.places as readonly number[] | undefined;
	if (places === undefined) return { end: { code, reason: error.message }, faulty: [] };
	const named = places.map((place) => parties[place] as PeerId);
	// The worker thread knows parties only by index.
	const fault = facts?.fault as Fault | undefined;
	const reason = fault === undefined ? error.message : describeFault(fault, named.join(", "));
	if (!SUSPECTED.includes(code) || named.length === 0)
		return { end: { code, reason, cheaters: CERTAIN.includes(code) ? named : [] }, faulty: named };
	const doubt = "That is certain only if no other party cheated to make it look so.";
	return { end: { code, reason: `${reason} ${doubt}`, cheaters: [] }, faulty: [] };
}
