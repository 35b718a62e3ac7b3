/**
 * Preprocessing: secret random bits and products of secret random values, generated before any input is
 * shared. An honest majority opens the products under masks and verifies them in one batch. Two parties use
 * the protocols in pairs/.
 */
import type { Field } from "#crypto/mpc/fields/field.ts";
import type { Register } from "../circuit.ts";
import { cutLike, joined } from "./elements.ts";
import { requireBits } from "./inputChecks.ts";
import { cheating, type Exchange, type Openings, type Sharing } from "./openings.ts";
import { checkProducts, type MatrixShape, type Product } from "./productCheck.ts";

/** This party's shares of the factors of an element-wise or matrix product. */
export interface Factors {
	readonly left: BigUint64Array;
	readonly right: BigUint64Array;
	readonly shape?: MatrixShape | undefined;
}

/** One item of a preprocessing round. */
export interface Draft {
	readonly register: Register;
	/** The number of output elements. */
	readonly length: number;
	/** Undefined for random bits. */
	readonly factors: Factors | undefined;
}

export interface Preparation {
	/** @returns this party's shares of each draft's bits or product */
	make(drafts: readonly Draft[]): Exchange<readonly BigUint64Array[]>;
	/**
	 * Verifies the preprocessed values, which must not be used before.
	 * @throws AlthingError `mpc.wrong_product`
	 */
	check(): Exchange<void>;
	/** The bit check of inputChecks.ts. @throws AlthingError `mpc.bad_input`, `mpc.wrong_product` */
	requireBits(bits: readonly BigUint64Array[], coins: Uint8Array): Exchange<void>;
	/** Frees the resources of {@link make}, whether or not preprocessing finished. */
	free(): void;
}

/** Preprocessing with an honest majority, at one message per round. */
export class OpenedPreparation implements Preparation {
	readonly #field: Field;
	readonly #openings: Openings;
	readonly #sharing: Sharing;
	readonly #products: Product[] = [];

	constructor(field: Field, openings: Openings, sharing: Sharing) {
		this.#field = field;
		this.#openings = openings;
		this.#sharing = sharing;
	}

	*make(drafts: readonly Draft[]): Exchange<readonly BigUint64Array[]> {
		const field = this.#field;
		const masked = drafts.map(({ length, factors }) => {
			const random = this.#sharing.random(length);
			// A random bit is derived from a secret value whose square is opened.
			return factors === undefined
				? { left: random, right: random, shape: undefined, mask: undefined }
				: { ...factors, mask: random };
		});
		const shares = masked.map(({ left, right, shape, mask }) => {
			const product = multiplied(field, left, right, shape);
			return mask === undefined ? product : field.add(product, mask);
		});
		const opened = cutLike(yield* this.#openings.openProducts(joined(shares)), shares);
		return masked.map(({ mask, ...factors }, i) => {
			const part = opened[i] as BigUint64Array;
			const product = mask === undefined ? part : field.subtract(part, mask);
			this.#products.push({ ...factors, product });
			return mask === undefined ? bitsFrom(field, factors.left, part) : product;
		});
	}

	check(): Exchange<void> {
		return checkProducts(this.#products.splice(0), this.#field, this.#openings, this.#sharing);
	}

	requireBits(bits: readonly BigUint64Array[], coins: Uint8Array): Exchange<void> {
		return requireBits(bits, coins, this.#field, this.#openings, this.#sharing);
	}

	free(): void {}
}

/** Multiplies element-wise, or as matrices if a shape is given. */
export function multiplied(
	field: Field,
	a: BigUint64Array,
	b: BigUint64Array,
	shape: MatrixShape | undefined,
): BigUint64Array {
	return shape === undefined
		? field.multiply(a, b)
		: field.matmul(a, b, shape.rows, shape.inner, shape.columns);
}

/**
 * Returns shares of (r / sqrt(r^2) + 1) / 2, which is 0 or 1 (Damgard, Fitzi, Kiltz, Nielsen, Toft 2006,
 * section 3). No party knows which of the two roots r is.
 * @param squares the public values r^2
 */
function bitsFrom(field: Field, shares: BigUint64Array, squares: BigUint64Array): BigUint64Array {
	const half = field.invert(2n);
	try {
		return field.addConstant(field.scale(field.multiply(shares, field.inverseRoots(squares)), half), half);
	} catch {
		throw cheating("wrong_product", "sent a wrong product before any data was shared", []);
	}
}
