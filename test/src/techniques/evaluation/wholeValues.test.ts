import { expect, it } from "vitest";
import { wholeValues } from "#src/techniques/evaluation/networkEffects.ts";

it.each<[string, number[], number[] | undefined]>([
	["0 and 1", [0, 0.001, 0.002, 0.4, 0.985, 0.999, 1.001], [0, 1]],
	["a rare 1", [0.00006, 0.0001, 0.0002, 0.0002, 0.0003, 0.0003, 0.0004], [0, 1]],
	["a rare 0", [0.9998, 0.9999, 1, 1.0001, 1.0002, 1.0003, 1.0004], [0, 1]],
	["a small count", [1, 1.01, 1.98, 2.02, 2.6, 3.99, 5.2], [1, 2, 3, 4, 5]],
	["small fractions", [0.001, 0.005, 0.01, 0.015, 0.02, 0.03, 0.04], undefined],
	["a measurement", [1.2, 2.3, 3.01, 3.7, 4.4, 5.1, 7.6], undefined],
	["amounts that are mostly zero", [0, 0.001, 0.002, 0.003, 0.004, 20.5, 32], undefined],
	["no quantiles", [], undefined],
])("finds the whole values of %s", (_, quantiles, values) => {
	expect(wholeValues(quantiles, [0, quantiles.some((value) => value > 16) ? 64 : 16])).toEqual(values);
});
