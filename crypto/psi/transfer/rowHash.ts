/**
 * BLAKE2s (RFC 7693) of 64-byte messages, four at a time, using rowHash.wat. A message is a 15-word row
 * followed by its index.
 */

import { ROW_HASH_KERNEL } from "../../kernels/rowHashBytes.ts";
import { type WasmGlobal, wasmInstance } from "../../kernels/wasmModule.ts";

/** The size of a row in 32-bit words. */
export const ROW_WORDS = 15;
/** The size of a truncated hash in 32-bit words. */
export const VALUE_WORDS = 3;

const wasm = wasmInstance<{
	readonly memory: { readonly buffer: ArrayBuffer };
	readonly groupsAt: WasmGlobal;
	hashGroups(count: number): void;
}>(ROW_HASH_KERNEL);

/** The maximum number of messages per call. */
export const BATCH_ROWS = 1024;
const GROUP_WORDS = 4 * (ROW_WORDS + 1);

/**
 * This thread's buffer, which holds the messages before a call and their hashes after it. Each starts at
 * {@link placeInBatch}, with a stride of four words.
 */
export const batch = new Int32Array(wasm.memory.buffer, wasm.groupsAt.value, (BATCH_ROWS / 4) * GROUP_WORDS);

export function placeInBatch(row: number): number {
	return (row >> 2) * GROUP_WORDS + (row & 3);
}

/** Replaces the first `rows` messages with the first {@link VALUE_WORDS} words of their hashes. */
export function hashBatch(rows: number): void {
	wasm.hashGroups(Math.ceil(rows / 4));
}
