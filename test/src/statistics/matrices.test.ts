import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { mapEigenvalues, symmetricEigen } from "#src/statistics/eigen.ts";
import {
	addOuterProduct,
	cholesky,
	identity,
	invertPositiveDefinite,
	multiply,
	multiplyVector,
	packedLength,
	packUpper,
	sandwich,
	transpose,
	unpackUpper,
} from "#src/statistics/matrices.ts";

const of = (...entries: number[]) => Float64Array.from(entries);

function distance(one: Float64Array, other: Float64Array): number {
	return one.reduce((largest, entry, at) => Math.max(largest, Math.abs(entry - other[at]!)), 0);
}

describe("matrices", () => {
	const wide = of(1, 2, 3, 4, 5, 6);
	const definite = of(4, 12, -16, 12, 37, -43, -16, -43, 98);

	it("multiply in any shape", () => {
		expect(multiply(wide, transpose(wide, 3), 3)).toEqual(of(14, 32, 32, 77));
		expect(multiplyVector(wide, of(1, 0, -1))).toEqual(of(-2, -2));
		expect(sandwich(of(1, 0, 0, 0, 1, 1), definite)).toEqual(of(4, -4, -4, 49));
	});

	it("pack their upper triangle", () => {
		expect(packUpper(definite)).toEqual(of(4, 12, -16, 37, -43, 98));
		expect(unpackUpper(packUpper(definite))).toEqual(definite);
		const packed = of(9, 1, 1, 1);
		addOuterProduct(packed, of(2, 3), 10, 1);
		expect(packed).toEqual(of(9, 41, 61, 91));
	});

	it("factor and invert if they are positive definite", () => {
		expect(cholesky(definite)).toEqual(of(2, 0, 0, 6, 1, 0, -8, 5, 3));
		expect(distance(multiply(invertPositiveDefinite(definite)!, definite), identity(3))).toBeLessThan(1e-12);
		for (const corner of [1, 0.5, Number.NaN, Number.POSITIVE_INFINITY])
			expect(invertPositiveDefinite(of(1, 1, 1, corner))).toBeUndefined();
		expect(cholesky(of(1, 1, 1, 1 + 1e-9), 1e-10)).toBeDefined();
		expect(cholesky(of(1, 1, 1, 1 + 1e-9), 1e-8)).toBeUndefined();
	});
});

describe("the eigendecomposition", () => {
	it("finds the known spectrum of the matrix min(i, j)", () => {
		const size = 60;
		const matrix = identity(size).map((_, at) => 1 + Math.min(at % size, Math.floor(at / size)));
		const { values } = symmetricEigen(matrix);
		const expected = values.map((_, k) => 0.25 / Math.sin(((2 * k + 1) * Math.PI) / (4 * size + 2)) ** 2);
		expect(distance(values, expected)).toBeLessThan(1e-14 * expected[0]!);
	});

	it("rebuilds any matrix from orthonormal vectors, at any mix of scales", async () => {
		const entries = [
			fc.constantFrom(0, 0, 1),
			fc.integer({ min: -9, max: 9 }),
			fc.double({ min: -1e300, max: 1e300, noNaN: true }),
		];
		const packed = fc
			.tuple(fc.integer({ min: 0, max: 12 }), fc.constantFrom(...entries))
			.chain(([size, entry]) =>
				fc.array(entry, { minLength: packedLength(size), maxLength: packedLength(size) }),
			);
		const property = fc.property(packed, (upper) => {
			const matrix = unpackUpper(of(...upper));
			const eigen = symmetricEigen(matrix);
			const { values, vectors } = eigen;
			const tolerance = 1e-13 * Math.max(1e-300, ...upper.map(Math.abs));
			expect(
				distance(
					mapEigenvalues(eigen, (value) => value),
					matrix,
				),
			).toBeLessThan(tolerance);
			expect(distance(multiply(vectors, transpose(vectors)), identity(values.length))).toBeLessThan(1e-13);
			expect(values.every((value, rank) => rank === 0 || value <= values[rank - 1]!)).toBe(true);
		});
		await fc.assert(property, { seed: 31, numRuns: 300 });
	});

	it.each([Number.NaN, Number.POSITIVE_INFINITY])("returns NaN for an entry of %d", (entry) => {
		const { values, vectors } = symmetricEigen(of(1, entry, entry, 1));
		expect([...values, ...vectors].every(Number.isNaN)).toBe(true);
	});
});
