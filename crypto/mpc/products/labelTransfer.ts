/**
 * Correlated oblivious transfer in any number of batches. The receiver gets one label per choice bit. The
 * sender has the labels for 0, and each label for 1 differs by the sender's secret offset. The 128 base OTs
 * run once, and each batch is extended (circuits/transfer) from keys derived for that batch.
 */

import { hashFields } from "../../primitives/hash.ts";
import { randomBytes } from "../../primitives/random.ts";
import { chooseKeys, KeyOffer, type KeyPair } from "../../transfer/baseTransfer.ts";
import { LABEL_BYTES } from "../circuits/labelHash.ts";
import { COLUMNS, receiveLabels, sendLabels } from "../circuits/transfer/correlatedTransfer.ts";

const DOMAIN = "althing/label-batch/1";

/** The OT receiver, which chooses the bits. */
export class LabelReceiver {
	readonly #context: Uint8Array;
	readonly #offer = new KeyOffer();
	#pairs: readonly KeyPair[] = [];
	#batches = 0;

	/** @param context a fresh 32-byte session identifier that both parties share */
	constructor(context: Uint8Array) {
		this.#context = context;
	}

	/** The first message to the sender. */
	get offer(): Uint8Array {
		return this.#offer.message;
	}

	/**
	 * @param answer from {@link LabelSender.answer}
	 * @throws AlthingError `circuits.wrong_transfer`
	 */
	accept(answer: Uint8Array): void {
		this.#pairs = this.#offer.pairs(this.#context, answer, COLUMNS);
	}

	/**
	 * @param bits the choice bits, each 0 or 1
	 * @returns the message for the other party, and the concatenated labels
	 */
	choose(bits: Uint8Array): { readonly message: Uint8Array; readonly labels: Int32Array } {
		const batch = this.#batches++;
		const pairs = this.#pairs.map(
			([zero, one]): KeyPair => [hashFields(DOMAIN, batch, zero), hashFields(DOMAIN, batch, one)],
		);
		return receiveLabels(hashFields(DOMAIN, this.#context, batch), pairs, bits);
	}
}

/** The OT sender, which has both labels of each bit. */
export class LabelSender {
	readonly #context: Uint8Array;
	/** The four-word offset between a bit's two labels. */
	readonly difference = new Int32Array(randomBytes(LABEL_BYTES).buffer as ArrayBuffer);
	#keys: readonly Uint8Array[] = [];
	#batches = 0;

	/** @param context must match the receiver's */
	constructor(context: Uint8Array) {
		this.#context = context;
	}

	/**
	 * @param offer from {@link LabelReceiver.offer}
	 * @throws AlthingError `circuits.wrong_transfer`
	 */
	answer(offer: Uint8Array): Uint8Array {
		const bits = Uint8Array.from(
			{ length: COLUMNS },
			(_, i) => ((this.difference[i >> 5] as number) >>> (i & 31)) & 1,
		);
		const { answer, keys } = chooseKeys(this.#context, offer, bits);
		this.#keys = keys;
		return answer;
	}

	/**
	 * Returns the labels for 0.
	 * @param message from {@link LabelReceiver.choose}, for `count` bits
	 * @throws AlthingError `circuits.wrong_transfer`
	 */
	labels(message: Uint8Array, count: number): Int32Array {
		const batch = this.#batches++;
		const keys = this.#keys.map((key) => hashFields(DOMAIN, batch, key));
		return sendLabels(hashFields(DOMAIN, this.#context, batch), this.difference, keys, message, count);
	}
}
