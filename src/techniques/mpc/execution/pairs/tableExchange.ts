/** Oblivious table lookups: the first party owns the tables, and the second selects an entry from each. */

import { hasCode } from "#crypto/error.ts";
import { LABEL_WORDS } from "#crypto/mpc/circuits/labelHash.ts";
import type { Field } from "#crypto/mpc/fields/field.ts";
import { LabelReceiver, LabelSender } from "#crypto/mpc/products/labelTransfer.ts";
import {
	COVER_KEY_BYTES,
	type TableIndex,
	TableOwner,
	TableReader,
} from "#crypto/mpc/products/selections.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { cutLike, joined } from "../elements.ts";
import { cheating, decodedFrom, type Exchange } from "../openings.ts";

const [OWNER, READER] = [0, 1];
const NOTHING = new Uint8Array();
const SILENCE = [NOTHING, NOTHING];

export interface Selection {
	readonly index: TableIndex;
	/** Returns one element of each table for every entry. Only the party that holds the tables calls it. */
	readonly tables: () => readonly BigUint64Array[];
}

export interface TableExchange {
	/** Runs the base oblivious transfers in 2 turns. Call this first. */
	begin(): Exchange<void>;
	/**
	 * Appends labels for more choice bits, in 1 turn.
	 * @param bits the reader's choices; for the owner, only their number matters
	 */
	choose(bits: Uint8Array): Exchange<void>;
	/** Discards the labels from this index on. */
	forget(from: number): void;
	/**
	 * Takes 1 turn.
	 * @returns this party's additive shares of each selection's chosen entries
	 */
	select(selections: readonly Selection[]): Exchange<readonly BigUint64Array[]>;
}

/** @param context 32 bytes that were never used before */
export function tableExchange(field: Field, party: number, context: Uint8Array): TableExchange {
	const key = hashFields("althing/table-covers/1", context).subarray(0, COVER_KEY_BYTES);
	return party === OWNER ? new Owning(field, context, key) : new Reading(field, context, key);
}

class Owning implements TableExchange {
	readonly #field: Field;
	readonly #sender: LabelSender;
	readonly #owner: TableOwner;
	#labels = new Int32Array();

	constructor(field: Field, context: Uint8Array, key: Uint8Array) {
		this.#field = field;
		this.#sender = new LabelSender(context);
		this.#owner = new TableOwner(field, key, this.#sender.difference);
	}

	*begin(): Exchange<void> {
		const offer = (yield SILENCE)[READER] as Uint8Array;
		yield [NOTHING, transferring(READER, () => this.#sender.answer(offer))];
	}

	*choose({ length }: Uint8Array): Exchange<void> {
		const message = (yield SILENCE)[READER] as Uint8Array;
		const labels = transferring(READER, () => this.#sender.labels(message, length));
		this.#labels = followedBy(this.#labels, labels);
	}

	forget(from: number): void {
		this.#labels = this.#labels.slice(0, from * LABEL_WORDS);
	}

	*select(selections: readonly Selection[]): Exchange<readonly BigUint64Array[]> {
		const all = selections.map(({ index, tables }) => this.#owner.cover(this.#labels, index, tables()));
		yield [NOTHING, this.#field.encode(joined(all.flatMap(({ covered }) => covered)))];
		return all.map(({ shares }) => shares);
	}
}

class Reading implements TableExchange {
	readonly #field: Field;
	readonly #receiver: LabelReceiver;
	readonly #reader: TableReader;
	#labels = new Int32Array();
	#bits = new Uint8Array();

	constructor(field: Field, context: Uint8Array, key: Uint8Array) {
		this.#field = field;
		this.#receiver = new LabelReceiver(context);
		this.#reader = new TableReader(field, key);
	}

	*begin(): Exchange<void> {
		yield [this.#receiver.offer, NOTHING];
		const answer = (yield SILENCE)[OWNER] as Uint8Array;
		transferring(OWNER, () => this.#receiver.accept(answer));
	}

	*choose(bits: Uint8Array): Exchange<void> {
		const { message, labels } = this.#receiver.choose(bits);
		this.#labels = followedBy(this.#labels, labels);
		const all = new Uint8Array(this.#bits.length + bits.length);
		all.set(this.#bits);
		all.set(bits, this.#bits.length);
		this.#bits = all;
		yield [message, NOTHING];
	}

	forget(from: number): void {
		this.#labels = this.#labels.slice(0, from * LABEL_WORDS);
		this.#bits = this.#bits.slice(0, from);
	}

	*select(selections: readonly Selection[]): Exchange<readonly BigUint64Array[]> {
		const field = this.#field;
		const vectors = selections.map(({ index }) =>
			Array.from(
				{ length: 2 ** index.length - 1 },
				() => new BigUint64Array((index[0]?.length ?? 0) * field.words),
			),
		);
		const length = vectors.flat().reduce((sum, vector) => sum + field.lengthOf(vector), 0);
		const message = (yield SILENCE)[OWNER] as Uint8Array;
		const covered = cutLike(decodedFrom(field, message, length, OWNER), vectors.flat());
		return selections.map(({ index }) =>
			this.#reader.read(this.#labels, this.#bits, index, covered.splice(0, 2 ** index.length - 1)),
		);
	}
}

function followedBy(labels: Int32Array, more: Int32Array): Int32Array<ArrayBuffer> {
	const all = new Int32Array(labels.length + more.length);
	all.set(labels);
	all.set(more, labels.length);
	return all;
}

/** Blames the sender for an inconsistent oblivious transfer. */
function transferring<Result>(from: number, transfer: () => Result): Result {
	try {
		return transfer();
	} catch (error) {
		if (!hasCode(error, "circuits.wrong_transfer")) throw error;
		throw cheating("wrong_transfer", "sent an inconsistent oblivious transfer", [from]);
	}
}
