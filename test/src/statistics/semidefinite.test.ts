import { expect, it } from "vitest";
import { mapEigenvalues, symmetricEigen } from "#src/statistics/eigen.ts";
import { identity, packUpper } from "#src/statistics/matrices.ts";
import { expandFactors, followCentralPath } from "#src/statistics/semidefinite.ts";

const diagonal = (...entries: number[]) =>
	identity(entries.length).map((one, at) => one * entries[at % entries.length]!);
const closeTo = (matrix: Iterable<number>) => [...matrix].map((entry) => expect.closeTo(entry, 7));

it("finds the nearest positive semidefinite matrix, which has the negative eigenvalues raised to 0", () => {
	const target = Float64Array.of(1, 3, 0, 3, 2, -1, 0, -1, 4);
	const distance = {
		center: packUpper(target),
		gradient: new Float64Array(6),
		hessian: diagonal(1, 2, 2, 1, 2, 1),
	};
	const { factors } = followCentralPath(distance, [identity(3)], [10, 1e-10]);
	const nearest = mapEigenvalues(symmetricEigen(target), (value) => Math.max(value, 0));
	expect([...expandFactors(factors)[0]!]).toEqual(closeTo(nearest));
});

it("finds a minimum on the boundary, where only the boundary's curvature makes it one", () => {
	const saddle = {
		center: Float64Array.of(1, 0, 0),
		gradient: Float64Array.of(0, 0, 1),
		hessian: diagonal(5, -1, 0),
	};
	const { factors, isComplete } = followCentralPath(saddle, [Float64Array.of(1, 0, 0.1, 0.1)], [0.01, 1e-10]);
	expect(isComplete).toBe(true);
	expect([...expandFactors(factors)[0]!]).toEqual(closeTo([1, 0, 0, 0]));
});

it("gives up on a function without a minimum", () => {
	const concave = { center: Float64Array.of(0), gradient: Float64Array.of(-1), hessian: Float64Array.of(-1) };
	expect(followCentralPath(concave, [identity(1)], [1, 1e-10]).isComplete).toBe(false);
});
