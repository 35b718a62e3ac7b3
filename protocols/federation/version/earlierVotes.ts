/**
 * Legacy votes from before protocol 2, when a quorum of irrevocable votes certified a version in one phase.
 * Some may still be open when a federation upgrades. Members exchange them before running consensus on that
 * version, and honor any certificate that they form.
 */
import { z } from "zod";
import { equalBytes, fromHex, toHex } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { ballotSchema, quorum, verifyBallot } from "../../decision/index.ts";
import { peerId, signatureBytes } from "../../wire.ts";
import { type ChainLink, type CharterChain, charterSlot } from "../charter/chain.ts";
import { type Charter, charterHash } from "../charter/charter.ts";
import { checkProposal, type Proposal, proposalSchema, type Verified } from "./proposal.ts";

/** The number of attempts considered per member. Honest members rarely needed a second one. */
const MAX_VOTES_OF_ONE = 4;

/** The stored form of a legacy vote. */
export const earlierVoteRecordSchema = z.strictObject({
	kind: z.literal("vote"),
	ballot: ballotSchema,
	proposal: proposalSchema.extend({ attempt: z.int().min(0), proposer: peerId, signature: signatureBytes }),
});

export const earlierVoteSchema = z.strictObject({ ballot: ballotSchema, proposal: proposalSchema });

export type EarlierVote = z.infer<typeof earlierVoteSchema>;

export class EarlierVotes {
	readonly #chain: CharterChain;
	readonly #verified: Verified;
	readonly #votes: EarlierVote[];

	/**
	 * @param chain the chain whose head's members voted
	 * @param own this member's own votes for the next version
	 */
	constructor(chain: CharterChain, verified: Verified, own: readonly EarlierVote[]) {
		this.#chain = chain;
		this.#verified = verified;
		this.#votes = [...own];
	}

	get all(): readonly EarlierVote[] {
		return this.#votes;
	}

	/**
	 * Adds a vote for the version after the chain's head. Ignores duplicates and votes for other versions.
	 * @throws AlthingError `federation.invalid_proposal`
	 */
	add({ ballot, proposal }: EarlierVote): void {
		const { voter, slot, value } = ballot;
		const { scope, subject, instance } = charterSlot(this.#chain.federationId, this.#chain.head.version + 1);
		if (slot.scope !== scope || slot.subject !== subject || slot.instance !== instance) return;
		if (value === null || !equalBytes(value, charterHash(proposal.charter))) return;
		const own = this.#votes.filter((vote) => vote.ballot.voter === voter);
		if (own.length >= MAX_VOTES_OF_ONE) return;
		if (own.some((vote) => vote.ballot.slot.attempt === slot.attempt)) return;
		if (!verifyBallot(this.#chain.electorate, ballot)) return;
		// The ballot does not cover the approvals, and a member that forwards invalid ones is blamed for them.
		const known = this.#votes.find((vote) => sameValue(vote.ballot.value, value))?.proposal;
		this.#votes.push({ ballot, proposal: known ?? checkProposal(this.#chain, proposal, this.#verified) });
	}

	/** The next version with its single-phase certificate, if a quorum voted for it in one attempt. */
	get link(): ChainLink | undefined {
		for (const { ballot, proposal } of this.#votes) {
			const { slot, value } = ballot;
			const votes = this.#votes
				.filter((other) => other.ballot.slot.attempt === slot.attempt && sameValue(other.ballot.value, value))
				.map(({ ballot: { voter, signature } }) => ({ voter, signature }));
			if (value === null || votes.length < quorum(this.#chain.electorate)) continue;
			return { charter: proposal.charter, founding: null, certificate: { slot, value, votes } };
		}
		return undefined;
	}

	/**
	 * Returns the proposals with the most votes, for which other members may hold a certificate.
	 * @param isEligible excludes proposals that cannot be decided now
	 */
	favourites(isEligible: (charter: Charter) => boolean): Proposal[] {
		const proposals = new Map(
			this.#votes.flatMap(({ ballot: { value }, proposal }) =>
				value !== null && isEligible(proposal.charter) ? [[toHex(value), proposal]] : [],
			),
		);
		const votes = (key: string) => this.#votersFor(fromHex(key)).size;
		const most = Math.max(0, ...[...proposals.keys()].map(votes));
		const first = [...proposals].filter(([key]) => votes(key) === most);
		return first.sort(([a], [b]) => (a < b ? -1 : 1)).map(([, proposal]) => proposal);
	}

	#votersFor(value: Uint8Array): Set<PeerId> {
		return new Set(
			this.#votes.filter(({ ballot }) => sameValue(ballot.value, value)).map(({ ballot }) => ballot.voter),
		);
	}
}

function sameValue(a: Uint8Array | null, b: Uint8Array | null): boolean {
	return a !== null && b !== null && equalBytes(a, b);
}
