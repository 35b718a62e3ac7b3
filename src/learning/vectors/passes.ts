/** SIMD passes over all parameters (passes.wat). As plain loops they would take a fifth of a dense step. */

import { type WasmGlobal, wasmInstance } from "#crypto/kernels/wasmModule.ts";
import { once } from "#crypto/once.ts";
import type { Vector } from "../../privacy/values.ts";
import { PASSES_KERNEL } from "./passesBytes.ts";

interface Exports {
	readonly memory: { readonly buffer: ArrayBuffer };
	readonly blockValues: WasmGlobal;
	finiteSingles(bytes: number): number;
	finiteDoubles(bytes: number): number;
	add(bytes: number): void;
	descend(bytes: number, rate: number): void;
	blend(bytes: number, kept: number, added: number): void;
	descendSingles(bytes: number, rate: number): void;
}

/** Returns this thread's WebAssembly instance, with buffers for one block in each precision. */
export const passes = once<ReturnType<typeof start>>(start);

function start() {
	const wasm = wasmInstance<Exports>(PASSES_KERNEL);
	const doubles = new Float64Array(wasm.memory.buffer, 0, wasm.blockValues.value);
	return { wasm, doubles, singles: new Float32Array(wasm.memory.buffer, doubles.byteLength, doubles.length) };
}

/** sum += terms, in place. @param sum as long as the terms */
export function addTo(sum: Float64Array, terms: Float32Array): void {
	const { wasm, singles, doubles } = passes();
	for (let from = 0; from < sum.length; from += doubles.length) {
		const block = sum.subarray(from, from + doubles.length);
		doubles.set(block);
		singles.set(terms.subarray(from, from + block.length));
		wasm.add(block.length * singles.BYTES_PER_ELEMENT);
		block.set(doubles.subarray(0, block.length));
	}
}

/**
 * next = kept x before + added x terms, for as many values as there are terms.
 * @param next may be `before`
 */
export function blend(
	next: Float32Array,
	kept: number,
	before: Float32Array,
	added: number,
	terms: Float64Array,
): void {
	const { wasm, singles, doubles } = passes();
	for (let from = 0; from < terms.length; from += doubles.length) {
		const block = terms.subarray(from, from + doubles.length);
		doubles.set(block);
		singles.set(before.subarray(from, from + block.length));
		wasm.blend(block.length * singles.BYTES_PER_ELEMENT, kept, added);
		next.set(singles.subarray(0, block.length), from);
	}
}

/** parameters -= rate x sum, in place. @param sum as long as the parameters */
export function descend(parameters: Float32Array, sum: Vector, rate: number): void {
	const { wasm, singles, doubles } = passes();
	const [room, step] =
		sum.BYTES_PER_ELEMENT === 4
			? [new Float32Array(doubles.buffer, 0, singles.length), wasm.descendSingles]
			: [doubles, wasm.descend];
	for (let from = 0; from < parameters.length; from += singles.length) {
		const block = parameters.subarray(from, from + singles.length);
		singles.set(block);
		room.set(sum.subarray(from, from + block.length));
		step(block.byteLength, rate);
		block.set(singles.subarray(0, block.length));
	}
}
