/** Binds maskAddition.wat, one instance per thread. Calls are synchronous, so they never overlap. */

import { MASK_ADDITION_KERNEL } from "../kernels/maskAdditionBytes.ts";
import { type WasmGlobal, wasmInstance } from "../kernels/wasmModule.ts";
import { once } from "../once.ts";

/** The widths of values that the kernel adds in their packed form. */
export type LaneBits = 16 | 32 | 64;
export type MaskOperation = `${"add" | "subtract"}${LaneBits}`;
/** Each function adds the stream to the total or subtracts it, over at most one block. */
type Operations = Readonly<Record<MaskOperation, (countBytes: number) => void>>;

interface WasmExports extends Operations {
	readonly memory: { readonly buffer: ArrayBuffer };
	readonly blockBytes: WasmGlobal;
	readonly totalAt: WasmGlobal;
	readonly streamAt: WasmGlobal;
}

export interface MaskAddition extends Operations {
	readonly total: Uint8Array;
	readonly stream: Uint8Array;
	/** Zeroes both buffers, so that no masks or masked values remain in memory. */
	wipe(): void;
}

/** Returns this thread's instance, creating it on first use. */
export const maskAddition = once<MaskAddition>(instantiate);

function instantiate(): MaskAddition {
	const { memory, blockBytes, totalAt, streamAt, ...operations } =
		wasmInstance<WasmExports>(MASK_ADDITION_KERNEL);
	const total = new Uint8Array(memory.buffer, totalAt.value, blockBytes.value);
	const stream = new Uint8Array(memory.buffer, streamAt.value, blockBytes.value);
	return {
		...operations,
		total,
		stream,
		wipe: () => {
			total.fill(0);
			stream.fill(0);
		},
	};
}
