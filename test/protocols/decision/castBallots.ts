/** Ballots as releases until commit 03bc768 cast them. */
import type { SigningKey } from "#crypto/primitives/identity.ts";
import type { QuorumCertificate } from "#protocols/decision/index.ts";
import { ballotBytes } from "#protocols/decision/index.ts";

export type Ballot = Pick<QuorumCertificate, "slot" | "value"> & QuorumCertificate["votes"][number];

export function castBallot(key: SigningKey, slot: Ballot["slot"], value: Uint8Array): Ballot {
	return { slot, value, voter: key.peer, signature: key.sign(ballotBytes({ slot, value })) };
}

/** Their votes for one value, as a certificate; enough or not. */
export function certificateBy(
	voters: readonly SigningKey[],
	slot: Ballot["slot"],
	value: Uint8Array,
): QuorumCertificate {
	const votes = voters.map((key) => {
		const { voter, signature } = castBallot(key, slot, value);
		return { voter, signature };
	});
	return { slot, value, votes };
}
