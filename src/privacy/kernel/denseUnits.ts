/** Clips and adds units whose vectors are written in full, with the SIMD instructions of denseUnits.wat. */
import { growMemory, type WasmMemory } from "#crypto/kernels/wasmMemory.ts";
import { wasmInstance } from "#crypto/kernels/wasmModule.ts";
import { addTerms } from "../../statistics/exactSummation.ts";
import type { Clipper, UnitSum } from "./clipper.ts";
import { DENSE_UNITS_KERNEL } from "./denseUnitsBytes.ts";

/**
 * Writes the vector of the unit with the rows from `start` up to `end` into `vector`, which holds zeros. The vector must
 * not depend on earlier units.
 */
export type WriteUnit = (start: number, end: number, vector: Float64Array) => void;

interface Exports {
	readonly memory: WasmMemory;
	readonly totals: WasmMemory;
	addClipped(bytes: number, bound: number, steps: number): void;
	takeTotals(bytes: number): void;
}

const STRIDE_BYTES = 64;
/** WebAssembly memory cannot shrink, so a larger instance is not used again. */
const MAX_IDLE_BYTES = 4 * 2 ** 20;

/** An instance that no sum is using. Its totals are zeros. */
let idle: Exports | undefined;

/**
 * The totals lie in another memory than the vector that `write` gets, so it cannot reach them.
 * @param steps the length of a clipped vector in the totals
 */
export function openDenseClipper({ length, bound }: UnitSum, steps: number, write: WriteUnit): Clipper {
	const wasm = idle ?? wasmInstance<Exports>(DENSE_UNITS_KERNEL);
	idle = undefined;
	const bytes = STRIDE_BYTES * Math.max(1, Math.ceil((8 * length) / STRIDE_BYTES));
	const buffer = growMemory(wasm.memory, bytes);
	growMemory(wasm.totals, bytes);
	const [vector, padded] = [
		new Float64Array(buffer, 0, length),
		new Float64Array(buffer, 0, bytes / 8).fill(0),
	];
	const { addClipped } = wasm;
	return {
		add(start, end) {
			try {
				write(start, end, vector);
			} catch {
				// The error and its text may depend on the unit.
				padded.fill(0);
			}
			addClipped(bytes, bound, steps);
		},
		moveTotals(sums) {
			wasm.takeTotals(bytes);
			addTerms(sums, vector);
			padded.fill(0);
		},
		close() {
			if (buffer.byteLength <= MAX_IDLE_BYTES) idle = wasm;
		},
	};
}
