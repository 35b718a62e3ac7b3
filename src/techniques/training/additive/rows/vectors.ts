/** An instance of vectors.wat, and the layout of its memory. */
import { growMemory, type WasmMemory } from "#crypto/kernels/wasmMemory.ts";
import { wasmInstance } from "#crypto/kernels/wasmModule.ts";
import { ROW_VECTORS_KERNEL } from "./vectorsBytes.ts";

/** vectors.wat documents what each function reads and writes. */
interface Exports {
	readonly memory: WasmMemory;
	map(planAt: number): void;
	multiply(leftAt: number, leftBytes: number, rightAt: number, rightBytes: number, outAt: number): void;
	square(at: number, bytes: number, outAt: number): void;
}

/** The kernel combines whole strips of this many values. */
export const STRIP = 8;

export function roundToStrips(length: number): number {
	return STRIP * Math.ceil(length / STRIP);
}

/** Assigns addresses, and then creates the instance whose memory holds them all. */
export class Layout {
	#sizeBytes = 0;

	/** Returns the address of this many doubles. A strip after them is free for what the kernel reads or writes past an end. */
	reserve(length: number): number {
		const at = this.#sizeBytes;
		this.#sizeBytes += 8 * (roundToStrips(length) + STRIP);
		return at;
	}

	instantiate(): { readonly wasm: Exports; readonly buffer: ArrayBuffer } {
		const wasm = wasmInstance<Exports>(ROW_VECTORS_KERNEL);
		return { wasm, buffer: growMemory(wasm.memory, this.#sizeBytes) };
	}
}
