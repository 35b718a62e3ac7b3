/**
 * Two-party sums of products with additively shared results, using BFV with slot encoding. One party encrypts
 * its factors. The other multiplies them by its own, sums the products, and masks the reply.
 *
 * ```ts
 * const ring = await ProductRing.open(field);
 * const holder = new KeyHolder(ring, context);
 * const multiplier = new Multiplier(ring, context, holder.publicKeys);
 * const sum = multiplier.sum();
 * sum.add(multiplier.read(holder.encrypt(x)), y);
 * const { reply, shares } = multiplier.reply(sum);
 * field.add(shares, holder.open(reply)); // x y
 * ```
 *
 * Field elements are represented as residues modulo 52-bit primes, with one ciphertext per prime. Masks are
 * uniform modulo each prime. The masked sum wraps around the product of the primes, and is then wrong, with
 * probability below 2^-41.
 *
 * The protocol is secure against semi-honest parties only. A reply hides the multiplier's factors because:
 * - every slot is masked;
 * - the second polynomial is rerandomized with an encryption of zero, which hides it computationally;
 * - the noise, which the key holder can read, is about 2^59 for one product and 2^67 for the longest sum.
 *   Flooding with 2^125 brings all 8,192 coefficients jointly within statistical distance 2^-45 of those for
 *   any other factors.
 */
import type {
	BatchEncoder,
	Ciphertext,
	Decryptor,
	Encryptor,
	Evaluator,
	ParmsIdType,
	Plaintext,
} from "node-seal";
import { equalBytes } from "../../encoding/cbor.ts";
import { AlthingError } from "../../error.ts";
import type { Parameters } from "../../homomorphic/parameters.ts";
import {
	CIPHERTEXT_HEADER,
	loadReceived,
	type Opened,
	openContext,
	readCiphertext,
} from "../../homomorphic/seal.ts";
import { hashFields } from "../../primitives/hash.ts";
import type { Field } from "../fields/field.ts";
import { PlaintextScaling } from "./plaintexts.ts";
import { MAX_ELEMENTS } from "./residueKernel.ts";
import { Residues } from "./residues.ts";

/** The largest primes below 2^52 that are 1 modulo 2^14, as slot encoding requires. */
const PLAIN_PRIMES = [245759n, 688127n, 1048575n, 1228799n, 1540095n, 1835007n].map(
	(less) => 2n ** 52n - less,
);
const DEGREE = 8192;
const PRIME_BITS = [60, 60, 60, 38];
/**
 * The number of primes in a request ciphertext. A reply has one fewer, and the last prime is only for keys.
 */
const PRIMES = PRIME_BITS.length - 1;
/** The maximum number of products in a reply. */
const MAX_TERMS = 2 ** 16;
/** Headroom above a product of two elements: 16 bits for the sum, and 41 against wraparound. */
const SPARE_BITS = 16 + 41;

/** SEAL's serialization overhead when a seed replaces the second polynomial. */
const SEEDED_HEADER_BYTES = 194;
const POLYNOMIAL_BYTES = 8 * DEGREE;
/** Each message starts with a key identifier and a sequence number. */
const KEY_BYTES = 16;
const PREFIX_BYTES = KEY_BYTES + 4;

/** The number of elements in an encrypted vector. */
export const SLOTS = MAX_ELEMENTS;

/** The SEAL objects that both parties need for one prime. */
interface Part {
	readonly opened: Opened;
	readonly encoder: BatchEncoder;
	readonly evaluator: Evaluator;
	readonly level: ParmsIdType;
	readonly scaling: PlaintextScaling;
	/** An empty plaintext, which is the fastest to encrypt. */
	readonly zero: Plaintext;
}

/** The session-independent parameters, which are kept until the thread ends. */
export class ProductRing {
	readonly field: Field;
	readonly residues: Residues;
	readonly parts: readonly Part[];
	readonly sizes: ProductSizes;

	static async open(field: Field): Promise<ProductRing> {
		const primes = plainPrimesFor(field);
		const opened = await Promise.all(primes.map((prime) => openContext(parametersFor(prime))));
		return new ProductRing(field, primes, opened);
	}

	private constructor(field: Field, primes: readonly bigint[], all: readonly Opened[]) {
		this.field = field;
		this.residues = new Residues(field, primes);
		this.sizes = productSizes(field);
		this.parts = all.map((opened, i) => ({
			opened,
			encoder: new opened.seal.BatchEncoder(opened.context),
			evaluator: new opened.seal.Evaluator(opened.context),
			level: opened.context.firstParmsId(),
			scaling: new PlaintextScaling(opened, primes[i] as bigint),
			zero: new opened.seal.Plaintext(),
		}));
	}
}

/** The sizes in bytes of the protocol's messages. */
export interface ProductSizes {
	/** The size of {@link KeyHolder.publicKeys}. */
	readonly keys: number;
	/** The output of {@link KeyHolder.encrypt}. */
	readonly vector: number;
	/** The output of {@link Multiplier.reply}. */
	readonly reply: number;
}

export function productSizes(field: Field): ProductSizes {
	const primes = plainPrimesFor(field).length;
	return {
		keys: primes * (SEEDED_HEADER_BYTES + (PRIMES + 1) * POLYNOMIAL_BYTES),
		vector: PREFIX_BYTES + primes * (SEEDED_HEADER_BYTES + PRIMES * POLYNOMIAL_BYTES),
		reply: PREFIX_BYTES + primes * (CIPHERTEXT_HEADER + 2 * (PRIMES - 1) * POLYNOMIAL_BYTES),
	};
}

function plainPrimesFor({ modulus }: Field): readonly bigint[] {
	const bits = 2 * modulus.toString(2).length + SPARE_BITS;
	return PLAIN_PRIMES.slice(0, Math.ceil(bits / 51.99));
}

function parametersFor(plainModulus: bigint): Parameters {
	return { securityBits: 128, degree: DEGREE, primeBits: PRIME_BITS, plainModulus };
}

/** A one-way stream of ciphertexts under one key. Sequence numbers prevent mix-ups. */
class Stream {
	readonly #key: Uint8Array;
	#next = 0;

	constructor(context: Uint8Array, publicKeys: Uint8Array, from: "holder" | "multiplier") {
		this.#key = hashFields("althing/product-stream/1", context, from, publicKeys).subarray(0, KEY_BYTES);
	}

	write(ciphertexts: readonly Uint8Array[]): Uint8Array {
		const number = new Uint8Array(4);
		new DataView(number.buffer).setUint32(0, this.#next++);
		return Buffer.concat([this.#key, number, ...ciphertexts]);
	}

	/**
	 * Parses the next message into one ciphertext per plaintext prime.
	 * @param primes the number of primes in each ciphertext's modulus
	 * @throws AlthingError `encryption.malformed`, `encryption.foreign_key`, `encryption.out_of_order`
	 */
	read(message: Uint8Array, expectedBytes: number, { parts }: ProductRing, primes: number): Ciphertext[] {
		if (message.length !== expectedBytes)
			throw malformed(`received ${message.length} bytes, but expected ${expectedBytes}`);
		if (!equalBytes(message.subarray(0, KEY_BYTES), this.#key))
			throw new AlthingError("encryption.foreign_key", "Ciphertexts were made under another key.");
		const number = new DataView(message.buffer, message.byteOffset + KEY_BYTES).getUint32(0);
		if (number !== this.#next)
			throw new AlthingError(
				"encryption.out_of_order",
				`Received ciphertext message ${number}, but expected message ${this.#next}.`,
			);
		const bytes = (message.length - PREFIX_BYTES) / parts.length;
		const read: Ciphertext[] = [];
		try {
			for (const [i, { opened }] of parts.entries()) {
				const at = PREFIX_BYTES + i * bytes;
				read.push(readCiphertext(opened, part(message, at, bytes), primes));
			}
			this.#next++;
			return read;
		} catch (error) {
			freeAll(read);
			throw error;
		}
	}
}

/** The keys for one plaintext prime. */
interface SecretKeys {
	readonly encryptor: Encryptor;
	readonly decryptor: Decryptor;
}

/** The party that encrypts. Its secret key exists only in this object. */
export class KeyHolder {
	readonly #ring: ProductRing;
	readonly #keys: readonly SecretKeys[];
	readonly #sent: Stream;
	readonly #received: Stream;
	/** The public keys to send to the {@link Multiplier}. */
	readonly publicKeys: Uint8Array;

	/** @param context identifies the session; must match the multiplier's */
	constructor(ring: ProductRing, context: Uint8Array) {
		this.#ring = ring;
		const saved: Uint8Array[] = [];
		this.#keys = ring.parts.map(({ opened: { seal, context: parameters } }) => {
			const generator = new seal.KeyGenerator(parameters);
			const secretKey = generator.secretKey();
			const publicKey = generator.createPublicKey();
			const seeded = generator.createPublicKeySerializable();
			saved.push(seeded.saveToArray(seal.ComprModeType.none) as Uint8Array);
			const encryptor = new seal.Encryptor(parameters, publicKey, secretKey);
			const decryptor = new seal.Decryptor(parameters, secretKey);
			freeAll([generator, secretKey, publicKey, seeded]);
			return { encryptor, decryptor };
		});
		this.publicKeys = Buffer.concat(saved);
		this.#sent = new Stream(context, this.publicKeys, "holder");
		this.#received = new Stream(context, this.publicKeys, "multiplier");
	}

	/** @param elements up to {@link SLOTS} field elements */
	encrypt(elements: BigUint64Array): Uint8Array {
		const { parts, residues } = this.#ring;
		const numbers = residues.of(elements);
		const ciphertexts = parts.map(({ opened: { seal }, encoder, scaling, zero }, i) => {
			const plain = new seal.Plaintext();
			encoder.encode(numbers[i], plain);
			const encrypted = (this.#keys[i] as SecretKeys).encryptor.encryptSymmetricSerializable(zero);
			const bytes = encrypted.saveToArray(seal.ComprModeType.none) as Uint8Array;
			scaling.add(bytes, plain);
			freeAll([plain, encrypted]);
			return bytes;
		});
		return this.#sent.write(ciphertexts);
	}

	/**
	 * Decrypts a reply, and returns this party's shares of its sums.
	 * @throws AlthingError `encryption.malformed`, `encryption.foreign_key`, `encryption.out_of_order`,
	 *   `encryption.noise_exhausted`
	 */
	open(reply: Uint8Array): BigUint64Array {
		const { parts, residues, sizes } = this.#ring;
		const encrypted = this.#received.read(reply, sizes.reply, this.#ring, PRIMES - 1);
		const numbers = parts.map(({ opened: { seal }, encoder }, i) => {
			const { decryptor } = this.#keys[i] as SecretKeys;
			const ciphertext = encrypted[i] as Ciphertext;
			if (decryptor.invariantNoiseBudget(ciphertext) <= 0)
				throw new AlthingError(
					"encryption.noise_exhausted",
					"A reply does not decrypt: its noise is too large.",
				);
			const plain = new seal.Plaintext();
			decryptor.decrypt(ciphertext, plain);
			const slots = encoder.decodeBigUint64(plain) as BigUint64Array;
			freeAll([plain]);
			return slots;
		});
		freeAll(encrypted);
		return residues.elements(numbers);
	}

	/** Frees the native memory, including the keys. */
	free(): void {
		for (const { encryptor, decryptor } of this.#keys) freeAll([encryptor, decryptor]);
	}
}

/** A {@link KeyHolder}'s encrypted vector, with one ciphertext per prime, ready for multiplication. */
export interface EncryptedFactor {
	readonly ciphertexts: readonly Ciphertext[];
	free(): void;
}

/** The party that multiplies. */
export class Multiplier {
	readonly #ring: ProductRing;
	readonly #encryptors: readonly Encryptor[];
	readonly #sent: Stream;
	readonly #received: Stream;

	/**
	 * @param context must match the key holder's
	 * @throws AlthingError `encryption.malformed`
	 */
	constructor(ring: ProductRing, context: Uint8Array, publicKeys: Uint8Array) {
		this.#ring = ring;
		if (publicKeys.length !== ring.sizes.keys)
			throw malformed(`the public keys have ${publicKeys.length} bytes instead of ${ring.sizes.keys}`);
		const bytes = publicKeys.length / ring.parts.length;
		this.#encryptors = ring.parts.map(({ opened }, i) => {
			const { seal, context: parameters } = opened;
			const publicKey = new seal.PublicKey();
			loadReceived(opened, publicKey, part(publicKeys, i * bytes, bytes), "a public key");
			const encryptor = new seal.Encryptor(parameters, publicKey);
			publicKey.delete();
			return encryptor;
		});
		this.#sent = new Stream(context, publicKeys, "multiplier");
		this.#received = new Stream(context, publicKeys, "holder");
	}

	/**
	 * @param vector from {@link KeyHolder.encrypt}
	 * @throws AlthingError `encryption.malformed`, `encryption.foreign_key`, `encryption.out_of_order`
	 */
	read(vector: Uint8Array): EncryptedFactor {
		const { parts, sizes } = this.#ring;
		const ciphertexts = this.#received.read(vector, sizes.vector, this.#ring, PRIMES);
		for (const [i, { evaluator }] of parts.entries())
			evaluator.cipherTransformToNttInplace(ciphertexts[i] as Ciphertext);
		return { ciphertexts, free: () => freeAll(ciphertexts) };
	}

	sum(): ProductSum {
		return new ProductSum(this.#ring);
	}

	/**
	 * Masks and consumes a sum.
	 * @returns the reply for the key holder, and this party's shares
	 */
	reply(sum: ProductSum): { readonly reply: Uint8Array; readonly shares: BigUint64Array } {
		const { field, parts, residues } = this.#ring;
		const masks = residues.random(SLOTS);
		const sums = sum.take();
		const ciphertexts = parts.map(({ opened, encoder, evaluator, scaling }, i) => {
			const { seal, context } = opened;
			const covered = new seal.Ciphertext();
			(this.#encryptors[i] as Encryptor).encryptZero(covered);
			const products = sums[i];
			if (products !== undefined) {
				evaluator.cipherTransformFromNttInplace(products);
				evaluator.addInplace(covered, products);
				products.delete();
			}
			const mask = new seal.Plaintext();
			encoder.encode(masks[i], mask);
			const bytes = covered.saveToArray(seal.ComprModeType.none) as Uint8Array;
			scaling.add(bytes, mask);
			scaling.flood(bytes);
			covered.loadFromArray(context, bytes);
			// Modulus switching shrinks the noise along with the modulus.
			evaluator.cipherModSwitchToNextInplace(covered);
			const reply = covered.saveToArray(seal.ComprModeType.none) as Uint8Array;
			freeAll([covered, mask]);
			return reply;
		});
		const shares = field.scale(residues.elements(masks), -1n);
		return { reply: this.#sent.write(ciphertexts), shares };
	}

	free(): void {
		freeAll(this.#encryptors);
	}
}

/** A homomorphically accumulated sum of products. */
export class ProductSum {
	readonly #ring: ProductRing;
	#sums: (Ciphertext | undefined)[];
	#terms = 0;

	constructor(ring: ProductRing) {
		this.#ring = ring;
		this.#sums = ring.parts.map(() => undefined);
	}

	/**
	 * @param elements up to {@link SLOTS} field elements
	 * @throws AlthingError `encryption.too_long` if the sum exceeds 65,536 products
	 */
	add({ ciphertexts }: EncryptedFactor, elements: BigUint64Array): void {
		if (++this.#terms > MAX_TERMS)
			throw new AlthingError("encryption.too_long", `A reply can sum at most ${MAX_TERMS} products.`);
		// SEAL rejects a product with zero, which would be a transparent ciphertext.
		if (elements.every((word) => word === 0n)) return;
		const { parts, residues } = this.#ring;
		const numbers = residues.of(elements);
		for (const [i, { opened, encoder, evaluator, level }] of parts.entries()) {
			const factor = new opened.seal.Plaintext();
			const product = new opened.seal.Ciphertext();
			encoder.encode(numbers[i], factor);
			evaluator.plainTransformToNttInplace(factor, level);
			evaluator.multiplyPlain(ciphertexts[i] as Ciphertext, factor, product);
			factor.delete();
			const sum = this.#sums[i];
			if (sum === undefined) this.#sums[i] = product;
			else {
				evaluator.addInplace(sum, product);
				product.delete();
			}
		}
	}

	free(): void {
		for (const sum of this.take()) sum?.delete();
	}

	/** Returns one ciphertext per prime, or undefined for zero. The caller must free them. */
	take(): readonly (Ciphertext | undefined)[] {
		const sums = this.#sums;
		this.#sums = sums.map(() => undefined);
		return sums;
	}
}

/** Returns a plain Uint8Array view, because SEAL does not accept a Buffer. */
function part({ buffer, byteOffset }: Uint8Array, from: number, length: number): Uint8Array {
	return new Uint8Array(buffer, byteOffset + from, length);
}

function freeAll(objects: readonly { delete(): void }[]): void {
	for (const one of objects) one.delete();
}

function malformed(why: string): AlthingError {
	return new AlthingError("encryption.malformed", `Ciphertexts cannot be read: ${why}.`);
}
