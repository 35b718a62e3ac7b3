/** A federation's members as people name them. */
import { AlthingError } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { Charter } from "../../protocols/federation/index.ts";
import { ambiguity, membersNamed, type NamedMember } from "../../src/audit/memberNames.ts";

/** Returns a charter's members, each with what distinguishes it from a namesake. */
export function rosterOf({ members }: Charter): NamedMember[] {
	return members.map(({ peer, organization, joinedVersion }) => ({
		peer,
		organization,
		about: `joined in charter version ${joinedVersion}`,
	}));
}

/**
 * Returns the peer id of the member that a text names, or undefined if it names none.
 * @throws AlthingError `federation.ambiguous_member`
 */
export function peerNamed(roster: readonly NamedMember[], text: string): PeerId | undefined {
	const found = membersNamed(roster, text);
	if (found.length <= 1) return found[0]?.peer;
	throw new AlthingError("federation.ambiguous_member", ambiguity(text, found));
}
