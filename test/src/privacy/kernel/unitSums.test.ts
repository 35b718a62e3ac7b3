/** The dense and the sparse form of a sum over units, against the plain definition in the kernel's README. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { SparseVector } from "#src/privacy/kernel/sparseUnits.ts";
import { canClip, clippedSum, type UnitVectors } from "#src/privacy/kernel/unitSums.ts";

const STEPS = 2 ** 36;

type Term = readonly [index: number, value: number] | "throw";
/** Each unit's rows, and each row's terms. */
type Units = readonly (readonly (readonly Term[])[])[];

const usual = fc.double({ min: -3, max: 3, noNaN: true });
const value = fc.oneof({ weight: 30, arbitrary: usual }, { weight: 1, arbitrary: fc.double() });
const index = fc.oneof(
	{ weight: 10, arbitrary: fc.integer({ min: -1, max: 20 }) },
	{ weight: 1, arbitrary: fc.constantFrom(0.5, Number.NaN, 2 ** 32, 2 ** 32 + 1, -(2 ** 31), Infinity) },
);
const term = fc.oneof(
	{ weight: 200, arbitrary: fc.tuple(index, value) },
	{ weight: 1, arbitrary: fc.constant("throw" as const) },
);
const unit = fc.array(fc.array(term, { maxLength: 40, size: "max" }), { minLength: 1, maxLength: 3 });
const sum = fc.record({ length: fc.integer({ min: 0, max: 20 }), bound: fc.constantFrom(1e-3, 1, 50) });

function addTerms(terms: readonly Term[], add: (index: number, value: number) => void): void {
	for (const one of terms) {
		if (one === "throw") throw new Error("a record's secret");
		add(...one);
	}
}

function writeMean(rows: Units[number], vector: Float64Array): void {
	for (const terms of rows)
		addTerms(terms, (at, term) => {
			vector[at]! += term;
		});
	for (let i = 0; i < vector.length; i++) vector[i]! *= 1 / rows.length;
}

function sumPlainly(length: number, bound: number, units: Units): number[] {
	const totals = Array<number>(length).fill(0);
	for (const rows of units.filter((own) => !own.flat().includes("throw"))) {
		const vector = new Float64Array(length);
		writeMean(rows, vector);
		const norm = Math.sqrt(vector.reduce((squares, one) => squares + one * one, 0));
		if (!Number.isFinite(norm)) continue;
		for (const [i, one] of vector.entries()) totals[i]! += Math.round((one * STEPS) / Math.max(bound, norm));
	}
	return totals.map((total) => (total / STEPS) * bound);
}

function listStarts(units: Units): Uint32Array {
	let rows = 0;
	const ends = units.map(({ length }) => {
		rows += length;
		return rows;
	});
	return Uint32Array.of(0, ...ends);
}

const FORMS: Record<string, (units: Units) => UnitVectors> = {
	dense: (units) => (start, end, vector) => writeMean(units.flat().slice(start, end), vector),
	sparse: (units) => ({
		addRow: (row, vector) => addTerms(units.flat()[row]!, (...one) => vector.add(...one)),
	}),
};

describe.each(Object.entries(FORMS))("a %s sum", (_, vectorsOf) => {
	it("equals the definition, with repeated, unknown and non-finite terms", async () => {
		await fc.assert(
			fc.property(sum, fc.array(unit, { maxLength: 6 }), ({ length, bound }, units) => {
				const totals = clippedSum({ length, bound }, listStarts(units), vectorsOf(units));
				expect(totals).toHaveLength(length);
				// Another order of the squares can move a unit by one step.
				for (const [i, expected] of sumPlainly(length, bound, units).entries())
					expect(Math.abs(totals[i]! - expected)).toBeLessThanOrEqual((1.01 * units.length * bound) / STEPS);
			}),
		);
	});

	it("moves by at most the bound when any unit is removed", async () => {
		const units = fc.array(unit, { minLength: 1, maxLength: 6 });
		await fc.assert(
			fc.property(sum, units, fc.nat(), (shape, all, place) => {
				const [among, without] = [all, all.toSpliced(place % all.length, 1)].map((some) =>
					clippedSum(shape, listStarts(some), vectorsOf(some)),
				);
				const distance = Math.hypot(...among!.map((total, i) => total - without![i]!));
				expect(distance).toBeLessThanOrEqual(shape.bound * (1 + 2 ** -20));
			}),
		);
	});

	it("leaves nothing for the next sum, whatever its length", () => {
		const full: Units = [[Array.from({ length: 30 }, (_, i) => [i, 1] as const)]];
		const one: Units = [[[[0, 5]]]];
		for (const length of [1, 3, 9, 17, 29]) {
			clippedSum({ length: 30, bound: 1 }, listStarts(full), vectorsOf(full));
			const totals = clippedSum({ length, bound: 1 }, listStarts(one), vectorsOf(one));
			expect([...totals]).toEqual([1, ...Array(length - 1).fill(0)]);
		}
	});
});

it("adds more units than one double holds exactly, in both forms", () => {
	const starts = Uint32Array.from({ length: 2 ** 18 + 2 }, (_, row) => row);
	const step = 1 - 1 / STEPS;
	const forms: UnitVectors[] = [
		(_start, _end, vector) => vector.fill(step),
		{ addRow: (_, vector) => vector.add(0, step) },
	];
	const exact = Number((2n ** 18n + 1n) * (2n ** 36n - 1n)) / STEPS;
	for (const vectors of forms) expect(clippedSum({ length: 1, bound: 1 }, starts, vectors)[0]).toBe(exact);
});

it("gives a function no way to the totals through the vector that it keeps", () => {
	const starts = Uint32Array.of(0, 1, 2);
	let whole: Float64Array | undefined;
	const dense = clippedSum({ length: 2, bound: 1 }, starts, (_start, _end, vector) => {
		whole ??= new Float64Array(vector.buffer);
		whole.fill(0)[1] = 100;
	});
	let kept: SparseVector | undefined;
	const sparse = clippedSum({ length: 2, bound: 1 }, starts, {
		addRow(_, vector) {
			kept ??= vector;
			kept.add(1, 100);
		},
	});
	whole!.fill(7);
	kept!.add(0, 7);
	expect([[...dense], [...sparse]]).toEqual([
		[0, 2],
		[0, 2],
	]);
	expect(Reflect.ownKeys(kept!)).toEqual([]);
});

it("keeps a sum apart from one that its function starts", () => {
	const inner = () =>
		clippedSum({ length: 20_000, bound: 1 }, Uint32Array.of(0, 1), (_s, _e, v) => v.fill(1));
	const totals = clippedSum({ length: 2, bound: 1 }, Uint32Array.of(0, 1, 2), (_start, _end, vector) => {
		vector[0] = 9;
		inner();
	});
	expect([...totals]).toEqual([2, 0]);
});

it("refuses a vector that does not fit in the kernel's memory", () => {
	expect([2 ** 26, 2 ** 26 + 1].map((length) => canClip({ length, bound: 1 }))).toEqual([true, false]);
});
