/**
 * Base oblivious transfer (OT) of keys, with one Diffie-Hellman exchange on ristretto255 per pair (Chou and
 * Orlandi 2015, eprint 2015/267). The receiver learns one key of each pair, and the sender does not learn
 * which. Base OTs are expensive; correlatedTransfer.ts extends a few of them to millions.
 */
import { AlthingError } from "../error.ts";
import { hashFields } from "../primitives/hash.ts";
import {
	addElements,
	ELEMENT_BYTES,
	type Element,
	isElement,
	multiply,
	multiplyBase,
	randomScalar,
	subtractElements,
} from "../primitives/ristretto255.ts";

export type KeyPair = readonly [Uint8Array, Uint8Array];

/** The base OT sender, which obtains both keys of each pair. */
export class KeyOffer {
	readonly #secret = randomScalar();
	/** The 32-byte first message to the receiver. */
	readonly message: Element = multiplyBase(this.#secret);

	/**
	 * Returns both keys of each pair.
	 * @param context identifies the session; must match the receiver's
	 * @param answer from {@link chooseKeys}
	 * @throws AlthingError `circuits.wrong_transfer`
	 */
	pairs(context: Uint8Array, answer: Uint8Array, count: number): KeyPair[] {
		if (answer.length !== count * ELEMENT_BYTES) throw noElement();
		const both = multiply(this.#secret, this.message);
		return Array.from({ length: count }, (_, i) => {
			const chosen = elementIn(answer.subarray(i * ELEMENT_BYTES, (i + 1) * ELEMENT_BYTES));
			const shared = multiply(this.#secret, chosen);
			const keyOf = (element: Element) => derivedKey(context, i, this.message, chosen, element);
			return [keyOf(shared), keyOf(subtractElements(shared, both))];
		});
	}
}

/**
 * The base OT receiver.
 * @param choices 0 or 1 for each pair
 * @throws AlthingError `circuits.wrong_transfer`
 */
export function chooseKeys(
	context: Uint8Array,
	offer: Uint8Array,
	choices: Uint8Array,
): { readonly answer: Uint8Array; readonly keys: readonly Uint8Array[] } {
	const offered = elementIn(offer);
	const answer = new Uint8Array(choices.length * ELEMENT_BYTES);
	const keys = Array.from(choices, (choice, i) => {
		const secret = randomScalar();
		const zero = multiplyBase(secret);
		const one = addElements(zero, offered);
		// Compute both and select in constant time.
		const chosen = zero.map((byte, at) => byte ^ ((byte ^ (one[at] as number)) & -choice));
		answer.set(chosen, i * ELEMENT_BYTES);
		return derivedKey(context, i, offered, chosen, multiply(secret, offered));
	});
	return { answer, keys };
}

function derivedKey(
	context: Uint8Array,
	i: number,
	offer: Element,
	answer: Element,
	shared: Element,
): Uint8Array {
	return hashFields("althing/key-transfer/1", context, i, offer, answer, shared);
}

function elementIn(bytes: Uint8Array): Element {
	if (isElement(bytes)) return bytes;
	throw noElement();
}

function noElement(): AlthingError {
	return new AlthingError(
		"circuits.wrong_transfer",
		"An oblivious transfer message contains an invalid group element.",
	);
}
