/** Lazy vectors, and the steps that read them by block, give the same bits as plain loops. */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { applyGradient } from "#src/learning/optimizer.ts";
import { decode, decodedValues, fromRing } from "#src/privacy/fixedPoint.ts";
import {
	concatenated,
	divided,
	normOf,
	part,
	scaled,
	valuesOf,
	whole,
	withLast,
} from "#src/privacy/values.ts";

const RUNS = { numRuns: 20 };
const number = fc.double({ min: -1e6, max: 1e6, noNaN: true });
/** Short, or just longer than a block. */
const vector = fc
	.tuple(fc.array(number, { minLength: 1 }), fc.constantFrom(0, 2 ** 14), fc.integer({ min: 1, max: 9 }))
	.map(([some, base, more]) => new Float64Array(base + more).map((_, i) => some[i % some.length]! / (i + 1)));

function expectSame(actual: ArrayBufferView, expected: ArrayBufferView): void {
	expect(Buffer.compare(new Uint8Array(actual.buffer), new Uint8Array(expected.buffer))).toBe(0);
}

it("scales the leading values, and divides", async () => {
	const divisor = number.filter((value) => value !== 0);
	await fc.assert(
		fc.property(vector, divisor, fc.nat(9), fc.nat(9), (values, by, kept, skipped) => {
			const [end, from] = [values.length - kept, skipped % values.length];
			const leading = part(scaled(valuesOf(values), by, end), from, values.length - from);
			expectSame(whole(leading), values.map((value, i) => (i < end ? value * by : value)).slice(from));
			expectSame(
				whole(divided(valuesOf(values), by)),
				values.map((value) => value / by),
			);
		}),
		RUNS,
	);
});

it("sums squares in order", async () => {
	await fc.assert(
		fc.property(vector, (values) => {
			expect(normOf(valuesOf(values))).toBe(Math.sqrt(values.reduce((sum, value) => sum + value * value, 0)));
		}),
		RUNS,
	);
});

it("reads any range of joined vectors", async () => {
	await fc.assert(
		fc.property(fc.array(fc.array(number)), fc.nat(), fc.nat(), (lists, start, length) => {
			const all = [...lists.flat(), 7];
			const from = start % all.length;
			const expected = Float64Array.from(all.slice(from, from + (length % all.length) + 1));
			const joined = withLast(concatenated(lists.map((list) => valuesOf(Float64Array.from(list)))), 7);
			expectSame(whole(part(joined, from, expected.length)), expected);
		}),
	);
});

it("decodes a ring", async () => {
	await fc.assert(
		fc.property(fc.uint32Array({ minLength: 2 }), fc.integer({ min: 8, max: 32 }), (ring, modulusBits) => {
			const plan = { modulusBits, scale: 2 ** -3 };
			const lazy = part(decodedValues(ring, plan), 1, ring.length - 1);
			expectSame(whole(lazy), decode(fromRing(ring.subarray(1), modulusBits), plan));
		}),
		RUNS,
	);
});

it("steps parameters in double precision", async () => {
	const rate = fc.double({ min: 1e-6, max: 10, noNaN: true });
	await fc.assert(
		fc.property(vector, rate, fc.boolean(), (gradient, learningRate, inPlace) => {
			const start = Float32Array.from(gradient).reverse();
			const expected = start.map((value, i) => value - learningRate * gradient[i]!);
			const state = { step: 0, velocity: new Float32Array() };
			const { parameters } = applyGradient({ learningRate, momentum: 0 }, state, start, gradient, inPlace);
			expectSame(parameters, expected);
			expect(parameters === start).toBe(inPlace);
		}),
		RUNS,
	);
});
