/**
 * The committee that computes when there are too many participants for comparisons and fractions. All
 * participants secret-share their inputs to it. It is large enough to have an honest majority in any draw, so
 * biasing the draw gains nothing.
 */

import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { howToAmend } from "../../jobs/charterRule.ts";

/** The minimum committee size. Sizes are odd, since one more party would tolerate no more corruptions. */
const MIN_SIZE = 7;

/**
 * Returns the committee size: 2 f + 1, but at least 7 and at most the number of participants.
 * @param corruption f, the number of corrupt participants that the charter assumes
 * @throws AlthingError `job.too_many_corrupt` if even the full set of participants lacks an honest majority
 */
export function committeeSize(participants: number, corruption: number): number {
	if (2 * corruption < participants) return Math.min(participants, Math.max(MIN_SIZE, 2 * corruption + 1));
	throw new AlthingError(
		"job.too_many_corrupt",
		`The charter assumes up to ${corruption} corrupt members of ${participants}: MPC needs an honest majority. ${howToAmend("assumedCorruptFraction")}`,
		{ participants, corruption },
	);
}

/** The committee first, then all others in their order. @param seed the 32-byte beacon of the job's start */
export function drawCommittee<Peer extends string>(
	participants: readonly Peer[],
	size: number,
	seed: Uint8Array,
): readonly Peer[] {
	if (size >= participants.length) return participants;
	const lots = new Map(
		participants.map((peer) => [peer, toHex(hashFields("althing/mpc-committee/1", seed, peer))]),
	);
	const lot = (peer: Peer) => lots.get(peer) as string;
	const drawn = new Set([...participants].sort((a, b) => (lot(a) < lot(b) ? -1 : 1)).slice(0, size));
	return [
		...participants.filter((peer) => drawn.has(peer)),
		...participants.filter((peer) => !drawn.has(peer)),
	];
}
