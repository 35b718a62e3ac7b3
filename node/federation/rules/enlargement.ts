/** Keeps a rule out of the charter while a member could not read it, and keeps out a candidate that could not. */
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { type Charter, type CharterChain, isLarge, predecessorIn } from "#protocols/federation/index.ts";
import { type Capability, lackedBy } from "#protocols/version.ts";
import type { PeerRelease, Versions } from "../../network/port.ts";

const MAX_NAMES = 5;

/** Something in a charter that earlier releases refuse. */
interface Addition {
	readonly key: string;
	readonly capability: Capability;
}

interface NewerRule extends Addition {
	readonly isIn: (rules: Charter["rules"]) => boolean;
}

const NEWER_RULES: readonly NewerRule[] = [
	{
		key: "privacyFloor.smallestCell",
		capability: "disclosure-control",
		isIn: ({ privacyFloor }) => privacyFloor.smallestCell !== undefined,
	},
	{ key: "sumsOfTwo", capability: "small-federations", isIn: ({ sumsOfTwo }) => sumsOfTwo === true },
	{ key: "maximumMembers", capability: "large-charters", isIn: isLarge },
	{ key: "jobDefaults", capability: "waiting", isIn: ({ jobDefaults }) => jobDefaults !== undefined },
	{
		key: "membersWithoutRecords",
		capability: "edition-5",
		isIn: ({ membersWithoutRecords }) => membersWithoutRecords !== undefined,
	},
];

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
	for (const added of NEWER_RULES.filter(({ isIn }) => isIn(rules) && !isIn(head.rules)))
		requireReadable(added, head, self, versions);
}

/**
 * Checks a succession before this member approves it.
 * @throws AlthingError `federation.unworkable_rules`
 */
export function requireSuccessionReadable(
	{ members }: Charter,
	predecessor: PeerId,
	self: PeerId,
	versions: Pick<Versions, "of"> | undefined,
): void {
	const remaining = { members: members.filter(({ peer }) => peer !== predecessor) };
	requireReadable({ key: "A restored member's return", capability: "succession" }, remaining, self, versions);
}

function requireReadable(
	added: Addition,
	head: Pick<Charter, "members">,
	self: PeerId,
	versions: Pick<Versions, "of"> | undefined,
): void {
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

/** Returns why a candidate's release could not read the charter's versions, if it could not. */
export function unreadableRuleText({ links }: CharterChain, release: PeerRelease): string | undefined {
	const hasSuccession = links.some(({ charter }) => charter.changes.some(predecessorIn));
	if (hasSuccession && lackedBy<Capability>(release, ["succession"]).length > 0)
		return "this node's release cannot read a charter in which a member was restored. Upgrade the node, then join again";

	const unreadable = NEWER_RULES.find(
		({ capability, isIn }) =>
			lackedBy(release, [capability]).length > 0 && links.some(({ charter }) => isIn(charter.rules)),
	);
	return (
		unreadable &&
		`this node's release cannot read the federation's rule ${unreadable.key}. Upgrade the node, then join again`
	);
}
