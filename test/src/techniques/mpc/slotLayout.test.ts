/** Products of matrices laid out in vectors, with numbers in the clear in place of ciphertexts. */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { layoutOf, type ProductGroup } from "#src/techniques/mpc/execution/pairs/slotLayout.ts";

/** What a party that encrypts `theirs` and one that multiplies by `own` come to together. */
function carriedOut(group: ProductGroup, theirs: Factors, own: Factors, slots: number): number[] {
	const totals = new Array<number>(group.count * group.rows * group.columns).fill(0);
	for (const { vectors, replies, order } of layoutOf(group, slots)) {
		for (const { places } of vectors) expect(places().length).toBeLessThanOrEqual(slots);
		const results = replies.flatMap(({ terms, slots: used, neighbours }) => {
			const sums = new Array<number>(used).fill(0);
			for (const [vector, { side, places }] of terms) {
				const encrypted = vectors[vector]!;
				const [a, b] = [encrypted.places(), places()];
				for (let i = 0; i < used; i++)
					sums[i]! += (theirs[encrypted.side][a[i]!] ?? 0) * (own[side][b[i]!] ?? 0);
			}
			return Array.from({ length: used / neighbours }, (_, i) =>
				sums.slice(i * neighbours, (i + 1) * neighbours).reduce((sum, one) => sum + one),
			);
		});
		for (const [i, place] of order().entries()) totals[i]! += results[place]!;
	}
	return totals;
}

interface Factors {
	readonly left: readonly number[];
	readonly right: readonly number[];
}

it("gives both cross products of matrices of any size", async () => {
	const size = fc.integer({ min: 1, max: 7 });
	await fc.assert(
		fc.property(size, size, size, size, fc.constantFrom(4, 16, 64), (count, rows, inner, columns, slots) => {
			const group = { count, rows, inner, columns, isSquare: false };
			const numbers = (length: number, seed: number) =>
				Array.from({ length }, (_, i) => ((i * 31 + seed * 17) % 23) - 11);
			const factors = (seed: number): Factors => ({
				left: numbers(count * rows * inner, seed),
				right: numbers(count * inner * columns, seed + 2),
			});
			const [theirs, own] = [factors(1), factors(2)];
			const expected = Array.from({ length: count * rows * columns }, (_, place) => {
				const [line, column] = [Math.floor(place / columns), place % columns];
				let sum = 0;
				for (let k = 0; k < inner; k++) {
					const [left, right] = [line * inner + k, (Math.floor(line / rows) * inner + k) * columns + column];
					sum += theirs.left[left]! * own.right[right]! + own.left[left]! * theirs.right[right]!;
				}
				return sum;
			});
			expect(carriedOut(group, theirs, own, slots)).toEqual(expected);
		}),
		{ numRuns: 300 },
	);
});

it.each([
	{ size: "many small ones", count: 36, rows: 31, inner: 31, columns: 31, vectors: 31, replies: 5 },
	{ size: "a long one", count: 1, rows: 31, inner: 10_000, columns: 31, vectors: 38, replies: 31 },
])("sends vectors of matrices once for several replies: $size", ({ vectors, replies, size: _, ...group }) => {
	for (const pass of layoutOf({ ...group, isSquare: false }, 8192))
		expect([pass.vectors.length, pass.replies.length]).toEqual([vectors, replies]);
});
