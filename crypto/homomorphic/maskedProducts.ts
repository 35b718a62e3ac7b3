/**
 * Oblivious matrix-vector products between two parties. One party sends its vector encrypted with BFV. The
 * other multiplies it by its matrix and returns the product encrypted and masked, so that recovering the
 * product requires the mask.
 *
 * Vectors are encoded as polynomial coefficients, so one polynomial product yields many inner products
 * without rotations (Cheetah, Huang et al. 2022, section 3). With b(x) = sum_i b_i x^i for n entries and a(x)
 * = sum_jk a_jk x^(jn + n-1-k), the coefficient of x^(jn + n-1) in a b is the inner product with row j. The
 * mask covers all other coefficients too.
 *
 * The protocol is secure against semi-honest parties only. A reply hides the matrix because:
 * - every coefficient is masked uniformly modulo 2^48;
 * - the second polynomial is rerandomized with an encryption of zero, which hides it computationally;
 * - the noise, which the key holder can read, is below 2^45 for the products and is flooded with noise of
 *   2^96.
 */
import type { Ciphertext, Decryptor, Encryptor } from "node-seal";
import { AlthingError } from "../error.ts";
import { CoefficientRing, coefficientCount, PLAIN_BITS } from "./coefficientRing.ts";
import type { SecurityBits } from "./parameters.ts";
import { loadReceived } from "./seal.ts";

/** The largest absolute matrix entry. A product's noise grows with it. */
const MAX_FACTOR = 2 ** 17;
/** The size of the flooding noise in a reply. */
const FLOOD_BITS = 96;
/** The maximum number of products summed in one reply. */
const MAX_SUMMED = 16;

/** The party that holds the vector. Its secret key exists only in this object. */
export class VectorOwner {
	readonly #ring: CoefficientRing;
	readonly #encryptor: Encryptor;
	readonly #decryptor: Decryptor;
	/** The public key to send to the {@link MatrixOwner}. */
	readonly publicKey: Uint8Array;

	static async create(securityBits: SecurityBits): Promise<VectorOwner> {
		return new VectorOwner(await CoefficientRing.open(securityBits));
	}

	private constructor(ring: CoefficientRing) {
		const { seal, context } = ring.opened;
		this.#ring = ring;
		const generator = new seal.KeyGenerator(context);
		const secretKey = generator.secretKey();
		const publicKey = generator.createPublicKey();
		this.#encryptor = new seal.Encryptor(context, publicKey, secretKey);
		this.#decryptor = new seal.Decryptor(context, secretKey);
		this.publicKey = publicKey.saveToArray(seal.ComprModeType.none) as Uint8Array;
		for (const one of [generator, secretKey, publicKey]) one.delete();
	}

	/** @param vector integers; the length must not exceed the polynomial degree */
	encrypt(vector: Float64Array): Uint8Array {
		const plain = this.#ring.plaintextOf(vector);
		const encrypted = this.#encryptor.encryptSymmetricSerializable(plain);
		const bytes = this.#ring.write(encrypted);
		plain.delete();
		encrypted.delete();
		return bytes;
	}

	/**
	 * Decrypts the masked products, in row order.
	 * @param replies from {@link MatrixOwner.multiply}
	 * @throws AlthingError `encryption.malformed`; `encryption.noise_exhausted`, also for a reply under another
	 *   key
	 */
	open(replies: readonly Uint8Array[], layout: ProductLayout): BigUint64Array {
		const { opened, degree } = this.#ring;
		requireReplies(replies, layout, degree);
		const products = new BigUint64Array(layout.rows);
		for (const [place, reply] of replies.entries()) {
			const encrypted = this.#ring.read(reply);
			const budget = this.#decryptor.invariantNoiseBudget(encrypted);
			if (budget <= 0) {
				encrypted.delete();
				throw new AlthingError(
					"encryption.noise_exhausted",
					"A ciphertext does not decrypt: its noise is too large, or it was made under another key.",
				);
			}
			const plain = new opened.seal.Plaintext();
			this.#decryptor.decrypt(encrypted, plain);
			const values = this.#ring.coefficientsOf(plain);
			plain.delete();
			encrypted.delete();
			const { perReply, length, rows } = layout;
			for (let j = 0; j < perReply && place * perReply + j < rows; j++)
				products[place * perReply + j] = values[j * length + length - 1] as bigint;
		}
		return products;
	}

	/** Frees the native memory, including the key. */
	free(): void {
		this.#encryptor.delete();
		this.#decryptor.delete();
	}
}

/** The layout of a matrix-vector product across reply ciphertexts. */
export interface ProductLayout {
	readonly rows: number;
	readonly length: number;
	readonly perReply: number;
	readonly replies: number;
}

/** @throws AlthingError `encryption.too_long` */
export function productLayout(securityBits: SecurityBits, rows: number, length: number): ProductLayout {
	const degree = coefficientCount(securityBits);
	if (length < 1 || length > degree)
		throw new AlthingError(
			"encryption.too_long",
			`A vector must have 1 to ${degree} entries, not ${length}.`,
		);
	const perReply = Math.floor(degree / length);
	return { rows, length, perReply, replies: Math.ceil(rows / perReply) };
}

/** The party that holds the matrix. */
export class MatrixOwner {
	readonly #ring: CoefficientRing;
	readonly #encryptor: Encryptor;

	/**
	 * @param publicKey the {@link VectorOwner}'s public key
	 * @throws AlthingError `encryption.malformed`
	 */
	static async create(securityBits: SecurityBits, publicKey: Uint8Array): Promise<MatrixOwner> {
		return new MatrixOwner(await CoefficientRing.open(securityBits), publicKey);
	}

	private constructor(ring: CoefficientRing, publicKey: Uint8Array) {
		const { seal, context } = ring.opened;
		this.#ring = ring;
		ring.requireKeySize(publicKey);
		const key = new seal.PublicKey();
		loadReceived(ring.opened, key, publicKey, "a public key");
		this.#encryptor = new seal.Encryptor(context, key);
		key.delete();
	}

	/**
	 * Computes the masked sum of matrix-vector products.
	 * @param vectors encrypted by the other party
	 * @param matrices one per vector: row-major integers up to 2^17
	 * @returns replies for {@link VectorOwner.open}, and the mask of each row
	 * @throws AlthingError `encryption.malformed`, `encryption.too_large`
	 */
	multiply(
		vectors: readonly Uint8Array[],
		matrices: readonly Float64Array[],
		layout: ProductLayout,
	): { readonly replies: readonly Uint8Array[]; readonly masks: BigUint64Array } {
		if (vectors.length !== matrices.length || vectors.length > MAX_SUMMED)
			throw new AlthingError(
				"encryption.malformed",
				`There are ${vectors.length} encrypted vectors for ${matrices.length} matrices.`,
			);
		if (matrices.some((matrix) => matrix.some((value) => !(Math.abs(value) <= MAX_FACTOR))))
			throw new AlthingError(
				"encryption.too_large",
				"A matrix entry exceeds 2^17, so noise flooding would not hide it.",
			);
		const encrypted: Ciphertext[] = [];
		try {
			for (const vector of vectors) encrypted.push(this.#ring.read(vector));
			const masks = new BigUint64Array(layout.rows);
			const replies = Array.from({ length: layout.replies }, (_, place) =>
				this.#reply(encrypted, matrices, layout, place, masks),
			);
			return { replies, masks };
		} finally {
			for (const one of encrypted) one.delete();
		}
	}

	#reply(
		vectors: readonly Ciphertext[],
		matrices: readonly Float64Array[],
		{ rows, length, perReply }: ProductLayout,
		place: number,
		masks: BigUint64Array,
	): Uint8Array {
		const { seal, context } = this.#ring.opened;
		const evaluator = new seal.Evaluator(context);
		const sum = new seal.Ciphertext();
		const product = new seal.Ciphertext();
		this.#encryptor.encryptZero(sum);
		const [from, to] = [place * perReply, Math.min(rows, (place + 1) * perReply)];
		for (const [k, vector] of vectors.entries()) {
			const part = (matrices[k] as Float64Array).subarray(from * length, to * length);
			// A product with zero would be a transparent ciphertext.
			if (part.every((value) => value === 0)) continue;
			const reversed = (i: number) => i - (i % length) + length - 1 - (i % length);
			const factor = this.#ring.plaintextOf(part, reversed);
			evaluator.multiplyPlain(vector, factor, product);
			evaluator.addInplace(sum, product);
			factor.delete();
		}
		const mask = this.#ring.uniform();
		for (let row = from; row < to; row++) masks[row] = mask[(row - from) * length + length - 1] as bigint;
		const masking = this.#ring.plaintext(mask);
		evaluator.addPlainInplace(sum, masking);
		const [first, second] = this.#ring.polynomialsOf(sum);
		for (const one of [masking, product, sum, evaluator]) one.delete();
		this.#ring.flood(first, FLOOD_BITS);
		return this.#ring.written(first, second);
	}

	free(): void {
		this.#encryptor.delete();
	}
}

/** Removes the masks and returns the signed products. */
export function unmasked(products: BigUint64Array, masks: BigUint64Array): Float64Array {
	return Float64Array.from(products, (value, row) =>
		Number(BigInt.asIntN(PLAIN_BITS, value - (masks[row] as bigint))),
	);
}

function requireReplies(replies: readonly Uint8Array[], layout: ProductLayout, degree: number): void {
	if (replies.length === layout.replies && layout.length * layout.perReply <= degree) return;
	throw new AlthingError(
		"encryption.malformed",
		`Received ${replies.length} encrypted products, but expected ${layout.replies}.`,
	);
}
