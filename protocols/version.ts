/**
 * What this build speaks: a range of protocol versions, and named capabilities (decision record "Negotiate versions and
 * capabilities").
 *
 * An addition to the wire gets a capability, and is sent only to peers that announce it. A change that cannot be optional
 * raises {@link PROTOCOL_VERSION}, and the earlier version stays in the range for one release. A version with a known
 * attack leaves the range at once. test/released/wire.test.ts fails if a schema changes without either.
 */

/** The newest version that this build speaks. It covers all messages, signed and hashed content, and how sums are computed. */
export const PROTOCOL_VERSION = 4;
/** Versions 3 and 4 each closed an attack, so nothing earlier is spoken. */
const OLDEST_PROTOCOL_VERSION = 4;

const NODE_CAPABILITIES = [
	// The node tells its operator about a job that it cannot read, so it is sent such proposals.
	"upgrade-notices",
	// The node takes a payload on the control stream, its first bytes without a grant, and its message right behind.
	"payloads-ahead",
	// The node fetches a job's state in parts, so that the state need not fit in one payload.
	"state-parts",
	// A false offer of a state cannot delay the node, so it is also offered large states that would fit in one payload.
	"state-offers",
	// The node takes part in fast sessions of secure aggregation, and can fetch their results.
	"fast-rounds",
	// The node reads charters with `maximumMembers`, proposals in outline, and long messages that travel as payloads.
	"large-charters",
	// The node reads the notices of participants that are still computing or transferring, and waits for them.
	"working-notices",
	// The node tells a job's participants, when they ask, that it has aborted the job, failed, or cannot contribute.
	"job-absences",
	// The node states when each part of a payload arrived, and reads such receipts.
	"payload-receipts",
	// The node reads the answer that a participant has removed a job's data from its disk.
	"removed-jobs",
	// The node reads charters in which a restored node takes its predecessor's seat.
	"succession",
	// The node reads published schemas whose columns have descriptions.
	"column-descriptions",
	"edition-5",
	"disclosure-control",
	"small-federations",
	"waiting",
	"embeddings",
	"revised-embeddings",
	"rich-columns",
] as const;

export type Capability = (typeof NODE_CAPABILITIES)[number];

/** The capabilities that an operator can turn off. A node that does not announce one may be up to date. */
export const OPTIONAL_CAPABILITIES = ["fast-rounds"] as const satisfies Capability[];
export type OptionalCapability = (typeof OPTIONAL_CAPABILITIES)[number];

/** What a node speaks, as its hello states it. */
export interface Spoken {
	/** The oldest version. Builds from before ranges read only this field, and demand their own version in it. */
	readonly protocolVersion: number;
	/** Absent if the node speaks one version only. */
	readonly newestProtocolVersion?: number | undefined;
	/** Absent if the node has none. It may hold names that this build does not know. */
	readonly capabilities?: readonly string[] | undefined;
}

export const SPOKEN: Spoken = {
	protocolVersion: OLDEST_PROTOCOL_VERSION,
	newestProtocolVersion: PROTOCOL_VERSION,
	capabilities: NODE_CAPABILITIES,
};

export function newestOf({ protocolVersion, newestProtocolVersion = protocolVersion }: Spoken): number {
	return Math.max(protocolVersion, newestProtocolVersion);
}

/** Returns the newest version that both speak, or undefined if they have none in common. Both sides get the same answer. */
export function commonVersion(one: Spoken, other: Spoken): number | undefined {
	const version = Math.min(newestOf(one), newestOf(other));
	return version >= Math.max(one.protocolVersion, other.protocolVersion) ? version : undefined;
}

/** Returns the wanted capabilities that a node does not announce. */
export function lackedBy<Name extends string>(
	{ capabilities = [] }: Pick<Spoken, "capabilities">,
	wanted: readonly Name[] = [],
): Name[] {
	return wanted.filter((name) => !capabilities.includes(name));
}

/** Whether a node may send something that the other cannot read. */
export function isAheadOf(one: Spoken, other: Spoken): boolean {
	return newestOf(one) > newestOf(other) || lackedBy(other, one.capabilities).length > 0;
}
