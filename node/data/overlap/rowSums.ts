/** Tells whether two versions of a table differ in only a few rows, from sums of their keyed row digests. */
import { z } from "zod";
import type { Sketch } from "./sketch.ts";

/** Each row's digest is added to one of so many sums. */
const SUMS = 256;
/** Unrelated tables differ in all sums, which counts as half as many rows. */
const MAX_COUNTED = 100;

export const rowSumsSchema = z.strictObject({ rows: z.int(), sums: z.array(z.int()) });
export type RowSums = z.infer<typeof rowSumsSchema>;

/** @param parts each with its content digest, which is `COLUMNS/ROWS/SUM` */
export function sumRows(parts: readonly { readonly content: string; readonly sketch: Sketch }[]): RowSums {
	const sums = new Uint32Array(SUMS);
	let rows = 0;
	for (const { content, sketch } of parts) {
		const [, size, contentSum] = content.split("/").map(Number);
		rows += size!;
		// A large table keeps only a sample, which shows many changes. The content's sum shows that there is any.
		for (const digest of sketch.allDigests ?? [...sketch.digests, contentSum!])
			sums[digest % SUMS]! += Math.floor(digest / SUMS);
	}
	return { rows, sums: [...sums] };
}

/** Returns a lower bound on the rows that were added, removed or edited. It is 0 only for the same rows. */
export function countChangedRows(one: RowSums, other: RowSums): number {
	const growth = Math.abs(one.rows - other.rows);
	const differing = one.sums.filter((sum, at) => sum !== other.sums[at]).length;
	// An edited row leaves one sum, and enters another.
	return Math.max(growth, Math.ceil((differing + growth) / 2));
}

export function differInFewRows(one: RowSums, other: RowSums, few: number): boolean {
	const changed = countChangedRows(one, other);
	return changed > 0 && changed < Math.min(few, MAX_COUNTED);
}
