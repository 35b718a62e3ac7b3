/**
 * The chain of charter versions, verified from the founding one.
 *
 * | link | authorized by |
 * |-|-|
 * | version 1 | the founder's signature; its hash is the federation id |
 * | version v > 1 | the decision of version v-1's members on the hash of version v |
 * | a succession that no quorum can decide | the consent of all other members (handover.ts) |
 *
 * Versions created under protocol 1 have a single-phase certificate instead, which consists of a quorum's
 * votes. They remain valid.
 *
 * A version is accepted only if it equals the result of applying its signed changes to the previous version,
 * so rules, members and names cannot change silently.
 */
import { z } from "zod";
import { encodeCanonical, equalBytes, toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError, messageOf } from "#crypto/error.ts";
import { type PeerId, type SigningKey, verifySignature } from "#crypto/primitives/identity.ts";
import {
	type Certificate,
	certificateSchema,
	type Electorate,
	isCertified,
	isVotedFor,
	type QuorumCertificate,
	quorumCertificateSchema,
	quorumOfAll,
	type Slot,
	signersOf,
} from "../../decision/index.ts";
import { signatureBytes } from "../../wire.ts";
import {
	type ChangeRequest,
	REQUEST_LIFETIME_MS,
	requestIdOf,
	verifyChangeRequest,
} from "./changeRequest.ts";
import {
	applyChanges,
	type ChainHistory,
	type Charter,
	charterHash,
	charterHashText,
	charterSchema,
	electorateOf,
	invalidChange,
	memberOf,
} from "./charter.ts";
import type { Declaration } from "./declaration.ts";
import { verifyGrant } from "./grant.ts";
import type { Rules } from "./rules.ts";
import { handoverSlot, needsHandover, predecessorIn } from "./succession.ts";
import { ticketKey, verifyTicket } from "./ticket.ts";

export const chainLinkSchema = z.strictObject({
	charter: charterSchema,
	/** The founder's signature on the charter's hash, in version 1 only. */
	founding: signatureBytes.nullable(),
	/** The consensus or legacy certificate, in all later versions. */
	certificate: z.union([certificateSchema, quorumCertificateSchema]).nullable(),
});

export type ChainLink = z.infer<typeof chainLinkSchema>;

/** Two certified successors of one version: proof that more than f members are corrupt. */
export interface ForkProof {
	readonly version: number;
	readonly links: readonly [ChainLink, ChainLink];
	/** The members that signed both. */
	readonly suspects: readonly PeerId[];
}

/** The slot in which the members of version - 1 decide the version. */
export function charterSlot(federationId: string, version: number): Slot {
	return { scope: federationId, subject: "charter", instance: String(version) };
}

/** Whether a version has a single-phase certificate of votes, as used before protocol 2. */
export function isVoted({ certificate }: ChainLink): boolean {
	return certificate !== null && "votes" in certificate;
}

/** @throws AlthingError `federation.invalid_change` when a signature of the request, its ticket or its grant does not match */
export function requireSigned(request: ChangeRequest): void {
	if (!verifyChangeRequest(request)) throw invalidChange(`the signature of ${request.author} does not match`);
	requireSponsored(request);
}

/** Checks the signature of the member behind an outsider's request. @throws AlthingError `federation.invalid_change` */
export function requireSponsored({ change, federationId, author }: ChangeRequest): void {
	if (change.kind === "join" && !verifyTicket(change.ticket))
		throw invalidChange("its ticket is not signed by the inviter");
	if (change.kind === "succeed" && !verifyGrant(change.grant, { federationId, successor: author }))
		throw invalidChange("its grant is not signed by the member that it would replace");
}

/** A verified chain. Immutable: {@link CharterChain.extend} returns a longer one. */
export class CharterChain implements ChainHistory {
	readonly federationId: string;
	readonly links: readonly ChainLink[];
	readonly usedTickets: ReadonlySet<string>;
	readonly usedRequests: ReadonlySet<string>;
	/** The members that decide the next version. */
	readonly electorate: Electorate;
	readonly #members: ReadonlySet<PeerId>;

	private constructor(
		federationId: string,
		links: readonly ChainLink[],
		usedTickets: ReadonlySet<string>,
		usedRequests: ReadonlySet<string>,
	) {
		this.federationId = federationId;
		this.links = links;
		this.usedTickets = usedTickets;
		this.usedRequests = usedRequests;
		this.electorate = electorateOf(this.head);
		this.#members = new Set(this.electorate.members);
	}

	/** Creates a chain that holds only the founding charter, with the founder as its only member. */
	static found(
		founder: SigningKey,
		content: {
			readonly federation: string;
			readonly rules: Rules;
			readonly declaration: Declaration;
			readonly createdAt: string;
		},
	): CharterChain {
		const charter: Charter = {
			format: "althing/charter/1",
			federation: content.federation,
			version: 1,
			previous: null,
			members: [{ peer: founder.peer, joinedVersion: 1, ...content.declaration }],
			rules: content.rules,
			createdAt: content.createdAt,
			changes: [],
		};
		const founding = founder.sign(foundingBytes(charterHash(charter)));
		return CharterChain.verify([{ charter, founding, certificate: null }]);
	}

	/**
	 * Verifies a chain from its founding charter on.
	 * @param links decoded or raw; every link is checked against its schema
	 * @param federationId when given, the chain must be this federation's
	 * @throws AlthingError `federation.invalid_chain` naming the version and the reason
	 */
	static verify(links: readonly unknown[], federationId?: string): CharterChain {
		const founding = parseLink(links[0], 1);
		const { charter } = founding;
		const [founder] = charter.members;
		const hash = charterHash(charter);
		if (charter.version !== 1 || charter.previous !== null || charter.changes.length > 0) {
			throw invalidChain(1, "it is not a founding charter");
		}
		if (founder === undefined || charter.members.length !== 1 || founder.joinedVersion !== 1) {
			throw invalidChain(1, "a federation is founded by one member");
		}
		if (founding.certificate !== null || founding.founding === null) {
			throw invalidChain(1, "it lacks the founder's signature");
		}
		if (!verifySignature(founder.peer, foundingBytes(hash), founding.founding)) {
			throw invalidChain(1, "the founder's signature does not match");
		}
		const id = toHex(hash);
		if (federationId !== undefined && id !== federationId) {
			throw invalidChain(1, `it founds the federation ${id}, not ${federationId}`);
		}
		let chain = new CharterChain(id, [founding], new Set(), new Set());
		for (const link of links.slice(1)) chain = chain.extend(link);
		return chain;
	}

	/** The newest version. */
	get head(): Charter {
		return (this.links.at(-1) as ChainLink).charter;
	}

	/** The version that set the rules in force: the newest one with an amendment, or the founding charter. */
	get lastAmended(): Charter {
		const amends = ({ charter }: ChainLink) => charter.changes.some(({ change }) => change.kind === "rules");
		return (this.links.findLast(amends) ?? (this.links[0] as ChainLink)).charter;
	}

	get usedPeers(): ChainHistory["usedPeers"] {
		return { has: (peer) => this.links.some(({ charter }) => memberOf(charter, peer) !== undefined) };
	}

	/** Whether the newest version lists the peer. It takes constant time, so it can be asked for every message. */
	hasMember(peer: PeerId): boolean {
		return this.#members.has(peer);
	}

	/**
	 * Returns the ISO 8601 date for a new version. It is never earlier than the newest version's date,
	 * regardless of this machine's clock.
	 */
	dateAt(unixMs: number): string {
		return new Date(Math.max(unixMs, Date.parse(this.head.createdAt))).toISOString();
	}

	/** The version with this number, if the chain reaches it. */
	at(version: number): Charter | undefined {
		return this.links[version - 1]?.charter;
	}

	/**
	 * Builds the next version from these changes.
	 * @throws AlthingError the errors of {@link successor}, or `federation.invalid_change` for an invalid
	 *   signature
	 */
	next(changes: readonly ChangeRequest[], createdAt: string): Charter {
		for (const request of changes) requireSigned(request);
		return this.successor(changes, createdAt);
	}

	/**
	 * Like {@link next}, for changes whose signatures have already been verified.
	 * @throws AlthingError the errors of {@link outcomeOf}
	 */
	successor(changes: readonly ChangeRequest[], createdAt: string): Charter {
		return {
			format: "althing/charter/1",
			federation: this.head.federation,
			version: this.head.version + 1,
			previous: charterHash(this.head),
			...this.outcomeOf(changes, createdAt),
			createdAt,
			changes: [...changes],
		};
	}

	/**
	 * Returns the members and rules that result from applying these changes to the newest version. Does not
	 * check signatures.
	 * @throws AlthingError `federation.invalid_change`, `federation.ticket_used`, `federation.ticket_expired`
	 */
	outcomeOf(changes: readonly ChangeRequest[], createdAt: string): Pick<Charter, "members" | "rules"> {
		const seen = new Set<string>();
		for (const request of changes) {
			const id = requestIdOf(request);
			if (seen.has(id) || this.usedRequests.has(id))
				throw invalidChange(`request ${id.slice(0, 12)} was already applied`);
			seen.add(id);
		}
		if (changes.length === 0) throw invalidChange("there is no change");
		if (Date.parse(createdAt) < Date.parse(this.head.createdAt)) {
			throw invalidChange("it is older than its predecessor");
		}
		return applyChanges(this.head, this, changes, createdAt);
	}

	/**
	 * The chain with one more version.
	 * @throws AlthingError `federation.invalid_chain` naming the version and the reason
	 */
	extend(raw: unknown): CharterChain {
		const version = this.head.version + 1;
		const link = parseLink(raw, version);
		if (link.charter.version !== version) {
			throw invalidChain(version, `the link that follows is of version ${link.charter.version}`);
		}
		if (!equalBytes(link.charter.previous ?? new Uint8Array(), charterHash(this.head))) {
			throw invalidChain(version, `it does not follow version ${version - 1} as known here`);
		}
		const flaw = this.#certificateFlaw(link);
		if (flaw !== undefined) throw invalidChain(version, flaw);
		const { changes, createdAt } = link.charter;
		let expected: Charter;
		try {
			expected = this.next(changes, createdAt);
		} catch (cause) {
			throw invalidChain(version, messageOf(cause), cause);
		}
		if (!equalBytes(charterHash(expected), charterHash(link.charter))) {
			throw invalidChain(version, "it says something that its signed changes do not");
		}
		return new CharterChain(
			this.federationId,
			// The derived version shares its members' entries with earlier ones, where the decoded one has copies.
			[...this.links, { ...link, charter: expected }],
			new Set([...this.usedTickets, ...ticketsIn(changes)]),
			new Set([...this.usedRequests, ...changes.map(requestIdOf)]),
		);
	}

	/**
	 * Returns the chain with its head replaced by `link`, if the head has a legacy certificate and `link` was
	 * decided by consensus. No member is at fault in that case. Otherwise returns undefined.
	 * @throws AlthingError `federation.invalid_chain`
	 */
	amended(link: ChainLink): CharterChain | undefined {
		const own = this.links.at(-1) as ChainLink;
		if (link.charter.version !== this.head.version || !isVoted(own) || isVoted(link)) return undefined;
		if (charterHashText(own.charter) === charterHashText(link.charter)) return undefined;
		return this.#before(this.head.version).extend(link);
	}

	/**
	 * Returns proof of a fork if `link` is a certified version that differs from this chain's version at the
	 * same height. Returns undefined for the same version, an unknown height or an uncertified link.
	 */
	forkProof(link: ChainLink): ForkProof | undefined {
		const { version } = link.charter;
		const own = this.links[version - 1];
		if (own === undefined || version === 1) return undefined;
		if (charterHashText(own.charter) === charterHashText(link.charter)) return undefined;
		// A single-phase certificate never counts against a consensus decision.
		if (isVoted(link) && !isVoted(own)) return undefined;
		const parent = this.#before(version);
		if (parent.#certificateFlaw(link) !== undefined) return undefined;
		const other = new Set(isVoted(link) === isVoted(own) ? signersUnder(parent, link) : []);
		return {
			version,
			links: [own, link],
			suspects: signersUnder(parent, own).filter((peer) => other.has(peer)),
		};
	}

	/** Returns the chain that precedes the given version, which must not be the first. */
	#before(version: number): CharterChain {
		const links = this.links.slice(0, version - 1);
		const changes = links.flatMap(({ charter }) => charter.changes);
		return new CharterChain(
			this.federationId,
			links,
			new Set(ticketsIn(changes)),
			new Set(changes.map(requestIdOf)),
		);
	}

	/** Returns why the certificate of a successor is invalid, or undefined if it is valid. */
	#certificateFlaw(link: ChainLink): string | undefined {
		const { charter, certificate } = link;
		if (certificate === null || link.founding !== null) return "it has no certificate";
		const slot = charterSlot(this.federationId, this.head.version + 1);
		const hash = charterHash(charter);
		const isValid =
			"votes" in certificate
				? this.#isVotedFor(certificate, slot, hash)
				: this.#isDecided(certificate, slot, hash) || this.#isHandedOver(charter, certificate);
		return isValid
			? undefined
			: `its certificate is not that of a quorum of version ${this.head.version}'s members`;
	}

	#isDecided(certificate: Certificate, slot: Slot, hash: Uint8Array): boolean {
		const { statement } = certificate;
		if (statement.kind !== "final" || !equalBytes(statement.value, hash)) return false;
		return isCertified(this.electorate.members, quorumOfAll(this.electorate), slot, certificate);
	}

	/** Without the grant, one of two partners could certify a version alone, and so forge a proof of a fork. */
	#isHandedOver(charter: Charter, certificate: Certificate): boolean {
		const [request, another] = charter.changes;
		const { statement } = certificate;
		if (request?.change.kind !== "succeed" || another !== undefined) return false;
		if (statement.kind !== "final" || !equalBytes(statement.value, charterHash(charter))) return false;
		if (!needsHandover(this.electorate, request)) return false;
		// One partner signs this alone, so it may neither choose the date nor keep a request for years.
		const requestedMs = Date.parse(request.requestedAt);
		if (charter.createdAt !== this.dateAt(requestedMs)) return false;
		if (Date.parse(charter.createdAt) > requestedMs + REQUEST_LIFETIME_MS) return false;

		const { federationId, electorate } = this;
		const others = electorate.members.filter((peer) => peer !== predecessorIn(request));
		if (others.length === 0 || others.length === electorate.members.length) return false;

		const slot = handoverSlot(federationId, this.head.version + 1);
		return (
			isCertified(
				electorate.members,
				(signers) => others.every((peer) => signers.has(peer)),
				slot,
				certificate,
			) && this.#derives(charter)
		);
	}

	/** Whether a version is what its changes make of the newest one. */
	#derives(charter: Charter): boolean {
		try {
			return equalBytes(charterHash(this.next(charter.changes, charter.createdAt)), charterHash(charter));
		} catch {
			return false;
		}
	}

	/** A legacy certificate cannot follow a version that was decided by consensus. */
	#isVotedFor(certificate: QuorumCertificate, slot: Slot, hash: Uint8Array): boolean {
		const follows = this.head.version === 1 || isVoted(this.links.at(-1) as ChainLink);
		return follows && isVotedFor(this.electorate, certificate, slot, hash);
	}
}

/** Keys of the tickets that these changes use. */
function ticketsIn(changes: readonly ChangeRequest[]): string[] {
	return changes.flatMap(({ change }) => (change.kind === "join" ? [ticketKey(change.ticket)] : []));
}

function signersUnder({ electorate }: CharterChain, { certificate }: ChainLink): readonly PeerId[] {
	if (certificate === null) return [];
	if ("votes" in certificate) return certificate.votes.map(({ voter }) => voter);
	return signersOf(electorate.members, certificate) ?? [];
}

function foundingBytes(hash: Uint8Array): Uint8Array {
	return encodeCanonical(["althing/founding/1", hash]);
}

function parseLink(raw: unknown, version: number): ChainLink {
	const parsed = chainLinkSchema.safeParse(raw);
	if (parsed.success) return parsed.data;
	const issue = parsed.error.issues[0];
	throw invalidChain(version, `${issue?.path.join(".") || "the link"}: ${issue?.message}`);
}

function invalidChain(version: number, why: string, cause?: unknown): AlthingError {
	return new AlthingError(
		"federation.invalid_chain",
		`Version ${version} of the charter is not valid: ${why}`.replace(/\.?$/, "."),
		{ version },
		{ cause },
	);
}
