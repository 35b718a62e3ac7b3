/** Binds ringProjectionSums.wat, one instance per thread. Calls are synchronous, so they never overlap. */

import { RING_PROJECTION_SUMS_KERNEL } from "../kernels/ringProjectionSumsBytes.ts";
import { type WasmGlobal, wasmInstance } from "../kernels/wasmModule.ts";
import { once } from "../once.ts";

interface WasmExports {
	readonly memory: { readonly buffer: ArrayBuffer };
	readonly blockGroups: WasmGlobal;
	readonly valuesAt: WasmGlobal;
	readonly lowAt: WasmGlobal;
	readonly highAt: WasmGlobal;
	readonly streamAt: WasmGlobal;
	project(groups: number): void;
}

/** `project` accumulates the given number of groups into `low` and `high`. */
export interface RingProjectionSums extends Pick<WasmExports, "project"> {
	/** Eight values per group. */
	readonly values: Uint16Array;
	/** 128 keystream bytes per group. */
	readonly stream: Uint8Array;
	/** Sums of the low bytes, mod 2^16. */
	readonly low: Uint16Array;
	/** Sums of the high bytes, mod 2^8. */
	readonly high: Uint8Array;
}

/** Returns this thread's instance, creating it on first use. */
export const ringProjectionSums = once<RingProjectionSums>(instantiate);

function instantiate(): RingProjectionSums {
	const wasm = wasmInstance<WasmExports>(RING_PROJECTION_SUMS_KERNEL);
	const { buffer } = wasm.memory;
	const groups = wasm.blockGroups.value;
	return {
		values: new Uint16Array(buffer, wasm.valuesAt.value, 8 * groups),
		stream: new Uint8Array(buffer, wasm.streamAt.value, 128 * groups),
		low: new Uint16Array(buffer, wasm.lowAt.value, 128),
		high: new Uint8Array(buffer, wasm.highAt.value, 128),
		project: wasm.project,
	};
}
