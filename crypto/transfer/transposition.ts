/** Bit matrix transposition, using transposition.wat. */

import { TRANSPOSITION_KERNEL } from "../kernels/transpositionBytes.ts";
import { type WasmGlobal, wasmInstance } from "../kernels/wasmModule.ts";

const wasm = wasmInstance<{
	readonly memory: { readonly buffer: ArrayBuffer };
	readonly columnsAt: WasmGlobal;
	readonly rowsAt: WasmGlobal;
	readonly columnBytes: WasmGlobal;
	transpose(parts: number): void;
}>(TRANSPOSITION_KERNEL);
/** Words of each column that are processed per call. */
const PIECE_WORDS = wasm.columnBytes.value / 4;
const MAX_COLUMNS = 512;
const [columnsAt, rowsAt] = [wasm.columnsAt, wasm.rowsAt].map(
	({ value }) => new Int32Array(wasm.memory.buffer, value, MAX_COLUMNS * PIECE_WORDS),
) as [Int32Array, Int32Array];

/**
 * @param columns consecutive columns of `words` 32-bit words each
 * @param count the number of columns, a multiple of 32 up to {@link MAX_COLUMNS}
 * @returns 32 * `words` rows of `count` bits
 */
export function rowsFromColumns(columns: Int32Array, words: number, count: number): Int32Array {
	const rows = new Int32Array(count * words);
	for (let first = 0; first < words; first += PIECE_WORDS) {
		const some = Math.min(PIECE_WORDS, words - first);
		for (let column = 0; column < count; column++) {
			const from = column * words + first;
			columnsAt.set(columns.subarray(from, from + some), column * PIECE_WORDS);
		}
		wasm.transpose(count / 32);
		rows.set(rowsAt.subarray(0, count * some), first * count);
	}
	columnsAt.fill(0);
	rowsAt.fill(0);
	return rows;
}
