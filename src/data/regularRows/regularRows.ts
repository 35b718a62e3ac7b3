/**
 * Finds runs of regular rows in delimited text, which a scan need not read byte by byte. A regular row is one line
 * that ends in LF or CRLF, has the expected number of cells and some value, and has quotes only around whole cells.
 */
import { wasmInstance } from "#crypto/kernels/wasmModule.ts";
import { REGULAR_ROWS_KERNEL } from "./regularRowsBytes.ts";

interface Exports {
	readonly memory: { readonly buffer: ArrayBuffer };
	readonly pass: (start: number, end: number, separator: number, quote: number, cells: number) => number;
}

export interface RegularRun {
	/** The offset at which the next row begins. */
	readonly end: number;
	readonly rows: number;
	/** The rows that end in CRLF. */
	readonly pairs: number;
}

/** Less than the limit on a line, so no regular row exceeds that. */
export const MAX_TEXT_BYTES = 2 ** 20;
const TEXT_AT = 16;

/** All scans of a thread share it. */
let kernel: Exports | undefined;

/**
 * Returns a function that finds the run from a row's first byte on. It is valid until the next call.
 * @param text at most {@link MAX_TEXT_BYTES}
 * @param layout its separator is a comma, a semicolon, a tab or a pipe
 */
export function regularRunsIn(
	text: Uint8Array,
	layout: { readonly separator: string; readonly cells: number; readonly literalQuotes?: true | undefined },
): (start: number) => RegularRun {
	kernel ??= wasmInstance<Exports>(REGULAR_ROWS_KERNEL);
	const { memory, pass } = kernel;
	new Uint8Array(memory.buffer).set(text, TEXT_AT);

	const counts = new Int32Array(memory.buffer, 0, 2);
	const separator = layout.separator.charCodeAt(0);
	const quote = (layout.literalQuotes ? "\n" : '"').charCodeAt(0);
	return (start) => {
		const end = pass(TEXT_AT + start, TEXT_AT + text.length, separator, quote, layout.cells) - TEXT_AT;
		return { end, rows: counts[0]!, pairs: counts[1]! };
	};
}
