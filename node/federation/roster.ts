/** A federation's members as people name them. */
import { AlthingError } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { Charter, CharterChain } from "../../protocols/federation/index.ts";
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

/** Returns the latest name of every current or former member. Reads each version's changes, not its whole roster. */
export function namesIn({ links }: CharterChain): Map<PeerId, string> {
	const names = new Map(links[0]?.charter.members.map(({ peer, organization }) => [peer, organization]));
	for (const { charter } of links)
		for (const { author, change } of charter.changes)
			if (change.kind === "join" || change.kind === "succeed")
				names.set(author, change.declaration.organization);
	return names;
}
