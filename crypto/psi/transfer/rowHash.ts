/**
 * BLAKE2s (RFC 7693) of 64-byte messages, four at a time, using rowHash.wat. A message is a 15-word row
 * followed by its index.
 */

import { ROW_HASH_KERNEL } from "../../kernels/rowHashBytes.ts";
import { type WasmGlobal, wasmInstance } from "../../kernels/wasmModule.ts";

/** 32-bit words of a row. */
export const ROW_WORDS = 15;
/** 32-bit words of a hash that are used. */
export const VALUE_WORDS = 3;

const wasm = wasmInstance<{
	readonly memory: { readonly buffer: ArrayBuffer };
	readonly groupsAt: WasmGlobal;
	hashGroups(count: number): void;
}>(ROW_HASH_KERNEL);

/** Messages that are hashed in one call. */
export const BATCH_ROWS = 1024;
const GROUP_WORDS = 4 * (ROW_WORDS + 1);

/**
 * The messages of this thread's next call, and the hashes after it. Each starts at {@link placeInBatch}, and its words are
 * four apart.
 */
export const batch = new Int32Array(wasm.memory.buffer, wasm.groupsAt.value, (BATCH_ROWS / 4) * GROUP_WORDS);

export function placeInBatch(row: number): number {
	return (row >> 2) * GROUP_WORDS + (row & 3);
}

/** Replaces the first `rows` messages with the first {@link VALUE_WORDS} words of their hashes. */
export function hashBatch(rows: number): void {
	wasm.hashGroups(Math.ceil(rows / 4));
}
