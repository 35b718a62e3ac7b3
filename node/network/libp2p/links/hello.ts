/** The hello and refusal messages of the link handshake. Every protocol version must be able to read them. */
import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError, unlessThrown } from "#crypto/error.ts";
import { bytesUpTo } from "#protocols/wire.ts";
import { malformed } from "../wire/frames.ts";

/** The fields of a hello that describe the node's build. */
export interface SpokenVersion {
	readonly protocolVersion: number;
	/** The name and version of the software, e.g. `althing 0.2.0`. */
	readonly softwareVersion: string;
	/** See `buildId`. */
	readonly build?: string | undefined;
}

/** The first message that each side of a link sends. */
export interface Hello extends SpokenVersion {
	readonly federation: string;
	/** Height of the newest charter the node knows. */
	readonly charterVersion: number;
	/** The node's limits, so that the peer can stay within them. */
	readonly messagesPerSecond: number;
	/** The largest payload that any job can have. The node refuses the offer of one that no job has allowed. */
	readonly maxBlobBytes: number;
	/** The memory that all members share for payload bytes without a grant. */
	readonly aheadMemoryBytes: number;
	/** Whether the node's operator allows fast rounds of secure aggregation. */
	readonly fastRounds: boolean;
	/** What makes a stranger a candidate without an invitation: see `Membership.introduce`. */
	readonly introduction?: Uint8Array | undefined;
}

// Must be readable in every version, so that a mismatch can be explained.
const versionSchema = z.object({
	protocolVersion: z.number().int().nonnegative(),
	// Displayed verbatim, so restricted to printable ASCII.
	softwareVersion: z.string().regex(/^[\x20-\x7e]{1,64}$/),
	build: z
		.string()
		.regex(/^[0-9a-f]{1,64}$/)
		.optional(),
});

const helloSchema = versionSchema.extend({
	federation: z.string().max(64),
	charterVersion: z.number().int().nonnegative(),
	messagesPerSecond: z.number().positive(),
	maxBlobBytes: z.number().int().positive(),
	aheadMemoryBytes: z.number().int().nonnegative(),
	fastRounds: z.boolean(),
});

const introducedSchema = z.object({ introduction: bytesUpTo(512) });

/** Returns the introduction in a stranger's hello, or undefined if the bytes hold none. */
export function readIntroduction(bytes: Uint8Array): Uint8Array | undefined {
	return unlessThrown(() => introducedSchema.safeParse(decodeOrThrow(bytes)).data?.introduction);
}

export function encodeHello(hello: Hello): Uint8Array {
	return encodeCanonical({ ...hello });
}

/**
 * Reads a peer's hello and checks it against this node's. Throws {@link VersionMismatch},
 * `network.other_federation` or `network.malformed`.
 */
export function readHello(bytes: Uint8Array, ours: Hello): Hello {
	const decoded = decodeOrThrow(bytes);
	const version = versionSchema.safeParse(decoded);
	if (!version.success) throw malformed("a hello that cannot be read");
	if (version.data.protocolVersion !== ours.protocolVersion) throw new VersionMismatch(version.data, ours);
	const hello = helloSchema.safeParse(decoded);
	if (!hello.success) throw malformed("a hello that cannot be read");
	if (hello.data.federation !== ours.federation) {
		throw new AlthingError(
			"network.other_federation",
			`The peer belongs to federation ${hello.data.federation}, this node to ${ours.federation}.`,
		);
	}
	return hello.data;
}

function decodeOrThrow(bytes: Uint8Array): unknown {
	try {
		return decodeCanonical(bytes, 4096);
	} catch (cause) {
		throw new AlthingError(
			"network.malformed",
			"The peer sent a hello that is not canonical CBOR.",
			{},
			{ cause },
		);
	}
}

/** `network.version_mismatch`: the two nodes have different protocol versions. */
export class VersionMismatch extends AlthingError {
	readonly theirs: SpokenVersion;

	constructor(theirs: SpokenVersion, ours: SpokenVersion) {
		super("network.version_mismatch", mismatchText(theirs, ours), {
			theirs: theirs.protocolVersion,
			ours: ours.protocolVersion,
		});
		this.theirs = theirs;
	}
}

/** Names the older side. */
export function mismatchText(theirs: SpokenVersion, ours: SpokenVersion): string {
	const peerIsOlder = theirs.protocolVersion < ours.protocolVersion;
	const older = peerIsOlder ? "The peer is older" : "This node is older";
	const { softwareVersion } = peerIsOlder ? ours : theirs;
	return `The peer speaks protocol version ${theirs.protocolVersion}, but this node speaks version ${ours.protocolVersion}. ${older} and must be upgraded to ${softwareVersion}.`;
}

const refusalSchema = z.object({
	code: z.string().max(80),
	message: z.string().max(1000),
	handler: z.boolean(),
	/** Sent with `network.version_mismatch`. */
	speaks: versionSchema.optional(),
});

/** Why a peer refused something; `handler` when its request handler threw. */
export type Refusal = Omit<z.infer<typeof refusalSchema>, "speaks"> & {
	readonly speaks?: SpokenVersion | undefined;
};

export function encodeRefusal(refusal: Refusal): Uint8Array {
	return encodeCanonical({ ...refusal, message: refusal.message.slice(0, 500) } as never);
}

export function readRefusal(bytes: Uint8Array): Refusal {
	try {
		return refusalSchema.parse(decodeCanonical(bytes, 4096));
	} catch {
		throw malformed("a refusal that cannot be read");
	}
}
