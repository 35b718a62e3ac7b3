/** Faults that the membership machine attributes to peers. */
import { encodeCanonical } from "../../crypto/encoding/cbor.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { Fault } from "../contract.ts";
import type { ChainLink, ForkProof } from "./charter/chain.ts";

/** Returns a fault for a message on a peer's authenticated link, which third parties cannot verify. */
export function blame(peer: PeerId, code: string, what: string): Fault {
	return { peer, code, message: `${peer} ${what}`.replace(/\.?$/, "."), proof: false };
}

/** Returns a fault for each member that signed both sides of a fork. */
export function forkFaults({ version, links, suspects }: ForkProof): Fault[] {
	// An honest member may finalize a different value in a later iteration if more than f corrupt members
	// mislead it.
	const proof = iterationOf(links[0]) === iterationOf(links[1]);
	return suspects.map((peer) => ({
		peer,
		code: "federation.fork",
		message: `${peer} signed two different versions ${version} of the charter.`,
		proof,
		evidence: links.map((link) => encodeCanonical(link as never)),
	}));
}

function iterationOf({ certificate }: ChainLink): number | undefined {
	if (certificate === null) return undefined;
	return "votes" in certificate ? certificate.slot.attempt : certificate.statement.iteration;
}
