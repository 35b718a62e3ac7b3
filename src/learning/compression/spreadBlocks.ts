/** The blocks of a rotation's second pass, each of which takes short runs of values from the whole vector. */
import { releaseMemory } from "#crypto/encoding/releaseMemory.ts";

export const BLOCK_VALUES = 2 ** 14;
/** Neighboring blocks share cache lines, so they are copied together, this many consecutive values at a time. */
const SPAN_VALUES = 32;
/** The distance between the copies of two blocks. At a power of two, they would compete for the same cache sets. */
const PITCH_VALUES = BLOCK_VALUES + 16;

/**
 * Rewrites each block in turn. Run r of block b is run `r * blocks + b` of the vector.
 * @param words a whole number of blocks
 * @param room holds the block while `change` runs
 */
export function changeSpreadBlocks(
	words: Int32Array,
	room: Int32Array,
	change: (block: number) => void,
): void {
	const count = words.length / BLOCK_VALUES;
	const run = chooseRunLength(words.length);
	const together = Math.min(count, SPAN_VALUES / run);
	const copies = new Int32Array(together * PITCH_VALUES);

	for (let first = 0; first < count; first += together) {
		const blocks = Math.min(together, count - first);
		const spans = words.subarray(first * run);
		gather(spans, copies, run, run * count, run * blocks);
		for (let i = 0; i < blocks; i++) {
			const copy = copies.subarray(i * PITCH_VALUES, i * PITCH_VALUES + BLOCK_VALUES);
			room.set(copy);
			change(first + i);
			copy.set(room);
		}
		scatter(copies, spans, run, run * count, run * blocks);
	}
	releaseMemory(new Uint8Array(copies.fill(0).buffer));
}

/**
 * Returns how many neighbors a block of the second pass takes at a time. Longer runs use the cache better, but the block
 * must have at least four from every block of the first pass, so that all get about the same share of the norm.
 */
function chooseRunLength(length: number): number {
	let run = 16;
	while (run > 1 && 4 * run * length > BLOCK_VALUES * BLOCK_VALUES) run /= 2;
	return run;
}

/** Copies four spans at a time, for the reason given in values.ts. @param stride the distance between two spans */
function gather(spans: Int32Array, copies: Int32Array, run: number, stride: number, span: number): void {
	const shift = 31 - Math.clz32(run);
	for (let at = 0, start = 0; at < BLOCK_VALUES; at += 4 * run, start += 4 * stride)
		for (let i = 0; i < span; i++) {
			const to = (i >> shift) * PITCH_VALUES + at + (i & (run - 1));
			const from = start + i;
			copies[to] = spans[from]!;
			copies[to + run] = spans[from + stride]!;
			copies[to + 2 * run] = spans[from + 2 * stride]!;
			copies[to + 3 * run] = spans[from + 3 * stride]!;
		}
}

function scatter(copies: Int32Array, spans: Int32Array, run: number, stride: number, span: number): void {
	const shift = 31 - Math.clz32(run);
	for (let at = 0, start = 0; at < BLOCK_VALUES; at += 4 * run, start += 4 * stride)
		for (let i = 0; i < span; i++) {
			const from = (i >> shift) * PITCH_VALUES + at + (i & (run - 1));
			const to = start + i;
			spans[to] = copies[from]!;
			spans[to + stride] = copies[from + run]!;
			spans[to + 2 * stride] = copies[from + 2 * run]!;
			spans[to + 3 * stride] = copies[from + 3 * run]!;
		}
}
