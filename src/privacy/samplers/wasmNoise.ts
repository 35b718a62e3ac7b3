/**
 * The per-thread instance of wasmNoise.wat, with its memory as typed arrays. All calls are synchronous, so
 * callers can share it, and each loads its own table.
 */

import { type WasmGlobal, wasmInstance } from "#crypto/kernels/wasmModule.ts";
import { once } from "#crypto/once.ts";
import { WASM_NOISE_KERNEL } from "./wasmNoiseBytes.ts";

interface WasmExports {
	readonly memory: { readonly buffer: ArrayBuffer };
	readonly blockValues: WasmGlobal;
	readonly tableAt: WasmGlobal;
	readonly wordsAt: WasmGlobal;
	readonly noiseAt: WasmGlobal;
	readonly valuesAt: WasmGlobal;
	readonly unsureAt: WasmGlobal;
	sample(count: number, lowBits: number, origin: number): number;
	encode(count: number, scale: number, bound: number, mask: number): number;
	decode(count: number, unit: number): void;
}

/**
 * The noise kernel. wasmNoise.wat documents what each function reads and writes. No count may exceed the
 * block size.
 */
export interface WasmNoise extends Pick<WasmExports, "sample" | "encode" | "decode"> {
	/** Two words per column: threshold and reach. */
	readonly table: Uint32Array;
	/** Each of these arrays holds one block. */
	readonly words: Uint32Array;
	readonly noise: Int32Array;
	readonly values: Float64Array;
	readonly unsure: Int32Array;
	/** Erases the noise, its random words and the values from the kernel's memory. */
	wipe(): void;
}

/** The top 12 bits of a word select the table column. */
export const COLUMN_BITS = 12;

/** Returns this thread's instance, creating it on first use. */
export const wasmNoise = once<WasmNoise>(instantiate);

function instantiate(): WasmNoise {
	const wasm = wasmInstance<WasmExports>(WASM_NOISE_KERNEL);
	const { buffer } = wasm.memory;
	const block = wasm.blockValues.value;
	const words = new Uint32Array(buffer, wasm.wordsAt.value, block);
	const noise = new Int32Array(buffer, wasm.noiseAt.value, block);
	const values = new Float64Array(buffer, wasm.valuesAt.value, block);
	return {
		table: new Uint32Array(buffer, wasm.tableAt.value, 2 << COLUMN_BITS),
		words,
		noise,
		values,
		unsure: new Int32Array(buffer, wasm.unsureAt.value, block),
		sample: wasm.sample,
		encode: wasm.encode,
		decode: wasm.decode,
		wipe: () => {
			words.fill(0);
			noise.fill(0);
			values.fill(0);
		},
	};
}
