/** Keeps a rule out of the charter while a member could not read it. */
import { AlthingError } from "../../../crypto/error.ts";
import type { PeerId } from "../../../crypto/primitives/identity.ts";
import { type Charter, enlarges } from "../../../protocols/federation/index.ts";
import { type Capability, lackedBy } from "../../../protocols/version.ts";
import type { Versions } from "../../network/port.ts";

const MAX_NAMES = 5;

/**
 * Checks an amendment before this member approves it. A member that has sent no hello counts as outdated.
 * @throws AlthingError `federation.unworkable_rules`
 */
export function requireUpgradedMembers(
	head: Charter,
	rules: Charter["rules"],
	self: PeerId,
	versions: Pick<Versions, "of"> | undefined,
): void {
	const added = newRuleOf(head.rules, rules);
	if (added === undefined) return;
	const outdated = head.members.filter(
		({ peer }) =>
			peer !== self && lackedBy<Capability>(versions?.of(peer) ?? {}, [added.capability]).length > 0,
	);
	if (outdated.length === 0) return;
	const names = outdated.slice(0, MAX_NAMES).map(({ organization }) => organization);
	const rest = outdated.length > MAX_NAMES ? ` and ${outdated.length - MAX_NAMES} more` : "";
	throw new AlthingError(
		"federation.unworkable_rules",
		`${added.key} would cut off members whose release cannot read it. First, ${names.join(", ")}${rest} must connect to this node with a current release. See \`althing peers\`.`,
		{ outdated: outdated.map(({ peer }) => peer) },
	);
}

/** Returns a rule that an amendment adds and that earlier releases refuse. */
function newRuleOf(before: Charter["rules"], after: Charter["rules"]) {
	if (after.privacyFloor.smallestCell !== undefined && before.privacyFloor.smallestCell === undefined)
		return { key: "privacyFloor.smallestCell", capability: "disclosure-control" } as const;
	if (after.sumsOfTwo && !before.sumsOfTwo)
		return { key: "sumsOfTwo", capability: "small-federations" } as const;
	return enlarges(before, after)
		? ({ key: "maximumMembers", capability: "large-charters" } as const)
		: undefined;
}
