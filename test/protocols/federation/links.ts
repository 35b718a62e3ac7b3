/** Certified links of a chain, as members' signatures make them. */
import type { SigningKey } from "#crypto/primitives/identity.ts";
import { certificateOf, type Statement, signStatement } from "#protocols/decision/index.ts";
import {
	type ChainLink,
	type Charter,
	type CharterChain,
	charterHash,
	charterSlot,
} from "#protocols/federation/index.ts";
import { certificateBy } from "../decision/castBallots.ts";

/** Decided by those of `signers` that are members. */
export function decided(
	chain: CharterChain,
	charter: Charter,
	signers: readonly SigningKey[],
	statement: Statement = { kind: "final", iteration: 0, value: charterHash(charter) },
): ChainLink {
	const { members } = chain.electorate;
	const slot = charterSlot(chain.federationId, chain.head.version + 1);
	const signatures = new Map(
		signers
			.filter(({ peer }) => members.includes(peer))
			.map((key) => [key.peer, signStatement(key, slot, statement).signature]),
	);
	return { charter, founding: null, certificate: certificateOf(members, statement, signatures) };
}

/** Certified in one phase, as before protocol 2. */
export function voted(
	chain: CharterChain,
	charter: Charter,
	voters: readonly SigningKey[],
	attempt = 0,
): ChainLink {
	const slot = { ...charterSlot(chain.federationId, chain.head.version + 1), attempt };
	const value = charterHash(charter);
	const members = voters.filter(({ peer }) => chain.electorate.members.includes(peer));
	return { charter, founding: null, certificate: certificateBy(members, slot, value) };
}
