import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
	gatherCoordinates,
	MAX_COORDINATES,
	sharedCoordinates,
} from "#src/learning/compression/sharedCoordinates.ts";
import { seed } from "./vectorsForTests.ts";

const selection = fc
	.record({
		length: fc.integer({ min: 1, max: 300 }),
		share: fc.double({ min: 0, max: 1, noNaN: true }),
		seed32: seed,
	})
	.map(({ length, share, seed32 }) => ({ seed32, length, count: Math.max(1, Math.floor(share * length)) }));

test("exactly as many as asked for, in order", async () => {
	await fc.assert(
		fc.property(selection, (asked) => {
			const chosen = sharedCoordinates(asked);
			expect(chosen.length).toBe(asked.count);
			expect([...chosen]).toEqual([...new Set(chosen)].sort((a, b) => a - b));
			expect(chosen.at(-1)).toBeLessThan(asked.length);
		}),
	);
});

test("each coordinate as often as any other, over many rounds", () => {
	const times = new Uint32Array(40);
	for (let round = 0; round < 4000; round++) {
		const seed32 = new Uint8Array(32);
		new DataView(seed32.buffer).setUint32(0, round);
		for (const i of sharedCoordinates({ seed32, length: 40, count: 10 })) times[i]!++;
	}
	// Fixed seeds. Binomial(4000, 1/4): mean 1000, deviation 27; seven of them.
	for (const count of times) expect(Math.abs(count - 1000)).toBeLessThan(192);
});

test("impossible selections are refused", () => {
	const seed32 = new Uint8Array(32);
	for (const bad of [
		{ length: 5, count: 6 },
		{ length: 5, count: 0 },
		{ length: 5.5, count: 2 },
		{ length: MAX_COORDINATES, count: 2 },
	]) {
		expect(() => sharedCoordinates({ seed32, ...bad })).toThrow(
			expect.objectContaining({ code: "compression.bad_selection" }),
		);
	}
});

test("values are gathered at the given coordinates", () => {
	expect([...gatherCoordinates(Float64Array.of(5, 6, 7), Uint32Array.of(0, 2))]).toEqual([5, 7]);
});
