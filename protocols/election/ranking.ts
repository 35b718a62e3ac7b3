/** Ranks members for leadership. Anyone can recompute the ranking from the beacon. */

import { toHex } from "../../crypto/encoding/cbor.ts";
import { hashFields } from "../../crypto/primitives/hash.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";

export interface RankingContext {
	readonly federationId: string;
	readonly jobId: string;
	/** Hash of the charter version the job was started under. */
	readonly charterHash: Uint8Array;
	/**
	 * A 32-byte beacon: the last round's if the federation's key produced it, and otherwise the beacon of the
	 * job's start.
	 */
	readonly seed: Uint8Array;
	readonly epoch: number;
}

/**
 * Ranks the members by SHA-256(domain | federation | charter | job | seed | epoch | peer). Members in
 * `recentSurvivors` come first: they contributed to the last certified sum, so a quorum has just seen them.
 * The first member leads, and the others follow in order.
 */
export function rankMembers(
	context: RankingContext,
	members: readonly PeerId[],
	recentSurvivors: readonly PeerId[],
): PeerId[] {
	const live = new Set(recentSurvivors);
	return members
		.map((peer) => ({
			peer,
			late: live.has(peer) ? 0 : 1,
			key: toHex(
				hashFields(
					"althing/coordinator/1",
					context.federationId,
					context.charterHash,
					context.jobId,
					context.seed,
					context.epoch,
					peer,
				),
			),
		}))
		.sort((a, b) => a.late - b.late || (a.key < b.key ? -1 : 1))
		.map(({ peer }) => peer);
}
