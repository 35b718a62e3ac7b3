/**
 * Computes the cross terms x_0 y_1 + x_1 y_0 under homomorphic encryption. The second party encrypts its
 * additive shares, and the first multiplies them. Both derive the same message schedule. It is pipelined:
 * while one party reads vectors, the other decrypts earlier replies.
 */
import { AlthingError } from "#crypto/error.ts";
import {
	KeyHolder,
	Multiplier,
	type ProductRing,
	type ProductSum,
	SLOTS,
} from "#crypto/mpc/products/encryptedProducts.ts";
import { gathered, joined } from "../elements.ts";
import { cheating, type Exchange } from "../openings.ts";
import type { Factors } from "../preparation.ts";
import { layoutOf, type Pass, type ProductGroup, type SlotIndices } from "./slotLayout.ts";

const [MULTIPLIER, HOLDER] = [0, 1];
const NOTHING = new Uint8Array();
/** The batch sizes, chosen for messages of 10 to 13 MB. */
const [VECTORS_AT_ONCE, REPLIES_AT_ONCE] = [8, 8];

/** Products that are packed together, with this party's additive shares of their factors. */
export interface GroupedFactors extends ProductGroup {
	readonly left: BigUint64Array;
	readonly right: BigUint64Array;
}

/** One party's side of the exchange. Call {@link begin} first. */
export interface EncryptedExchange {
	begin(): Exchange<void>;
	/** @returns this party's additive shares of the cross terms, concatenated */
	multiply(group: GroupedFactors): Exchange<BigUint64Array>;
	/** Frees the keys and the library's other memory. */
	free(): void;
}

/** @param context 32 bytes that were never used before */
export function encryptedExchange(ring: ProductRing, party: number, context: Uint8Array): EncryptedExchange {
	return party === HOLDER ? new Holding(ring, context) : new Multiplying(ring, context);
}

/** The indices of the vectors and replies sent in one turn. */
interface Turn {
	readonly vectors: readonly number[];
	readonly replies: readonly number[];
}

/** Schedules each reply after all its vectors have arrived, in the first turn that has room. */
export function turnsOf({ vectors, replies }: Pass): Turn[] {
	const last = replies.map(({ terms }) => Math.max(...terms.keys()));
	const turns: Turn[] = [];
	for (let heard = 0, said = 0; heard < vectors.length || said < replies.length;) {
		const ready = last.findIndex((vector, reply) => reply >= said && vector >= heard);
		const next = Math.min(said + REPLIES_AT_ONCE, ready < 0 ? replies.length : ready);
		const sent = Math.min(vectors.length, heard + VECTORS_AT_ONCE);
		turns.push({ vectors: range(heard, sent), replies: range(said, next) });
		[heard, said] = [sent, next];
	}
	return turns;
}

function range(from: number, to: number): number[] {
	return Array.from({ length: to - from }, (_, i) => from + i);
}

/** @param factors each followed by a zero */
function elementsAt({ field }: ProductRing, factors: Factors, { side, places }: SlotIndices): BigUint64Array {
	return gathered(factors[side], field.words, places());
}

abstract class Exchanging implements EncryptedExchange {
	protected readonly ring: ProductRing;

	constructor(ring: ProductRing) {
		this.ring = ring;
	}

	abstract begin(): Exchange<void>;
	abstract free(): void;

	/**
	 * @param factors each followed by a zero
	 * @returns this party's shares of each reply's slots
	 */
	protected abstract carryOut(pass: Pass, factors: Factors): Exchange<readonly BigUint64Array[]>;

	*multiply({ left, right, ...group }: GroupedFactors): Exchange<BigUint64Array> {
		const { field } = this.ring;
		const zero = new BigUint64Array(field.words);
		const factors = { left: joined([left, zero]), right: joined([right, zero]) };
		const halves: BigUint64Array[] = [];
		for (const pass of layoutOf(group, SLOTS)) {
			const slots = yield* this.carryOut(pass, factors);
			const results = slots.map((shares, i) => {
				const { slots: used, neighbours } = pass.replies[i] as Pass["replies"][number];
				return field.sums(shares.subarray(0, used * field.words), neighbours);
			});
			halves.push(gathered(joined(results), field.words, pass.order()));
		}
		return halves.reduce((sum, half) => field.add(sum, half));
	}
}

class Holding extends Exchanging {
	readonly #holder: KeyHolder;

	constructor(ring: ProductRing, context: Uint8Array) {
		super(ring);
		this.#holder = new KeyHolder(ring, context);
	}

	*begin(): Exchange<void> {
		yield [this.#holder.publicKeys, NOTHING];
	}

	free(): void {
		this.#holder.free();
	}

	protected *carryOut(pass: Pass, factors: Factors): Exchange<readonly BigUint64Array[]> {
		const opened: BigUint64Array[] = [];
		for (const { vectors, replies } of turnsOf(pass)) {
			const encrypted = vectors.map((vector) =>
				this.#holder.encrypt(elementsAt(this.ring, factors, pass.vectors[vector] as SlotIndices)),
			);
			const received = yield [Buffer.concat(encrypted), NOTHING];
			const parts = partsOf(
				received[MULTIPLIER] as Uint8Array,
				this.ring.sizes.reply,
				replies.length,
				MULTIPLIER,
			);
			opened.push(...parts.map((reply) => reading(MULTIPLIER, () => this.#holder.open(reply))));
		}
		return opened;
	}
}

class Multiplying extends Exchanging {
	readonly #context: Uint8Array;
	/** The running sums of unfinished replies. */
	readonly #sums = new Map<number, ProductSum>();
	#multiplier: Multiplier | undefined;

	constructor(ring: ProductRing, context: Uint8Array) {
		super(ring);
		this.#context = context;
	}

	*begin(): Exchange<void> {
		const keys = (yield [NOTHING, NOTHING])[HOLDER] as Uint8Array;
		this.#multiplier = reading(HOLDER, () => new Multiplier(this.ring, this.#context, keys));
	}

	free(): void {
		for (const sum of this.#sums.values()) sum.free();
		this.#sums.clear();
		this.#multiplier?.free();
		this.#multiplier = undefined;
	}

	protected *carryOut(pass: Pass, factors: Factors): Exchange<readonly BigUint64Array[]> {
		const multiplier = this.#multiplier as Multiplier;
		const sums = this.#sums;
		const shares: BigUint64Array[] = [];
		for (const { vectors, replies } of turnsOf(pass)) {
			const said = replies.map((reply) => {
				const masked = multiplier.reply(sums.get(reply) as ProductSum);
				sums.delete(reply);
				shares.push(masked.shares);
				return masked.reply;
			});
			const received = (yield [NOTHING, Buffer.concat(said)])[HOLDER] as Uint8Array;
			const parts = partsOf(received, this.ring.sizes.vector, vectors.length, HOLDER);
			for (const [i, vector] of vectors.entries()) {
				const factor = reading(HOLDER, () => multiplier.read(parts[i] as Uint8Array));
				for (const [reply, { terms }] of pass.replies.entries()) {
					const own = terms.get(vector);
					if (own === undefined) continue;
					const sum = sums.getOrInsertComputed(reply, () => multiplier.sum());
					sum.add(factor, elementsAt(this.ring, factors, own));
				}
				factor.free();
			}
		}
		return shares;
	}
}

/** @throws AlthingError `mpc.malformed` */
function partsOf(message: Uint8Array, bytes: number, count: number, from: number): Uint8Array[] {
	if (message.length !== count * bytes)
		throw cheating("malformed", `sent ${message.length} bytes of ciphertexts, not ${count * bytes}`, [from]);
	return Array.from({ length: count }, (_, i) => message.subarray(i * bytes, (i + 1) * bytes));
}

/** Blames the sender for a ciphertext that cannot be parsed. */
function reading<Result>(from: number, read: () => Result): Result {
	try {
		return read();
	} catch (error) {
		if (!(error instanceof AlthingError)) throw error;
		throw cheating("malformed", `sent an invalid ciphertext: ${error.message}`, [from]);
	}
}
