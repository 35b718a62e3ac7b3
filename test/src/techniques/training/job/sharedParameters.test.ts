import * as fc from "fast-check";
import { expect, test } from "vitest";
import { valuesOf, whole } from "#src/privacy/values.ts";
import {
	placedValues,
	placeShared,
	sharedValues,
	takeShared,
} from "#src/techniques/training/job/sharedParameters.ts";

test("lazy shared values equal the copied ones, in any block", async () => {
	const edges = fc.uniqueArray(fc.nat(40), { minLength: 2 });
	const property = fc.property(edges, fc.nat(40), fc.nat(40), (drawn, a, b) => {
		const sorted = drawn.toSorted((x, y) => x - y);
		const ranges = sorted.flatMap((to, i) => (i % 2 === 1 ? [[sorted[i - 1]!, to] as const] : []));
		const shared = { ranges, of: 40, count: ranges.reduce((sum, [from, to]) => sum + to - from, 0) };
		const full = Float64Array.from({ length: 40 }, (_, i) => i + 1);
		const taken = takeShared(shared, full) as Float64Array;
		expect(whole(sharedValues(shared, valuesOf(full)))).toEqual(taken);

		const [from, to] = [Math.min(a, b), Math.max(a, b)];
		const block = new Float64Array(to - from).fill(Number.NaN);
		placedValues(shared, valuesOf(taken)).read(from, block);
		expect(block).toEqual(placeShared(shared, taken).slice(from, to));
	});
	await fc.assert(property, { seed: 1 });
});
