/** Bindings and memory views for residues.wat, which does arithmetic modulo the BFV primes. */

import { RESIDUES_KERNEL } from "../../kernels/residuesBytes.ts";
import { type WasmGlobal, wasmInstance } from "../../kernels/wasmModule.ts";

interface Exports {
	readonly memory: { readonly buffer: ArrayBuffer };
	readonly elementsAt: WasmGlobal;
	readonly residuesAt: WasmGlobal;
	readonly sumsAt: WasmGlobal;
	readonly polynomialAt: WasmGlobal;
	reduce(count: number, bytes: number, prime: bigint, inverse: number, ratio: number): void;
	scale(count: number, bytes: number, factor: bigint, ratio: number, prime: bigint, inverse: number): void;
	wraps(count: number, bytes: number): void;
	accumulate(
		count: number,
		factor: bigint,
		ratio: number,
		rest: number,
		prime: bigint,
		inverse: number,
	): void;
}

/** The maximum number of elements per call. */
export const MAX_ELEMENTS = 8192;

export interface ResidueKernel {
	readonly kernel: Exports;
	/** Up to two words each. */
	readonly elements: BigUint64Array;
	readonly residues: BigUint64Array;
	readonly sums: Float64Array;
	readonly polynomial: BigUint64Array;
}

let started: ResidueKernel | undefined;

/** Returns this thread's kernel instance. */
export function residueKernel(): ResidueKernel {
	if (started !== undefined) return started;
	const kernel = wasmInstance<Exports>(RESIDUES_KERNEL);
	const { buffer } = kernel.memory;
	started = {
		kernel,
		elements: new BigUint64Array(buffer, kernel.elementsAt.value, 2 * MAX_ELEMENTS),
		residues: new BigUint64Array(buffer, kernel.residuesAt.value, MAX_ELEMENTS),
		sums: new Float64Array(buffer, kernel.sumsAt.value, MAX_ELEMENTS),
		polynomial: new BigUint64Array(buffer, kernel.polynomialAt.value, MAX_ELEMENTS),
	};
	return started;
}
