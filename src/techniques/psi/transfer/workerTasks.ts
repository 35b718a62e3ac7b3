/** The worker tasks of PSI by oblivious transfer. Large arrays are stored in shared memory. */

import { AlthingError, hasCode } from "#crypto/error.ts";
import type { Scalar } from "#crypto/primitives/ristretto255.ts";
import { binCount, entriesByChunk, placedKeys } from "#crypto/psi/transfer/bins.ts";
import { type ClaimSide, commonKeys } from "#crypto/psi/transfer/matching.ts";
import {
	CHUNK_BINS,
	COLUMNS,
	chooseInBins,
	KEY_BYTES,
	type ReceiverSide,
	type SenderSide,
	valuesInBins,
} from "#crypto/psi/transfer/obliviousFunction.ts";
import { chooseKeys, KeyOffer, type KeyPair } from "#crypto/transfer/baseTransfer.ts";
import type { LocalOutcome } from "#src/jobs/localJob.ts";

export interface TransferWorkerTasks {
	/** See {@link placedKeys}. */
	placeKeys(
		job: unknown,
		task: { readonly hashes: Uint32Array },
	): Promise<LocalOutcome<ReceiverSide["table"]>>;
	/**
	 * Derives the receiver's key pairs.
	 * @property context identifies the exchange, and is the same on both sides
	 * @property secret the secret behind the receiver's offer
	 */
	pairKeys(
		job: unknown,
		task: { readonly context: Uint8Array; readonly secret: Scalar; readonly answer: Uint8Array },
	): Promise<LocalOutcome<Pick<ReceiverSide, "zeros" | "ones">>>;
	/**
	 * Derives the sender's key of each pair, and the locations at which to look up the sender's own keys.
	 * @property receiversKeys the receiver's number of keys
	 */
	chooseKeys(
		job: unknown,
		task: {
			readonly context: Uint8Array;
			readonly offer: Uint8Array;
			readonly secret: Int32Array;
			readonly hashes: Uint32Array;
			readonly receiversKeys: number;
		},
	): Promise<
		LocalOutcome<
			Pick<SenderSide, "keys" | "bins"> & ReturnType<typeof entriesByChunk> & { readonly answer: Uint8Array }
		>
	>;
	/** See {@link chooseInBins}. @property values in shared memory */
	chooseInBins(
		job: unknown,
		task: { readonly side: ReceiverSide; readonly chunk: number; readonly values: Int32Array },
	): Promise<LocalOutcome<Uint8Array>>;
	/** See {@link valuesInBins}. @property values in shared memory */
	valuesInBins(
		job: unknown,
		task: {
			readonly side: SenderSide;
			readonly chunk: number;
			readonly received: Uint8Array;
			readonly entries: Uint32Array;
			readonly values: Int32Array;
		},
	): Promise<LocalOutcome<undefined>>;
	/** See {@link commonKeys}. */
	commonKeys(
		job: unknown,
		task: { readonly side: ClaimSide; readonly values: Int32Array; readonly tags: Int32Array },
	): Promise<LocalOutcome<ReturnType<typeof commonKeys>>>;
}

export const transferWorkerTasks: TransferWorkerTasks = {
	async placeKeys(_, { hashes }) {
		return { result: shared(placedKeys(hashes)) };
	},
	async pairKeys(_, { context, secret, answer }) {
		const pairs = transferred(() => new KeyOffer(secret).pairs(context, answer, COLUMNS));
		const side = (which: 0 | 1) => joined(pairs.map((pair: KeyPair) => pair[which]));
		return { result: { zeros: side(0), ones: side(1) } };
	},
	async chooseKeys(_, { context, offer, secret, hashes, receiversKeys }) {
		const bits = Uint8Array.from(
			{ length: COLUMNS },
			(_, i) => ((secret[i >> 5] as number) >>> (i & 31)) & 1,
		);
		const { answer, keys } = transferred(() => chooseKeys(context, offer, bits));
		const bins = binCount(receiversKeys);
		const { entries, ends } = entriesByChunk(hashes, bins, CHUNK_BINS);
		return { result: { answer, keys: joined(keys), bins, entries: shared(entries), ends } };
	},
	async chooseInBins(_, { side, chunk, values }) {
		const result = chooseInBins(side, chunk, values);
		return { result, transfer: [result.buffer as ArrayBuffer] };
	},
	async valuesInBins(_, { side, chunk, received, entries, values }) {
		valuesInBins(side, chunk, received, entries, values);
		return { result: undefined };
	},
	async commonKeys(_, { side, values, tags }) {
		const result = commonKeys(side, values, tags);
		return { result, transfer: [result.keys.buffer as ArrayBuffer, result.claims.buffer as ArrayBuffer] };
	},
};

/** @throws AlthingError `psi.wrong_transfer` */
function transferred<Result>(transfer: () => Result): Result {
	try {
		return transfer();
	} catch (cause) {
		if (!hasCode(cause, "circuits.wrong_transfer")) throw cause;
		const what = "The other organization sent an invalid key exchange message.";
		throw new AlthingError("psi.wrong_transfer", what, {}, { cause });
	}
}

function joined(keys: readonly Uint8Array[]): Uint8Array {
	const all = new Uint8Array(keys.length * KEY_BYTES);
	for (const [i, key] of keys.entries()) all.set(key, i * KEY_BYTES);
	return all;
}

/** Copies an array into shared memory. */
export function shared<Words extends Int32Array | Uint32Array>(words: Words): Words {
	const copy = new (words.constructor as Int32ArrayConstructor)(new SharedArrayBuffer(words.byteLength));
	copy.set(words);
	return copy as Words;
}
