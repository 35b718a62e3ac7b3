/** Binds maskAddition.wat, one instance per thread. Calls are synchronous, so they never overlap. */
import { MASK_ADDITION_KERNEL } from "../kernels/maskAdditionBytes.ts";
import { type WasmGlobal, wasmInstance } from "../kernels/wasmModule.ts";

interface WasmExports {
	readonly memory: { readonly buffer: ArrayBuffer };
	readonly blockBytes: WasmGlobal;
	readonly totalAt: WasmGlobal;
	readonly streamAt: WasmGlobal;
	add16(countBytes: number): void;
	subtract16(countBytes: number): void;
	add32(countBytes: number): void;
	subtract32(countBytes: number): void;
}

/** Each function adds the stream to the total or subtracts it, over at most one block. */
export interface MaskAddition extends Pick<WasmExports, "add16" | "subtract16" | "add32" | "subtract32"> {
	readonly total: Uint8Array;
	readonly stream: Uint8Array;
	/** Zeroes both buffers, so that no masks or masked values remain in memory. */
	wipe(): void;
}

let instance: MaskAddition | undefined;

/** Returns this thread's instance, creating it on first use. */
export function maskAddition(): MaskAddition {
	instance ??= instantiate();
	return instance;
}

function instantiate(): MaskAddition {
	const wasm = wasmInstance<WasmExports>(MASK_ADDITION_KERNEL);
	const { buffer } = wasm.memory;
	const total = new Uint8Array(buffer, wasm.totalAt.value, wasm.blockBytes.value);
	const stream = new Uint8Array(buffer, wasm.streamAt.value, wasm.blockBytes.value);
	const { add16, subtract16, add32, subtract32 } = wasm;
	return {
		total,
		stream,
		add16,
		subtract16,
		add32,
		subtract32,
		wipe: () => {
			total.fill(0);
			stream.fill(0);
		},
	};
}
