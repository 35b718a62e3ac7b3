/**
 * Opens shared vectors and detects wrong shares.
 *
 * Shares of degree `threshold` are self-verifying, because those of the honest majority determine the
 * polynomial. Products of shares are not. Their openings are hashed into a transcript that all parties
 * compare, and are verified before use (productCheck.ts).
 */

import { equalBytes } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { Field } from "#crypto/mpc/fields/field.ts";
import type { PseudorandomSharing } from "#crypto/mpc/fields/pseudorandomSharing.ts";
import { reconstruct } from "#crypto/mpc/fields/reconstruction.ts";
import type { Parties } from "#crypto/mpc/fields/setKeys.ts";
import { openersOf } from "#crypto/mpc/fields/zeroSummands.ts";
import { createPartyError, describeFault } from "#crypto/partyFault.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { joined } from "./elements.ts";

/**
 * An interactive computation. It yields its messages by recipient index, and is resumed with the messages
 * from all parties, including its own.
 */
export type Exchange<Result> = Generator<readonly Uint8Array[], Result, readonly Uint8Array[]>;

/**
 * Creates the error that aborts a computation after a protocol violation. Nothing that depends on the
 * violation was opened.
 * @param places indices of the responsible parties, if they can be identified
 */
export function cheating(code: string, what: string, places: readonly number[]): AlthingError {
	const fault = { before: "The MPC computation was aborted:", after: `${what}.` };
	if (places.length > 0) return createPartyError(`mpc.${code}`, places, fault);
	return new AlthingError(`mpc.${code}`, describeFault(fault, "an unidentified party"), { places });
}

/**
 * With more parties, each one sums a slice of the products and broadcasts it. That takes two elements per
 * product instead of one per party.
 */
const MAX_ADDING_ALL = 16;
/** Smaller batches of products are not worth the extra round. */
const MIN_PARTED = 1024;

/** Returns the number of elements that a party sends per product when many products are opened together. */
export function sentForProduct(parties: number): number {
	return parties > MAX_ADDING_ALL ? 2 : parties - 1;
}

/** Provides random shares, and additive shares for opening products. */
export type Sharing = Pick<PseudorandomSharing, "random" | "summands">;

export class Openings {
	readonly #field: Field;
	readonly #own: Parties;
	readonly #sharing: Sharing;
	/** A hash of all openings that are not self-verifying. */
	#transcript: Uint8Array;
	/** Indices of parties whose wrong shares were corrected. */
	readonly liars = new Set<number>();

	constructor(field: Field, own: Parties, sharing: Sharing, context: Uint8Array) {
		this.#field = field;
		this.#own = own;
		this.#sharing = sharing;
		this.#transcript = context;
	}

	/** @param shares of degree `threshold` @throws AlthingError `mpc.wrong_share` */
	*open(shares: BigUint64Array): Exchange<BigUint64Array> {
		const received = yield this.#toAll(this.#field.encode(shares));
		return this.#opened(this.#read(received, this.#field.lengthOf(shares)));
	}

	/**
	 * Opens products without verifying them; see {@link agree}.
	 * @param shares of degree 2 `threshold`: products of two shares, or sums of these
	 */
	*openProducts(shares: BigUint64Array): Exchange<BigUint64Array> {
		const field = this.#field;
		const length = field.lengthOf(shares);
		const { parties, party } = this.#own;
		const own = party < openersOf(this.#own) ? this.#sharing.summands(shares) : undefined;
		const isParted = parties > MAX_ADDING_ALL && length >= MIN_PARTED;
		const opened = isParted
			? yield* this.#addedInParts(own, length)
			: this.#added(yield this.#toAll(own === undefined ? new Uint8Array() : field.encode(own)), length);
		this.note(field.encode(opened));
		return opened;
	}

	/**
	 * Each party sums one slice of the products and broadcasts it.
	 * @param own this party's additive shares; undefined if they are not needed
	 */
	*#addedInParts(own: BigUint64Array | undefined, length: number): Exchange<BigUint64Array> {
		const field = this.#field;
		const { parties, party } = this.#own;
		const startOf = (place: number) => Math.floor((place * length) / parties);
		const lengthOf = (place: number) => startOf(place + 1) - startOf(place);
		const parts = Array.from({ length: parties }, (_, place) =>
			own === undefined
				? new Uint8Array()
				: field.encode(own.slice(startOf(place) * field.words, startOf(place + 1) * field.words)),
		);
		const added = this.#added(yield parts, lengthOf(party));
		const told = yield this.#toAll(field.encode(added));
		return joined(told.map((bytes, place) => decodedFrom(field, bytes, lengthOf(place), place)));
	}

	#added(received: readonly Uint8Array[], length: number): BigUint64Array {
		const summands = this.#read(received, length, openersOf(this.#own));
		const [first, ...others] = summands as [BigUint64Array, ...BigUint64Array[]];
		return others.reduce((sum, summand) => this.#field.add(sum, summand), first);
	}

	/** Adds bytes to the transcript, which must match at all parties. */
	note(bytes: Uint8Array): void {
		this.#transcript = hashFields("althing/mpc-transcript/1", this.#transcript, bytes);
	}

	/**
	 * Compares transcripts, and tosses coins that were unpredictable until the transcript was fixed.
	 * @returns a 32-byte seed
	 * @throws AlthingError `mpc.equivocation`, `mpc.wrong_share`
	 */
	*agree(): Exchange<Uint8Array> {
		const field = this.#field;
		const transcript = this.#transcript;
		// 122 bits or more.
		const coins = this.#sharing.random(2);
		const received = yield this.#toAll(Buffer.concat([transcript, field.encode(coins)]));
		const others = received.flatMap((message, place) =>
			equalBytes(message.subarray(0, transcript.length), transcript) ? [] : [place],
		);
		if (others.length > 0)
			// A party with a different transcript may be the victim or the cheater, so none is named.
			throw cheating(
				"equivocation",
				"sent different messages to different parties, or is computing something else",
				[],
			);
		const shares = this.#read(
			received.map((message) => message.subarray(transcript.length)),
			2,
		);
		return hashFields("althing/mpc-coins/1", transcript, field.encode(this.#opened(shares)));
	}

	/**
	 * Decodes each sender's vector.
	 * @throws AlthingError `mpc.malformed`
	 */
	#read(received: readonly Uint8Array[], length: number, senders = this.#own.parties): BigUint64Array[] {
		return received.slice(0, senders).map((bytes, place) => decodedFrom(this.#field, bytes, length, place));
	}

	#opened(shares: readonly BigUint64Array[]): BigUint64Array {
		return openedFrom(this.#field, shares, this.#own.threshold, this.liars);
	}

	#toAll(bytes: Uint8Array): readonly Uint8Array[] {
		return new Array<Uint8Array>(this.#own.parties).fill(bytes);
	}
}

/** @throws AlthingError `mpc.malformed` with the sender's index */
export function decodedFrom(
	encoding: Pick<Field, "decode">,
	bytes: Uint8Array,
	length: number,
	place: number,
): BigUint64Array {
	try {
		return encoding.decode(bytes, length);
	} catch (error) {
		throw cheating("malformed", `sent a malformed share: ${error instanceof Error ? error.message : error}`, [
			place,
		]);
	}
}

/**
 * Decodes each party's shares. A malformed one becomes undefined if the vector can be reconstructed without
 * it.
 * @param degree the number of parties that may be corrupt
 * @throws AlthingError `mpc.malformed` if every share is needed
 */
export function sharesFrom(
	field: Field,
	received: readonly Uint8Array[],
	length: number,
	degree: number,
): (BigUint64Array | undefined)[] {
	return received.map((bytes, place) => {
		try {
			return decodedFrom(field, bytes, length, place);
		} catch (error) {
			if (sharesNeeded(received.length, degree) === received.length) throw error;
			return undefined;
		}
	});
}

/** The number of consistent shares that determine a vector: more than `degree` of them are honest. */
function sharesNeeded(parties: number, degree: number): number {
	return Math.min(parties, 2 * degree + 1);
}

/**
 * Reconstructs a vector. Wrong shares are corrected if there are more than 3 `degree` parties. A false
 * polynomial fits at most `degree` honest and `degree` corrupt shares, so it never reaches 2 `degree` + 1.
 * @param shares by party index; undefined counts as wrong
 * @param degree the number of parties that may be corrupt
 * @param liars collects the indices of parties whose shares were corrected
 * @throws AlthingError `mpc.wrong_share` if too few shares are consistent
 */
export function openedFrom(
	field: Field,
	shares: readonly (BigUint64Array | undefined)[],
	degree: number,
	liars?: Set<number>,
): BigUint64Array {
	const present = shares.filter((share) => share !== undefined).length;
	const needed = sharesNeeded(shares.length, degree);
	const opened = present < needed ? undefined : reconstruct(field, shares, degree);
	if (opened === undefined) throw cheating("wrong_share", "sent a wrong share", []);
	const { secrets, wrong } = opened;
	if (present - wrong.length < needed) throw cheating("wrong_share", "sent a wrong share", wrong);
	for (const place of wrong) liars?.add(place);
	return secrets;
}
