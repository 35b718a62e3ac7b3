/**
 * Public randomness for selection, derived from a beacon that was unpredictable until the previous round was
 * certified. It uses only integers, so every node draws the same.
 */
import { toHex } from "#crypto/encoding/cbor.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";

const DOMAIN = "althing/selection/1";
const WORD_BYTES = 6;
/** One more than the largest word. */
const WORDS = 2 ** (8 * WORD_BYTES);

export interface PublicDraw {
	readonly jobId: string;
	readonly round: number;
	/** 32 bytes: the beacon of the last certified round, or of the job's start. */
	readonly beacon: Uint8Array;
}

/** 32 bytes for one participant in one round. */
function ticketOf({ jobId, round, beacon }: PublicDraw, peer: PeerId): Uint8Array {
	return hashFields(`${DOMAIN}/ticket`, jobId, round, beacon, peer);
}

/** The participants in the order of their tickets: a uniform permutation. */
export function shuffled(draw: PublicDraw, peers: readonly PeerId[]): PeerId[] {
	return peers
		.map((peer) => ({ peer, ticket: toHex(ticketOf(draw, peer)) }))
		.sort((a, b) => (a.ticket < b.ticket ? -1 : 1))
		.map(({ peer }) => peer);
}

/**
 * Whether a participant is drawn with this probability. Drawn participants come first in {@link shuffled}.
 */
export function drawn(draw: PublicDraw, peer: PeerId, probability: number): boolean {
	return wordAt(ticketOf(draw, peer), 0) < Math.floor(probability * WORDS);
}

/**
 * Draws a sequence of uniform integers in [0, below) by rejection sampling.
 * @returns a function that gives the next integer, for a bound from 1 to 2^47
 */
export function uniformIntegers({ jobId, round, beacon }: PublicDraw): (below: number) => number {
	let block: Uint8Array = new Uint8Array();
	let at = 0;
	let counter = 0;
	return (below) => {
		const limit = WORDS - (WORDS % below);
		for (;;) {
			if (at + WORD_BYTES > block.length) {
				block = hashFields(`${DOMAIN}/integers`, jobId, round, beacon, counter++);
				at = 0;
			}
			const word = wordAt(block, at);
			at += WORD_BYTES;
			if (word < limit) return word % below;
		}
	};
}

function wordAt(bytes: Uint8Array, at: number): number {
	let word = 0;
	for (let i = 0; i < WORD_BYTES; i++) word = word * 256 + bytes[at + i]!;
	return word;
}
