/**
 * Opens shared vectors and detects wrong shares.
 *
 * Shares of degree `threshold` are self-verifying, because those of the honest majority determine the
 * polynomial. Products of shares are not. Their openings are hashed into a transcript that all parties
 * compare, and are verified before use (productCheck.ts).
 */
import { equalBytes } from "../../../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../../../crypto/error.ts";
import type { Field } from "../../../../crypto/mpc/fields/field.ts";
import type { PseudorandomSharing } from "../../../../crypto/mpc/fields/pseudorandomSharing.ts";
import { reconstruct } from "../../../../crypto/mpc/fields/reconstruction.ts";
import type { Parties } from "../../../../crypto/mpc/fields/setKeys.ts";
import { openersOf } from "../../../../crypto/mpc/fields/zeroSummands.ts";
import { hashFields } from "../../../../crypto/primitives/hash.ts";
import { joined } from "./elements.ts";

/**
 * A computation among parties that speak in turns: it yields what each party is to get, by place, and is resumed with
 * what each has sent; the own one comes back as it was.
 */
export type Exchange<Result> = Generator<readonly Uint8Array[], Result, readonly Uint8Array[]>;

/**
 * Somebody did not do what all agreed on; the computation is over, and nothing was opened that depends on it.
 * @param places of those who certainly did it, as far as that can be told
 */
export function cheating(code: string, what: string, places: readonly number[]): AlthingError {
	const who =
		places.length === 0 ? "an unidentified party" : `party ${places.map((place) => place + 1).join(", ")}`;
	return new AlthingError(`mpc.${code}`, `The MPC computation was aborted: ${who} ${what}.`, { places });
}

/** Among more parties each adds up a part of the products for all: two elements are sent in place of one to each party. */
const MAX_ADDING_ALL = 16;
/** Of the products that are opened at once: fewer are not worth the second message. */
const MIN_PARTED = 1024;

/** Elements that a party sends to open one product among many. */
export function sentForProduct(parties: number): number {
	return parties > MAX_ADDING_ALL ? 2 : parties - 1;
}

/** Shares of random numbers, and what opens products. */
export type Sharing = Pick<PseudorandomSharing, "random" | "summands">;

export class Openings {
	readonly #field: Field;
	readonly #own: Parties;
	readonly #sharing: Sharing;
	/** Hash of all that was opened and is not proven by itself. */
	#transcript: Uint8Array;
	/** Places of those whose wrong shares made no difference. */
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
	 * The products, which may be wrong: see {@link agree}.
	 * @param shares of degree 2 `threshold`: products of two shares, or sums of such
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

	/** Everybody adds up one part of the products, and tells all. @param own summands; undefined where there are enough others */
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

	/** Everybody must have seen the same. */
	note(bytes: Uint8Array): void {
		this.#transcript = hashFields("althing/mpc-transcript/1", this.#transcript, bytes);
	}

	/**
	 * Compares what was noted, and tosses coins that nobody knew before everything noted was fixed.
	 * @returns 32 bytes to expand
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
			// Who saw something else was lied to or lies: a majority of equal views leaves the others to blame.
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

	/** By place. @throws AlthingError `mpc.malformed` */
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

/** @throws AlthingError `mpc.malformed` with the sender's place */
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
 * What parties sent of a vector; undefined for what is no share, where the vector can be told without it.
 * @param degree as many as may be corrupt
 * @throws AlthingError `mpc.malformed` where every share is needed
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

/** So many shares that fit determine a vector: more of them are honest ones than its degree. */
function sharesNeeded(parties: number, degree: number): number {
	return Math.min(parties, 2 * degree + 1);
}

/**
 * The vector that shares are of. Wrong ones make no difference where parties are more than three times as many as may be
 * corrupt: another polynomial through all honest shares but `degree` of them, and through all others, lacks that many.
 * @param shares of all parties, by place; undefined counts as a wrong one
 * @param degree as many as may be corrupt
 * @param liars takes the places of those whose shares made no difference
 * @throws AlthingError `mpc.wrong_share` where others are of no polynomials of that degree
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
