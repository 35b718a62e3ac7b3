/** test/vectors/computing-on-shares, written by Python. */
import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { FIELDS } from "#crypto/mpc/fields/field.ts";
import { setsWith } from "#crypto/mpc/fields/setKeys.ts";

type Integers = readonly (string | number)[];

interface FieldVectors {
	readonly a: Integers;
	readonly b: Integers;
	readonly sums: Integers;
	readonly differences: Integers;
	readonly products: Integers;
	readonly encodedA: string;
	readonly matrices: Readonly<
		Record<"left" | "right" | "product", Integers> & Record<"rows" | "inner" | "columns", number>
	>;
	readonly interpolation: {
		readonly points: readonly number[];
		readonly values: Integers;
		readonly x: string;
		readonly weights: Integers;
		readonly value: string;
	};
	readonly expansion: { readonly key: string; readonly counter: number; readonly elements: Integers };
}

const file = new URL("../../../vectors/computing-on-shares/vectors.json", import.meta.url);
const vectors = JSON.parse(readFileSync(file, "utf8")) as Readonly<Record<"p61" | "p127", FieldVectors>> & {
	readonly sets: readonly {
		readonly parties: number;
		readonly threshold: number;
		readonly sets: readonly (readonly number[])[];
	}[];
};

describe.each(["p61", "p127"] as const)("the vectors of %s", (name) => {
	const field = FIELDS[name];
	const given = vectors[name];
	const elements = (integers: Integers) => field.fromIntegers(integers.map(BigInt));

	test("add, subtract, multiply and encode", () => {
		const [a, b] = [elements(given.a), elements(given.b)];
		expect(field.add(a, b)).toEqual(elements(given.sums));
		expect(field.subtract(a, b)).toEqual(elements(given.differences));
		expect(field.multiply(a, b)).toEqual(elements(given.products));
		expect(Buffer.from(field.encode(a)).toString("hex")).toBe(given.encodedA);
		expect(field.decode(Buffer.from(given.encodedA, "hex"), given.a.length)).toEqual(a);
	});

	test("multiply matrices", () => {
		const { left, right, rows, inner, columns, product } = given.matrices;
		expect(field.matmul(elements(left), elements(right), rows, inner, columns)).toEqual(elements(product));
	});

	test("interpolate", () => {
		const { points, values, x, weights, value } = given.interpolation;
		expect(field.weightsAt(BigInt(x), points)).toEqual(weights.map(BigInt));
		const combined = field.combine(
			values.map((one) => elements([one])),
			weights.map(BigInt),
		);
		expect(combined).toEqual(elements([value]));
	});

	test("expand a key", () => {
		const { key, counter, elements: expanded } = given.expansion;
		expect(field.expand(Buffer.from(key, "hex"), counter, expanded.length)).toEqual(elements(expanded));
	});
});

test("sets with a key are in the order of the vectors", () => {
	for (const { parties, threshold, sets } of vectors.sets)
		for (let party = 0; party < parties; party++)
			expect(setsWith(party, { parties, threshold })).toEqual(sets.filter((set) => set.includes(party)));
});
