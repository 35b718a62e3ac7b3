import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { randomBytes } from "#crypto/primitives/random.ts";
import { drawBlind, valuesOf } from "#crypto/psi/blindedFunction.ts";
import { addTo, keyedSums, namesOf } from "#crypto/psi/keyedValues.ts";
import { encodeTable, tableBytes, valuesIn } from "#crypto/psi/keyValueStore.ts";
import { multiplyPoints, pointsOfHashes } from "#crypto/psi/x25519Points.ts";

describe("a table of values", () => {
	it("gives each name its value, and another name something random", async () => {
		await fc.assert(
			fc.property(fc.integer({ min: 0, max: 400 }), (count) => {
				const [names, values] = [randomBytes(16 * count), randomBytes(16 * count)];
				const table = encodeTable(names, values);
				expect(table).toHaveLength(tableBytes(count));
				expect(valuesIn(table, names)).toEqual(values);
				expect(valuesIn(table, randomBytes(16))).not.toEqual(valuesIn(table, randomBytes(16)));
			}),
			{ numRuns: 30 },
		);
		const [names, values] = [randomBytes(16 * 70_000), randomBytes(16 * 70_000)];
		expect(Buffer.compare(valuesIn(encodeTable(names, values), names), values)).toBe(0);
	});

	it("tells nothing of its names: as many bits are set as in random bytes, wherever few names have values", () => {
		const tables = Array.from({ length: 40 }, () =>
			encodeTable(new Uint8Array(16), randomBytes(16)).subarray(32),
		);
		const bits = tables
			.flatMap((table) => [...table])
			.reduce((sum, byte) => sum + byte.toString(2).split("1").length - 1, 0);
		const all = 8 * 40 * (tableBytes(1) - 32);
		// Eight standard deviations.
		expect(Math.abs(bits - all / 2)).toBeLessThan(4 * Math.sqrt(all));
	});

	/**
	 * A smallest dependent set of rows covers an interval of L places, and adds up to zero there with probability 2^-L.
	 * With N rows inside the interval there is such a set with probability at most min(1, 2^(N - L)), which is at most
	 * e^(t (N - L)) for t below ln 2. N is binomial, and the sum over L is geometric.
	 */
	it.each([1, 1000, 20_000_000])("needs a second seed for %i names with probability below 2^-43", (names) => {
		const placesFor = (count: number) => (tableBytes(count) - 32) / 16;
		const [band, t] = [placesFor(0), 0.42];
		const starts = placesFor(names) - band + 1;
		const perStart = (names / starts) * Math.expm1(t);
		// Starts are drawn from 32 bits.
		const uneven = names * 2 ** -32 * Math.expm1(t);
		expect(perStart).toBeLessThan(t);
		const chance = (starts * Math.exp(perStart + uneven - t * band)) / -Math.expm1(perStart - t);
		expect(Math.log2(chance)).toBeLessThan(-43);
	});

	it("refuses names that are alike, and bytes that are no table", () => {
		const name = randomBytes(16);
		expect(() => encodeTable(Buffer.concat([name, name]), randomBytes(32))).toThrow(
			expect.objectContaining({ code: "psi.no_table" }),
		);
		for (const bytes of [0, 32, 32 + 16 * 127, 32 + 16 * 128 + 1])
			expect(() => valuesIn(randomBytes(bytes), name)).toThrow(
				expect.objectContaining({ code: "psi.bad_table" }),
			);
	});
});

describe("a blinded function", () => {
	const hashes = randomBytes(5 * 32);

	it("has one value for an input, evaluated blindly or by whoever has the secret", () => {
		const points = pointsOfHashes(hashes);
		for (let draw = 0; draw < 20; draw++) {
			const secret = randomBytes(32);
			const { blind, unblind } = drawBlind();
			const blinded = multiplyPoints(blind, points);
			const answer = multiplyPoints(unblind, multiplyPoints(secret, blinded));
			const values = valuesOf(hashes, answer);
			expect(values).toEqual(valuesOf(hashes, multiplyPoints(secret, points)));
			expect(values).not.toEqual(valuesOf(hashes, multiplyPoints(randomBytes(32), points)));
			expect(blinded).not.toEqual(multiplyPoints(drawBlind().blind, points));
		}
	});
});

it("gives shares that add up to zero for names that all have, and for no others", () => {
	const names = namesOf(randomBytes(5 * 32));
	const [ab, ac, bc] = [randomBytes(32), randomBytes(32), randomBytes(32)];
	const sums = keyedSums([ab, ac], names);
	addTo(sums, keyedSums([ab, bc], names));
	expect(sums.some((byte) => byte !== 0)).toBe(true);
	addTo(sums, keyedSums([ac, bc], names));
	expect(sums).toEqual(new Uint8Array(5 * 16));
	expect(() => addTo(sums, names.subarray(16))).toThrow(
		expect.objectContaining({ code: "crypto.bad_value" }),
	);
});
