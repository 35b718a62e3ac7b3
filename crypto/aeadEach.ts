/**
 * The AES-256-GCM of aead.ts for many short messages that each have a key of their own, such as one for each neighbour in
 * a cohort: in WebAssembly (shortGcm.wat), constant in time. node:crypto makes two objects and several buffers for each,
 * which takes three times as long. Messages of other sizes go to node:crypto all the same, and so do all in a thread
 * that never has many.
 */
import { AEAD_TAG_BYTES, open, seal } from "./aead.ts";
import { type Column, column, rowOf } from "./columns.ts";
import { equalBytes } from "./encoding.ts";
import { hasCode } from "./error.ts";
import { SHORT_GCM_BYTES } from "./shortGcmBytes.ts";
import { type WasmGlobal, wasmInstance } from "./wasmModule.ts";

const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const BLOCK_BYTES = 16;
/** Of a text, and of its associated data. */
const MOST_BYTES = 512;
/** Fewer messages do not earn back what compiling the kernel takes. */
const LEAST_TO_COMPILE = 16;

/**
 * {@link seal} of each row, under its own key and with its own associated data.
 * @param keys undefined for a row that is to be zeros
 * @throws AlthingError `crypto.bad_key` | `crypto.bad_length`
 */
export function sealEach(
	keys: readonly (Uint8Array | undefined)[],
	nonce: Uint8Array,
	plaintexts: Column,
	associatedData: Column,
): Column {
	const sizeBytes = plaintexts.sizeBytes + AEAD_TAG_BYTES;
	const sealed = new Uint8Array(keys.length * sizeBytes);
	const gcm = gcmFor(keys, nonce, associatedData.sizeBytes, plaintexts.sizeBytes);
	for (const [i, key] of keys.entries()) {
		if (key === undefined) continue;
		const [plaintext, data] = [rowOf(plaintexts, i), rowOf(associatedData, i)];
		if (gcm === undefined) sealed.set(seal(key, nonce, plaintext, data), i * sizeBytes);
		else {
			gcm.run("seal", key, plaintext, data);
			sealed.set(gcm.text, i * sizeBytes);
			sealed.set(gcm.tag, i * sizeBytes + plaintexts.sizeBytes);
		}
	}
	gcm?.wipe();
	return column(sealed, sizeBytes);
}

/**
 * {@link open} of each row, under its own key and with its own associated data.
 * @returns views of one array; undefined for what is not authentic, or has no key
 * @throws AlthingError `crypto.bad_key` | `crypto.bad_length`
 */
export function openEach(
	keys: readonly (Uint8Array | undefined)[],
	nonce: Uint8Array,
	sealed: Column,
	associatedData: Column,
): (Uint8Array | undefined)[] {
	const sizeBytes = sealed.sizeBytes - AEAD_TAG_BYTES;
	const gcm = gcmFor(keys, nonce, associatedData.sizeBytes, sizeBytes);
	if (gcm === undefined)
		return keys.map((key, i) => key && opened(key, nonce, rowOf(sealed, i), rowOf(associatedData, i)));
	const plaintexts = column(new Uint8Array(keys.length * sizeBytes), sizeBytes);
	const authentic = keys.map((key, i) => {
		if (key === undefined) return undefined;
		const row = rowOf(sealed, i);
		gcm.run("open", key, row.subarray(0, sizeBytes), rowOf(associatedData, i));
		if (!equalBytes(gcm.tag, row.subarray(sizeBytes))) return undefined;
		plaintexts.bytes.set(gcm.text, i * sizeBytes);
		return rowOf(plaintexts, i);
	});
	gcm.wipe();
	return authentic;
}

function opened(...what: Parameters<typeof open>): Uint8Array | undefined {
	try {
		return open(...what);
	} catch (error) {
		if (hasCode(error, "crypto.not_authentic")) return undefined;
		throw error;
	}
}

/** Undefined for what is left to node:crypto, which also refuses bad keys. */
function gcmFor(
	keys: readonly (Uint8Array | undefined)[],
	nonce: Uint8Array,
	dataBytes: number,
	textBytes: number,
): Gcm | undefined {
	if (instance === undefined && keys.length < LEAST_TO_COMPILE) return undefined;
	if (nonce.length !== NONCE_BYTES || keys.some((key) => key !== undefined && key.length !== KEY_BYTES))
		return undefined;
	const fits = (size: number) => size > 0 && size <= MOST_BYTES && size % BLOCK_BYTES === 0;
	return fits(dataBytes) && fits(textBytes) ? new Gcm(nonce, dataBytes, textBytes) : undefined;
}

interface Kernel {
	readonly memory: { readonly buffer: ArrayBuffer };
	readonly nonceAt: WasmGlobal;
	readonly keyAt: WasmGlobal;
	readonly tagAt: WasmGlobal;
	readonly messageAt: WasmGlobal;
	gcm(dataBytes: number, textBytes: number, seals: number): void;
	wipe(): void;
}

/** This thread's. Everything is synchronous, so callers never find it in use. */
let instance: Kernel | undefined;

/** The kernel, set up for messages of one shape. */
class Gcm {
	readonly #kernel: Kernel;
	readonly #key: Uint8Array;
	readonly #data: Uint8Array;
	/** What the last run made of its text, and the tag of the ciphertext. */
	readonly text: Uint8Array;
	readonly tag: Uint8Array;

	constructor(nonce: Uint8Array, dataBytes: number, textBytes: number) {
		instance ??= wasmInstance<Kernel>(SHORT_GCM_BYTES);
		this.#kernel = instance;
		const { memory, nonceAt, keyAt, tagAt, messageAt } = instance;
		new Uint8Array(memory.buffer).set(nonce, nonceAt.value);
		this.#key = new Uint8Array(memory.buffer, keyAt.value, KEY_BYTES);
		this.#data = new Uint8Array(memory.buffer, messageAt.value, dataBytes);
		this.text = new Uint8Array(memory.buffer, messageAt.value + dataBytes, textBytes);
		this.tag = new Uint8Array(memory.buffer, tagAt.value, AEAD_TAG_BYTES);
	}

	run(direction: "seal" | "open", key: Uint8Array, text: Uint8Array, data: Uint8Array): void {
		this.#key.set(key);
		this.#data.set(data);
		this.text.set(text);
		this.#kernel.gcm(this.#data.length, this.text.length, direction === "seal" ? 1 : 0);
	}

	wipe(): void {
		this.#kernel.wipe();
	}
}
