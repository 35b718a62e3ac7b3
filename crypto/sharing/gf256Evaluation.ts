/** Binds gf256Evaluation.wat, one instance per thread. Calls are synchronous, so they never overlap. */

import { GF256_EVALUATION_KERNEL } from "../kernels/gf256EvaluationBytes.ts";
import { type WasmGlobal, wasmInstance } from "../kernels/wasmModule.ts";
import { once } from "../once.ts";

interface WasmExports {
	readonly memory: { readonly buffer: ArrayBuffer };
	readonly productsAt: WasmGlobal;
	readonly valueAt: WasmGlobal;
	readonly coefficientsAt: WasmGlobal;
	evaluate(rows: number, widthBytes: number): void;
	combine(rows: number): void;
}

export const MAX_ROWS = 255;
export const MAX_WIDTH_BYTES = 128;

/** `evaluate` writes to `value` the polynomials' values at the point described by `products`. */
export interface Gf256Evaluation extends Pick<WasmExports, "evaluate" | "combine"> {
	readonly products: Uint8Array;
	readonly value: Uint32Array;
	readonly coefficients: Uint8Array;
}

/** Returns this thread's instance, creating it on first use. */
export const gf256Evaluation = once<Gf256Evaluation>(instantiate);

function instantiate(): Gf256Evaluation {
	const wasm = wasmInstance<WasmExports>(GF256_EVALUATION_KERNEL);
	const { buffer } = wasm.memory;
	return {
		products: new Uint8Array(buffer, wasm.productsAt.value, 32),
		value: new Uint32Array(buffer, wasm.valueAt.value, MAX_WIDTH_BYTES / 4),
		coefficients: new Uint8Array(buffer, wasm.coefficientsAt.value, MAX_ROWS * MAX_WIDTH_BYTES),
		evaluate: wasm.evaluate,
		combine: wasm.combine,
	};
}
