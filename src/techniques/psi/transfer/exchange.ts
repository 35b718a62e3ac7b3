/**
 * A party's state in one exchange of PSI by oblivious transfer. It produces and consumes the lists of
 * lists.ts in order, chunk by chunk, and delegates heavy work to {@link TransferWorkerTasks}.
 */

import { hashFields } from "#crypto/primitives/hash.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { randomScalar } from "#crypto/primitives/ristretto255.ts";
import { CHOICES, HASH_WORDS } from "#crypto/psi/transfer/bins.ts";
import { type ClaimSide, claimedKeys } from "#crypto/psi/transfer/matching.ts";
import {
	CODE_KEY_BYTES,
	COLUMNS,
	KEY_BYTES,
	type ReceiverSide,
	type SenderSide,
} from "#crypto/psi/transfer/obliviousFunction.ts";
import { VALUE_WORDS } from "#crypto/psi/transfer/rowHash.ts";
import { KeyOffer } from "#crypto/transfer/baseTransfer.ts";
import { IndexSet } from "../lists/indexSet.ts";
import { TRANSFER_LISTS, type TransferList } from "./lists.ts";
import type { TransferWorkerTasks } from "./workerTasks.ts";

/** Runs a task on any thread. */
export type TransferWorkers = <Name extends keyof TransferWorkerTasks>(
	name: Name,
	task: Parameters<TransferWorkerTasks[Name]>[1],
) => Promise<Awaited<ReturnType<TransferWorkerTasks[Name]>>["result"]>;

export interface TransferExchange {
	/** Returns a chunk of one of this party's lists, identical each time. */
	give(list: TransferList, chunk: number): Promise<Uint8Array>;
	/**
	 * Processes a chunk from the other party.
	 * @returns the receiver's number of keys, if the chunk is an offer
	 * @throws AlthingError `psi.wrong_transfer`, `psi.wrong_claim`
	 */
	take(list: TransferList, chunk: number, content: Uint8Array): Promise<number | undefined>;
	/**
	 * Computes the intersection once all tags have arrived.
	 * @returns its size
	 */
	match(): Promise<number>;
	/** The indices of the local keys that are known to match. */
	readonly common: IndexSet;
}

/** The receiver, which puts at most one key in each bin and computes the intersection. */
export class ReceiverExchange implements TransferExchange {
	readonly common: IndexSet;
	readonly #id: Uint8Array;
	readonly #hashes: Uint32Array;
	readonly #table: Int32Array;
	readonly #workers: TransferWorkers;
	readonly #secret = randomScalar();
	readonly #fillerKey = randomBytes(KEY_BYTES);
	readonly #values: Int32Array;
	#side: ReceiverSide | undefined;
	readonly #tags = new Map<number, Uint8Array>();
	#claims: Uint8Array = new Uint8Array();

	private constructor(id: Uint8Array, hashes: Uint32Array, table: Int32Array, workers: TransferWorkers) {
		this.#id = id;
		this.#hashes = hashes;
		this.#table = table;
		this.#workers = workers;
		this.common = new IndexSet(hashes.length / HASH_WORDS);
		this.#values = sharedWords((hashes.length / HASH_WORDS) * VALUE_WORDS);
	}

	/**
	 * @param id 32 bytes, unique to this exchange
	 * @param hashes the hashes of this party's keys, in shared memory
	 * @throws AlthingError `psi.unplaced`
	 */
	static async open(
		id: Uint8Array,
		hashes: Uint32Array,
		workers: TransferWorkers,
	): Promise<ReceiverExchange> {
		return new ReceiverExchange(id, hashes, await workers("placeKeys", { hashes }), workers);
	}

	async give(list: TransferList, chunk: number): Promise<Uint8Array> {
		if (list === "bins") {
			const side = this.#side as ReceiverSide;
			return this.#workers("chooseInBins", { side, chunk, values: this.#values });
		}
		if (list === "claims") return chunkOf(this.#claims, "claims", chunk);
		const { message } = new KeyOffer(this.#secret);
		const offer = new Uint8Array(TRANSFER_LISTS.offer.unitBytes);
		new DataView(offer.buffer).setUint32(0, this.#hashes.length / HASH_WORDS, true);
		offer.set(message, 4);
		return offer;
	}

	async take(list: TransferList, chunk: number, content: Uint8Array): Promise<undefined> {
		if (list === "tags") this.#tags.set(chunk, content);
		else {
			const task = { context: this.#id, secret: this.#secret, answer: content };
			const keys = await this.#workers("pairKeys", task);
			const [codeKey, table, fillerKey] = [codeKeyOf(this.#id), this.#table, this.#fillerKey];
			this.#side = { ...keys, codeKey, hashes: this.#hashes, table, fillerKey };
		}
	}

	async match(): Promise<number> {
		const bytes = [...this.#tags.values()].reduce((sum, { length }) => sum + length, 0);
		const tags = new Uint8Array(new SharedArrayBuffer(bytes));
		const { unitBytes, chunkUnits } = TRANSFER_LISTS.tags;
		for (const [chunk, some] of this.#tags) {
			tags.set(some, chunk * chunkUnits * unitBytes);
			this.#tags.delete(chunk);
		}
		const side = claimSideOf(this.#id, this.#hashes);
		const task = { side, values: this.#values, tags: new Int32Array(tags.buffer) };
		const { keys, claims } = await this.#workers("commonKeys", task);
		for (const key of keys) this.common.add(key);
		this.#claims = claims;
		return keys.length;
	}
}

/**
 * The sender, which holds the OPRF of every bin and learns the intersection only from the receiver's claims.
 */
export class SenderExchange implements TransferExchange {
	readonly common: IndexSet;
	readonly #id: Uint8Array;
	readonly #hashes: Uint32Array;
	readonly #workers: TransferWorkers;
	readonly #secret = new Int32Array(randomBytes(COLUMNS / 8).buffer);
	/** The entries' values, {@link CHOICES} for each key. */
	readonly #values: Int32Array;
	#answer: Uint8Array = new Uint8Array();
	#side: SenderSide | undefined;
	#entries: Uint32Array = new Uint32Array();
	#ends: Uint32Array = new Uint32Array();

	private constructor(id: Uint8Array, hashes: Uint32Array, workers: TransferWorkers) {
		this.#id = id;
		this.#hashes = hashes;
		this.#workers = workers;
		this.common = new IndexSet(hashes.length / HASH_WORDS);
		this.#values = sharedWords((hashes.length / HASH_WORDS) * CHOICES * VALUE_WORDS);
	}

	/**
	 * @param id 32 bytes, unique to this exchange
	 * @param hashes the hashes of this party's keys, in shared memory
	 */
	static async open(id: Uint8Array, hashes: Uint32Array, workers: TransferWorkers): Promise<SenderExchange> {
		return new SenderExchange(id, hashes, workers);
	}

	async give(list: TransferList, chunk: number): Promise<Uint8Array> {
		if (list === "answer") return this.#answer;
		const words = TRANSFER_LISTS.tags.chunkUnits * CHOICES * VALUE_WORDS;
		return new Uint8Array(new Int32Array(this.#values.subarray(chunk * words, (chunk + 1) * words)).buffer);
	}

	async take(list: TransferList, chunk: number, content: Uint8Array): Promise<number | undefined> {
		switch (list) {
			case "offer":
				return this.#prepare(content);
			case "bins": {
				const side = this.#side as SenderSide;
				const entries = this.#entries.subarray(this.#ends[chunk - 1] ?? 0, this.#ends[chunk]);
				await this.#workers("valuesInBins", {
					side,
					chunk,
					received: content,
					entries,
					values: this.#values,
				});
				return undefined;
			}
			default:
				for (const key of claimedKeys(claimSideOf(this.#id, this.#hashes), content)) this.common.add(key);
				return undefined;
		}
	}

	async match(): Promise<number> {
		return this.common.count;
	}

	async #prepare(content: Uint8Array): Promise<number> {
		const receiversKeys = new DataView(content.buffer, content.byteOffset).getUint32(0, true);
		const { answer, entries, ends, ...side } = await this.#workers("chooseKeys", {
			context: this.#id,
			offer: content.slice(4),
			secret: this.#secret,
			hashes: this.#hashes,
			receiversKeys,
		});
		this.#answer = answer;
		this.#entries = entries;
		this.#ends = ends;
		this.#side = { ...side, codeKey: codeKeyOf(this.#id), hashes: this.#hashes, secret: this.#secret };
		return receiversKeys;
	}
}

function codeKeyOf(id: Uint8Array): Uint8Array {
	return hashFields("althing/psi-code-words/1", id).slice(0, CODE_KEY_BYTES);
}

function claimSideOf(id: Uint8Array, hashes: Uint32Array): ClaimSide {
	return { claimKey: hashFields("althing/psi-claims/1", id), hashes };
}

function chunkOf(list: Uint8Array, name: TransferList, chunk: number): Uint8Array {
	const { unitBytes, chunkUnits } = TRANSFER_LISTS[name];
	return list.slice(chunk * chunkUnits * unitBytes, (chunk + 1) * chunkUnits * unitBytes);
}

function sharedWords(words: number): Int32Array {
	return new Int32Array(new SharedArrayBuffer(4 * words));
}
