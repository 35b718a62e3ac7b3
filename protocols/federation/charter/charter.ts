/**
 * The charter, which lists a federation's members and rules. Each version is a complete document, derived
 * from its predecessor by signed changes only.
 */
import { z } from "zod";
import { minSafeSurvivors } from "#crypto/aggregation/limits.ts";
import { encodeCanonical, toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Electorate } from "../../decision/index.ts";
import { hashBytes, peerId } from "../../wire.ts";
import { type ChangeRequest, changeRequestSchema } from "./changeRequest.ts";
import { declarationSchema, federationName } from "./declaration.ts";
import { isLarge, MAX_MEMBERS, memberLimitOf, rulesSchema } from "./rules.ts";
import { ticketKey } from "./ticket.ts";

/** The maximum number of changes per version. They must fit in one message with their approvals. */
export const MAX_CHANGES = 16;

const memberSchema = z.strictObject({
	peer: peerId,
	/** Version of the charter that admitted the member. */
	joinedVersion: z.int().min(1),
	...declarationSchema.shape,
});

export const charterSchema = z.strictObject({
	format: z.literal("althing/charter/1"),
	federation: federationName,
	/** 1 for the founding charter. */
	version: z.int().min(1),
	/** The hash of the previous version. Null only in the founding charter. */
	previous: hashBytes.nullable(),
	/** Sorted by peer id. */
	members: z.array(memberSchema).min(1).max(MAX_MEMBERS),
	rules: rulesSchema,
	createdAt: z.iso.datetime(),
	/** The signed requests that turn the previous version into this one, in the order applied. */
	changes: z.array(changeRequestSchema).max(MAX_CHANGES),
});

export type Member = z.infer<typeof memberSchema>;
export type Charter = z.infer<typeof charterSchema>;

/** Caches hashes, because charters are immutable and compared far more often than they are created. */
const hashes = new WeakMap<Charter, Uint8Array>();

/** SHA-256 of the canonical encoding, 32 bytes. */
export function charterHash(charter: Charter): Uint8Array {
	return hashes.getOrInsertComputed(charter, () => sha256(encodeCanonical(charter as never)));
}

/** f = floor(assumed corrupt fraction * members). */
export function corruptionOf(charter: Charter): number {
	return corruptionAt(charter.rules, charter.members.length);
}

/** Returns f under these rules for a federation with this many members. */
export function corruptionAt(rules: Charter["rules"], members: number): number {
	// The tolerance keeps 0.29 * 100 at 29, for example, although floating point yields 28.999...
	return Math.floor(rules.assumedCorruptFraction * members + 1e-9);
}

/** Returns the electorate that certifies decisions: all members, with the charter's corruption bound. */
export function electorateOf(charter: Charter): Electorate {
	return { members: charter.members.map(({ peer }) => peer), corruption: corruptionOf(charter) };
}

/**
 * Returns the number of survivors that a round with this many participants requires: the charter's fraction,
 * but never less than the safe minimum.
 */
export function minimumSurvivorsOf(charter: Charter, participants: number): number {
	const fraction = Math.ceil(charter.rules.minimumSurvivorFraction * participants - 1e-9);
	return Math.max(minSafeSurvivors(corruptionOf(charter)), fraction);
}

export function memberOf(charter: Charter, peer: PeerId): Member | undefined {
	return charter.members.find((member) => member.peer === peer);
}

/** The history needed to reject reused requests and tickets. */
export interface ChainHistory {
	readonly federationId: string;
	readonly usedTickets: ReadonlySet<string>;
	readonly usedRequests: ReadonlySet<string>;
	/** All current and former members. */
	readonly usedPeers: Pick<ReadonlySet<PeerId>, "has">;
}

/**
 * Returns the members and rules that result from applying `changes` in order to `before` at `createdAt` (ISO
 * 8601). The caller must check the signatures (chain.ts).
 * @throws AlthingError `federation.invalid_change` (or `federation.ticket_used`, `federation.ticket_expired`)
 *   when a change does not apply
 */
export function applyChanges(
	before: Charter,
	history: ChainHistory,
	changes: readonly ChangeRequest[],
	createdAt: string,
): Pick<Charter, "members" | "rules"> {
	const version = before.version + 1;
	const tickets = new Set<string>();
	let members = before.members;
	let rules = before.rules;
	for (const request of changes) {
		if (request.federationId !== history.federationId)
			throw invalidChange("it belongs to another federation");
		const { change, author } = request;
		const authorIsMember = memberOf(before, author) !== undefined;
		switch (change.kind) {
			case "join": {
				const { ticket, declaration } = change;
				const key = ticketKey(ticket);
				if (ticket.federationId !== history.federationId)
					throw invalidChange("its ticket is for another federation");
				if (history.usedTickets.has(key) || tickets.has(key)) {
					throw new AlthingError("federation.ticket_used", "This ticket has been used; ask for a new one.");
				}
				if (Date.parse(createdAt) > Date.parse(ticket.expiresAt)) {
					throw new AlthingError(
						"federation.ticket_expired",
						`This ticket expired at ${ticket.expiresAt}; ask for a new one.`,
						{ expiresAt: ticket.expiresAt },
					);
				}
				if (memberOf(before, ticket.inviter) === undefined)
					throw invalidChange("its inviter is not a member");
				if (ticket.organization !== declaration.organization) {
					throw invalidChange(
						`its ticket is for "${ticket.organization}", not "${declaration.organization}"`,
					);
				}
				if (members.some(({ peer }) => peer === author)) throw invalidChange(`${author} is already a member`);
				requireRoom(members.length, rules);
				tickets.add(key);
				members = [...members, { peer: author, joinedVersion: version, ...declaration }];
				break;
			}
			case "leave":
				members = without(members, author, change.joinedVersion);
				break;
			case "expel":
				if (!authorIsMember) throw invalidChange("only a member can request an expulsion");
				members = without(members, change.peer, change.joinedVersion);
				break;
			case "rules":
				if (!authorIsMember) throw invalidChange("only a member can request a change of the rules");
				if (isLarge(rules) && !isLarge(change.rules)) throw invalidChange("a large federation stays large");
				rules = change.rules;
				break;
			case "succeed": {
				const { predecessor, joinedVersion } = change.grant;
				const seat = members.find(({ peer }) => peer === predecessor);
				if (seat?.joinedVersion !== joinedVersion || joinedVersion === version)
					throw invalidChange(`${predecessor} has left, was expelled, or already has a successor`);
				if (seat.organization !== change.declaration.organization)
					throw invalidChange(`the seat is that of "${seat.organization}"`);
				if (history.usedPeers.has(author) || members.some(({ peer }) => peer === author))
					throw invalidChange("a successor must have a key that was never a member's");
				if (before.members.length === 1) throw invalidChange("nobody is left to approve a succession");
				const successor = { peer: author, joinedVersion: version, ...change.declaration };
				members = members.map((member) => (member === seat ? successor : member));
				break;
			}
		}
	}
	return { members: [...members].sort((a, b) => (a.peer < b.peer ? -1 : 1)), rules };
}

function requireRoom(members: number, rules: Charter["rules"]): void {
	const limit = memberLimitOf(rules);
	if (members < limit) return;
	const remedy = limit < MAX_MEMBERS ? "; amend the rule maximumMembers to admit more" : "";
	throw invalidChange(`this federation has at most ${limit} members${remedy}`);
}

function without(members: readonly Member[], peer: PeerId, joinedVersion: number): Member[] {
	const rest = members.filter((member) => member.peer !== peer || member.joinedVersion !== joinedVersion);
	if (rest.length === members.length)
		throw invalidChange(`${peer} has no membership that began in version ${joinedVersion}`);
	if (rest.length === 0)
		throw invalidChange(
			"the last member cannot leave; stop the node and run `althing federation abandon` instead",
		);
	return rest;
}

export function invalidChange(why: string): AlthingError {
	return new AlthingError("federation.invalid_change", `The charter change is not valid: ${why}.`);
}

/** Hex form of a charter hash, as in federation ids. */
export function charterHashText(charter: Charter): string {
	return toHex(charterHash(charter));
}
