import { expect, it } from "vitest";
import { applyMasks } from "#crypto/masking/maskStream.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import {
	padToBlocks,
	restoreRotated,
	rotateAndRound,
	SINGLE_ROTATION_ERROR,
} from "#src/learning/compression/rotatedRounding.ts";
import { BLOCK_VALUES } from "#src/learning/compression/spreadBlocks.ts";
import { fromRing } from "#src/privacy/fixedPoint.ts";
import { normOf, valuesOf } from "#src/privacy/values.ts";
import { seededRandomForTests } from "#testnet/simulate/seededRandom.ts";
import { seededWordsForTests } from "../../privacy/seededWordsForTests.ts";

const seed = new Uint8Array(32).fill(1);
const LENGTH = 2 * BLOCK_VALUES + 777;
const words = seededWordsForTests(1);

function draw(from: number, size = 1): Float64Array {
	const random = seededRandomForTests(from);
	return Float64Array.from({ length: LENGTH }, () => size * (random() - 0.5));
}

function encode(values: Float64Array, scale: number, modulusBits = 16) {
	const vector = new Uint32Array(padToBlocks(values.length));
	return { vector, checksums: rotateAndRound(valuesOf(values), { seed, modulusBits, scale }, vector, words) };
}

/** The rotation in double precision, with a recursive transform. */
function rotatePlainly(values: Float64Array): Float64Array {
	const rotated = new Float64Array(padToBlocks(values.length));
	rotated.set(values);
	const count = rotated.length / BLOCK_VALUES;
	const signs = new Uint32Array(rotated.length / 16);
	applyMasks(signs, 32, [hashFields("althing/rotation-signs/2", seed)], []);
	const transform = (some: number[]): number[] => {
		if (some.length === 1) return some;
		const [low, high] = [transform(some.slice(0, some.length / 2)), transform(some.slice(some.length / 2))];
		return [...low.map((x, i) => x + high[i]!), ...low.map((x, i) => x - high[i]!)];
	};

	for (let index = 0; index < 2 * count; index++) {
		const placeOf = (i: number) =>
			index < count ? index * BLOCK_VALUES + i : 16 * ((i >> 4) * count + index - count) + (i % 16);
		const signOf = (i: number) =>
			1 - 2 * ((signs[(index * BLOCK_VALUES + i) >> 5]! >>> (8 * (i % 4) + 7 - ((i >> 2) % 8))) & 1);
		const block = Array.from({ length: BLOCK_VALUES }, (_, i) => signOf(i) * rotated[placeOf(i)]!);
		for (const [i, value] of transform(block).entries()) rotated[placeOf(i)] = value / 128;
	}
	return rotated;
}

it("equals the rotation in double precision", () => {
	const values = draw(1);
	const integers = fromRing(encode(values, 2 ** 28, 32).vector, 32);
	const errors = rotatePlainly(values).map((value, i) => value - integers[i]! / 2 ** 28);
	expect(normOf(valuesOf(errors))).toBeLessThan(SINGLE_ROTATION_ERROR * normOf(valuesOf(values)));
});

it("rounds without bias, also values far below one unit", () => {
	const values = draw(2, 0.1);
	const total = new Uint32Array(padToBlocks(LENGTH));
	for (let run = 0; run < 40; run++)
		for (const [i, word] of encode(values, 1).vector.entries()) total[i]! += word;
	const { values: sum } = restoreRotated(total, { seed, modulusBits: 16 });
	const slope = values.reduce((dot, value, i) => dot + value * sum[i]!, 0) / normOf(valuesOf(values)) ** 2;
	expect(slope / 40).toBeCloseTo(1, 1);
});

it("spreads a single large value over all blocks", () => {
	const values = new Float64Array(40 * BLOCK_VALUES);
	values[values.length - 1] = Math.sqrt(values.length);
	const integers = fromRing(encode(values, 1000).vector, 16);
	expect(integers.reduce((most, value) => Math.max(most, Math.abs(value)), 0)).toBeLessThan(6000);
});

it("restores a sum whose summands wrap, and shows a sum that wraps in one coordinate", () => {
	const [large, small] = [draw(3, 1000), draw(4)];
	const first = encode(
		large.map((value, i) => value + small[i]!),
		1000,
	);
	const second = encode(
		large.map((value) => -value),
		1000,
	);
	const sum = first.vector.map((word, i) => word + second.vector[i]!);
	const stated = first.checksums!.map((word, i) => word + second.checksums![i]!);
	const restored = restoreRotated(sum, { seed, modulusBits: 16 });
	expect(restored.checksums).toEqual(stated);
	expect(restored.norm / 1000).toBeCloseTo(normOf(valuesOf(small)), 1);
	expect(small.every((value, i) => Math.abs(restored.values[i]! / 1000 - value) < 0.004)).toBe(true);

	const longest = rotatePlainly(small).reduce((most, value) => Math.max(most, Math.abs(value)), 0);
	for (const [peak, fits] of [
		[32_760, true],
		[32_776, false],
	] as const) {
		const { vector, checksums } = encode(small, Math.fround(peak / longest));
		expect(restoreRotated(vector, { seed, modulusBits: 16 }).checksums[0] === checksums![0]).toBe(fits);
	}
});

it.each([2 ** 60, Number.NaN, Number.POSITIVE_INFINITY])("reports a value of %d", (value) => {
	expect(encode(draw(5).fill(value, 7, 8), 1).checksums).toBeUndefined();
});
