/**
 * Lazy loading of Microsoft SEAL 4.1, compiled to WebAssembly (node-seal). Each thread has one instance,
 * which caches a context per parameter set because creating one takes about a second.
 */
import type { Ciphertext, MainModule, PublicKey, SEALContext } from "node-seal";
import { equalBytes } from "../encoding/cbor.ts";
import { AlthingError } from "../error.ts";
import { type Parameters, requireSecure } from "./parameters.ts";

/** The memory that a thread needs for SEAL, one context and its keys. */
export const LIBRARY_BYTES = 150 * 2 ** 20;

export interface Opened {
	readonly seal: MainModule;
	readonly context: SEALContext;
}

let library: Promise<MainModule> | undefined;
const contexts = new Map<string, Promise<Opened>>();

/** @throws AlthingError `encryption.insecure_parameters`, `encryption.bad_parameters` */
export function openContext(parameters: Parameters): Promise<Opened> {
	requireSecure(parameters);
	const { securityBits, degree, primeBits, plainModulus } = parameters;
	const name = [securityBits, degree, ...primeBits, plainModulus].join("/");
	const known = contexts.get(name);
	if (known !== undefined) return known;
	const opening = create(parameters);
	contexts.set(name, opening);
	opening.catch(() => contexts.delete(name));
	return opening;
}

async function create(parameters: Parameters): Promise<Opened> {
	library ??= import("node-seal").then(({ initialize }) => initialize());
	const seal = await library;
	const { securityBits, degree, primeBits, plainModulus } = parameters;
	return refusable("these parameters", "encryption.bad_parameters", () => {
		const described = new seal.EncryptionParameters(seal.SchemeType.bfv);
		described.setPolyModulusDegree(degree);
		described.setCoeffModulus(seal.CoeffModulus.Create(degree, Int32Array.from(primeBits)));
		described.setPlainModulus(new seal.Modulus(plainModulus));
		const context = new seal.SEALContext(described, true, seal.SecLevelType[`tc${securityBits}`]);
		described.delete();
		if (!context.parametersSet()) throw new Error(context.toHuman());
		return { seal, context };
	});
}

/** Returns the primes of the ciphertext modulus, excluding the special prime for keys. */
export function primesOf({ context }: Opened): readonly bigint[] {
	const data = context.firstContextData();
	const parameters = data.parms();
	const modulus = parameters.coeffModulus();
	const primes = Array.from({ length: modulus.size() }, (_, i) => {
		const prime = modulus.get(i);
		const value = prime?.value() as bigint;
		prime?.delete();
		return value;
	});
	for (const one of [modulus, parameters, data]) one.delete();
	return primes;
}

/** The start of every serialized SEAL object: magic number, version, and no compression. */
const SAVED_PLAINLY = Uint8Array.of(0x5e, 0xa1, 16, 4, 1, 0);
/** The offset of the coefficient array in a serialized ciphertext. A seed may follow the array. */
const NUMBERS_AT = 89;
/** The offset of the first coefficient. */
export const CIPHERTEXT_HEADER = NUMBERS_AT + 24;

/**
 * Loads an untrusted serialized object. Compressed input is rejected, because a short one could expand until
 * memory runs out.
 * @param what names the object in error messages
 * @throws AlthingError `encryption.malformed`
 */
export function loadReceived(
	{ context }: Opened,
	into: Ciphertext | PublicKey,
	bytes: Uint8Array,
	what: string,
): void {
	const isPlain = (at: number) => equalBytes(bytes.subarray(at, at + SAVED_PLAINLY.length), SAVED_PLAINLY);
	const seedAt = () => {
		const count = new DataView(bytes.buffer, bytes.byteOffset).getBigUint64(CIPHERTEXT_HEADER - 8, true);
		return CIPHERTEXT_HEADER + 8 * Number(count);
	};
	const isReadable =
		bytes.length >= CIPHERTEXT_HEADER &&
		isPlain(0) &&
		isPlain(NUMBERS_AT) &&
		(seedAt() >= bytes.length || isPlain(seedAt()));
	if (!isReadable)
		throw new AlthingError(
			"encryption.malformed",
			`Expected ${what}, but the data is malformed or compressed.`,
		);
	refusable(what, "encryption.malformed", () => into.loadFromArray(context, bytes));
}

/**
 * Parses an untrusted ciphertext, which must have two polynomials and not be in NTT form.
 * @param primes the expected number of primes in its modulus
 * @throws AlthingError `encryption.malformed` if it is invalid, or has the wrong size or parameters
 */
export function readCiphertext(opened: Opened, bytes: Uint8Array, primes: number): Ciphertext {
	const ciphertext = new opened.seal.Ciphertext();
	try {
		loadReceived(opened, ciphertext, bytes, "a ciphertext");
		const hasForm =
			ciphertext.size() === 2 && ciphertext.coeffModulusSize() === primes && !ciphertext.isNttForm();
		if (!hasForm || ciphertext.isTransparent())
			throw new AlthingError("encryption.malformed", "A ciphertext does not have the expected form.");
		return ciphertext;
	} catch (error) {
		ciphertext.delete();
		throw error;
	}
}

/**
 * Converts SEAL's WebAssembly exceptions, which cannot cross threads, to AlthingErrors.
 * @param what names the input in error messages
 * @throws AlthingError with the given code
 */
function refusable<Result>(what: string, code: string, compute: () => Result): Result {
	try {
		return compute();
	} catch (error) {
		if (error instanceof AlthingError) throw error;
		const { message } = error as { readonly message?: unknown };
		const reason = Array.isArray(message) ? message.at(-1) : message;
		throw new AlthingError(code, `The encryption library rejected ${what}: ${reason}.`);
	}
}
