/** Clips and adds units whose vectors are written in full, with the SIMD instructions of denseUnits.wat. */
import { growMemory, type WasmMemory } from "../../../crypto/kernels/wasmMemory.ts";
import { wasmInstance } from "../../../crypto/kernels/wasmModule.ts";
import type { Clipper, UnitSum } from "./clipper.ts";
import { DENSE_UNITS_KERNEL } from "./denseUnitsBytes.ts";

/**
 * Writes the vector of the unit with the rows from `start` up to `end` into `vector`, which holds zeros. The vector must
 * not depend on earlier units.
 */
export type WriteUnit = (start: number, end: number, vector: Float64Array) => void;

interface Exports {
	readonly memory: WasmMemory;
	addClipped(bytes: number, bound: number, steps: number): void;
}

const STRIDE_BYTES = 64;
/** WebAssembly memory cannot shrink, so a larger instance is not used again. */
const MAX_IDLE_BYTES = 4 * 2 ** 20;

/** An instance that no sum is using. Its memory holds zeros. */
let idle: Exports | undefined;

/**
 * `write` gets a vector outside the instance's memory, so it can reach neither the totals nor the copy that is added.
 * @param steps the length of a clipped vector in the totals
 */
export function openDenseClipper({ length, bound }: UnitSum, steps: number, write: WriteUnit): Clipper {
	const wasm = idle ?? wasmInstance<Exports>(DENSE_UNITS_KERNEL);
	idle = undefined;
	const bytes = STRIDE_BYTES * Math.max(1, Math.ceil((8 * length) / STRIDE_BYTES));
	const buffer = growMemory(wasm.memory, 2 * bytes);
	const [copy, totals] = [new Float64Array(buffer, 0, length), new Float64Array(buffer, bytes, length)];
	const vector = new Float64Array(length);
	const { addClipped } = wasm;
	return {
		totals,
		add(start, end) {
			try {
				write(start, end, vector);
				copy.set(vector);
				addClipped(bytes, bound, steps);
			} catch {
				// The error and its text may depend on the unit.
			}
			vector.fill(0);
		},
		close() {
			copy.fill(0);
			totals.fill(0);
			if (buffer.byteLength <= MAX_IDLE_BYTES) idle = wasm;
		},
	};
}
