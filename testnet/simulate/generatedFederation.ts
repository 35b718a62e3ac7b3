/** Builds federations of any size directly from their members' signatures. The keys are public: for tests only. */
import { createCipheriv } from "node:crypto";
import { hashFields } from "../../crypto/primitives/hash.ts";
import { type SigningKey, signingKeyFromSeed } from "../../crypto/primitives/identity.ts";
import type { RandomBytes } from "../../protocols/contract.ts";
import {
	type Certificate,
	certificateOf,
	type Electorate,
	quorum,
	type Slot,
	type Statement,
	signStatement,
} from "../../protocols/decision/index.ts";
import { signChangeRequest } from "../../protocols/federation/charter/changeRequest.ts";
import { MAX_CHANGES } from "../../protocols/federation/charter/charter.ts";
import type { Rules } from "../../protocols/federation/charter/rules.ts";
import {
	type ChangeRequest,
	CharterChain,
	charterHash,
	charterSlot,
	type Declaration,
	issueTicket,
	type Ticket,
} from "../../protocols/federation/index.ts";

/** The date of every generated version. */
export const GENERATED_AT = "2030-01-01T00:00:00.000Z";

/** Returns the same bytes for the same name. */
export function seededBytesForTests(name: string): RandomBytes {
	const stream = createCipheriv("aes-256-ctr", hashFields("althing/simulation", name), new Uint8Array(16));
	return (length) => new Uint8Array(stream.update(new Uint8Array(length)));
}

/** Returns identities, sorted by peer id. */
export function generatedKeys(count: number): SigningKey[] {
	const random = seededBytesForTests("identities");
	return Array.from({ length: count }, () => signingKeyFromSeed(random(32))).sort((a, b) =>
		a.peer < b.peer ? -1 : 1,
	);
}

export function generatedDeclaration({ peer }: SigningKey): Declaration {
	return {
		organization: `Hospital ${peer.slice(-12)}`,
		declared: { records: 100_000, software: "althing 0.2.0" },
		addresses: [`/ip4/127.0.0.1/tcp/4001/p2p/${peer}`],
	};
}

export function generatedTicket(
	{ federationId, head }: CharterChain,
	inviter: SigningKey,
	candidate: SigningKey,
): Ticket {
	const content = {
		federation: head.federation,
		federationId,
		organization: generatedDeclaration(candidate).organization,
		expiresAt: "2030-01-31T00:00:00.000Z",
		addresses: generatedDeclaration(inviter).addresses,
	};
	return issueTicket(inviter, content, seededBytesForTests(candidate.peer));
}

export function generatedJoin(
	chain: CharterChain,
	inviter: SigningKey,
	candidate: SigningKey,
	declare = generatedDeclaration,
): ChangeRequest {
	return signChangeRequest(candidate, chain.federationId, GENERATED_AT, {
		kind: "join",
		ticket: generatedTicket(chain, inviter, candidate),
		declaration: declare(candidate),
	});
}

/** @param keys the first of them sign, and must be members */
export function generatedCertificate(
	electorate: Electorate,
	keys: readonly SigningKey[],
	slot: Slot,
	statement: Statement,
): Certificate {
	const signed = keys.slice(0, quorum(electorate)).map((key) => signStatement(key, slot, statement));
	return certificateOf(
		electorate.members,
		statement,
		new Map(signed.map(({ by, signature }) => [by, signature])),
	);
}

/** Returns a verified chain in which the first key founds a federation and the others join, 16 in each version. */
export function generatedChain(
	keys: readonly SigningKey[],
	rules: Rules,
	declare = generatedDeclaration,
): CharterChain {
	const founder = keys[0] as SigningKey;
	const declaration = declare(founder);
	let chain = CharterChain.found(founder, {
		federation: "generated",
		rules,
		declaration,
		createdAt: GENERATED_AT,
	});
	for (let joined = 1; joined < keys.length; joined += MAX_CHANGES) {
		const joins = keys
			.slice(joined, joined + MAX_CHANGES)
			.map((key) => generatedJoin(chain, founder, key, declare));
		const charter = chain.successor(joins, GENERATED_AT);
		const slot = charterSlot(chain.federationId, charter.version);
		const final = { kind: "final", iteration: 0, value: charterHash(charter) } as const;
		chain = chain.extend({
			charter,
			founding: null,
			certificate: generatedCertificate(chain.electorate, keys, slot, final),
		});
	}
	return chain;
}
