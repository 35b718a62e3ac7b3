/**
 * Two-party preprocessing. Each party holds an additive share of x = x_0 + x_1. A product consists of x_0 y_0
 * + x_1 y_1, which is computed locally, and the cross terms x_0 y_1 + x_1 y_0, which need interaction.
 *
 * A random bit is the XOR of one bit from each party. Random bits, their products, and small batches of other
 * products use oblivious table lookups (tableExchange.ts). Large batches use homomorphic encryption
 * (encryptedExchange.ts).
 *
 * This is secure against semi-honest parties only: a wrong product is not detected.
 */
import type { Field } from "#crypto/mpc/fields/field.ts";
import type { ProductRing } from "#crypto/mpc/products/encryptedProducts.ts";
import type { TableIndex } from "#crypto/mpc/products/selections.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import type { Circuit, Register } from "../../circuit.ts";
import { cutLike, gathered, joined } from "../elements.ts";
import type { Exchange } from "../openings.ts";
import { type Draft, type Factors, multiplied, type Preparation } from "../preparation.ts";
import { BitIndices } from "./bitIndices.ts";
import { bitwiseProduct } from "./bitwiseProduct.ts";
import { type EncryptedExchange, encryptedExchange } from "./encryptedExchange.ts";
import { encryptedGroups, type RegisterGroup } from "./preparedProducts.ts";
import { type Selection, type TableExchange, tableExchange } from "./tableExchange.ts";

/** One table lookup and its post-processing. */
interface Work {
	readonly choices: Uint8Array;
	readonly selection: Selection;
	/** Returns this party's additive share of the requested value. */
	summand(chosen: BigUint64Array): BigUint64Array;
}

export class PairPreparation implements Preparation {
	readonly #field: Field;
	readonly #circuit: Circuit;
	readonly #tables: TableExchange;
	readonly #encrypted: EncryptedExchange | undefined;
	readonly #places: BitIndices;
	/** The Lagrange weight that turns a Shamir share into an additive share. */
	readonly #weight: bigint;
	/** This party's XOR shares of all random bits. */
	readonly #bits: Uint8Array;
	#hasTables = false;
	#hasKeys = false;

	/** @param ring required if `needsEncryption` is true */
	constructor(
		field: Field,
		party: number,
		context: Uint8Array,
		circuit: Circuit,
		ring: ProductRing | undefined,
	) {
		this.#field = field;
		this.#circuit = circuit;
		this.#tables = tableExchange(field, party, context);
		this.#encrypted = ring && encryptedExchange(ring, party, context);
		this.#places = new BitIndices(circuit);
		this.#weight = field.weightsAt(0, [1, 2])[party] as bigint;
		this.#bits = randomBytes(this.#places.count).map((byte) => byte & 1);
	}

	*make(drafts: readonly Draft[]): Exchange<readonly BigUint64Array[]> {
		const registers = drafts.map(({ register }) => register);
		const groups =
			this.#encrypted === undefined ? [] : encryptedGroups(this.#circuit, this.#places, registers);
		const encrypted = new Set(groups.flatMap((group) => group.registers));
		const made = new Map(yield* this.#fromTables(drafts.filter(({ register }) => !encrypted.has(register))));
		const factorsOf = new Map(drafts.map(({ register, factors }) => [register, factors as Factors]));
		for (const group of groups)
			for (const one of yield* this.#underEncryption(this.#encrypted as EncryptedExchange, group, factorsOf))
				made.set(...one);
		const toShare = this.#field.invert(this.#weight);
		return registers.map((register) => this.#field.scale(made.get(register) as BigUint64Array, toShare));
	}

	/** Two parties are semi-honest, so nothing is checked. */
	*check(): Exchange<void> {}

	/** As {@link check}. */
	*requireBits(): Exchange<void> {}

	free(): void {
		this.#encrypted?.free();
	}

	/** @returns this party's additive shares, by register */
	*#fromTables(drafts: readonly Draft[]): Exchange<[Register, BigUint64Array][]> {
		if (drafts.length === 0) return [];
		const known = this.#bits.length;
		if (!this.#hasTables) {
			yield* this.#tables.begin();
			if (known > 0) yield* this.#tables.choose(this.#bits);
		}
		this.#hasTables = true;
		let place = known;
		const works = drafts.map(({ register, factors }) => {
			const index = this.#places.of(register);
			const work =
				index === undefined ? this.#product(factors as Factors, place) : this.#productOfBits(index);
			place += work.choices.length;
			return work;
		});
		if (place > known) yield* this.#tables.choose(Buffer.concat(works.map(({ choices }) => choices)));
		const chosen = yield* this.#tables.select(works.map(({ selection }) => selection));
		this.#tables.forget(known);
		return drafts.map(({ register }, i) => [
			register,
			(works[i] as Work).summand(chosen[i] as BigUint64Array),
		]);
	}

	/** A single bit counts as a product with one factor. */
	#productOfBits(index: TableIndex): Work {
		const tables = () =>
			Array.from({ length: 2 ** index.length }, (_, number) => this.#productsAt(index, number));
		return { choices: new Uint8Array(), selection: { index, tables }, summand: (chosen) => chosen };
	}

	/** Returns the products for the case that the other party's bits spell `number`. */
	#productsAt(index: TableIndex, number: number): BigUint64Array {
		const { words } = this.#field;
		const length = index[0]?.length ?? 0;
		const products = new BigUint64Array(length * words);
		const lowest = new Int32Array(products.buffer);
		for (let i = 0; i < length; i++) {
			let product = 1;
			for (const [factor, places] of index.entries())
				product &= (this.#bits[places[i] as number] as number) ^ ((number >> factor) & 1);
			lowest[2 * words * i] = product;
		}
		return products;
	}

	#product(factors: Factors, place: number): Work {
		const summands = this.#summandsOf(factors);
		const { choices, selection, summed } = bitwiseProduct(this.#field, summands, place);
		const own = this.#ownProduct(summands);
		return { choices, selection, summand: (chosen) => this.#field.add(summed(chosen), own) };
	}

	/** As {@link #fromTables}. */
	*#underEncryption(
		exchange: EncryptedExchange,
		{ registers, isJoined, ...group }: RegisterGroup,
		factorsOf: ReadonlyMap<Register, Factors>,
	): Exchange<[Register, BigUint64Array][]> {
		const field = this.#field;
		if (!this.#hasKeys) yield* exchange.begin();
		this.#hasKeys = true;
		const factors = registers.map((register) => this.#summandsOf(factorsOf.get(register) as Factors));
		const left = joined((isJoined ? factors.slice(0, 1) : factors).map((one) => one.left));
		const rights = group.isSquare ? field.scale(left, 2n) : joined(factors.map((one) => one.right));
		const right = isJoined ? sideBySide(field, rights, group.inner, registers.length) : rights;
		const product = yield* exchange.multiply({ ...group, left, right });
		const crossed = isJoined ? sideBySide(field, product, registers.length, group.rows) : product;
		const own = factors.map((one) => this.#ownProduct(one));
		return cutLike(crossed, own).map((part, i) => [
			registers[i] as Register,
			field.add(part, own[i] as BigUint64Array),
		]);
	}

	#summandsOf({ left, right, shape }: Factors): Factors {
		const summand = this.#field.scale(left, this.#weight);
		return {
			left: summand,
			right: right === left ? summand : this.#field.scale(right, this.#weight),
			shape,
		};
	}

	#ownProduct({ left, right, shape }: Factors): BigUint64Array {
		return multiplied(this.#field, left, right, shape);
	}
}

/** Rearranges vertically stacked matrices of `rows` rows into one matrix that has them side by side. */
function sideBySide(field: Field, matrices: BigUint64Array, rows: number, count: number): BigUint64Array {
	const width = field.lengthOf(matrices) / rows / count;
	const places = Array.from({ length: field.lengthOf(matrices) }, (_, place) => {
		const [row, column] = [Math.floor(place / (count * width)), place % (count * width)];
		return (Math.floor(column / width) * rows + row) * width + (column % width);
	});
	return gathered(matrices, field.words, places);
}
