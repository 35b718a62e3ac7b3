import * as fc from "fast-check";
import { expect, it } from "vitest";
import { selectionThreshold, selectPartitions } from "#src/privacy/mechanisms/partitionSelection.ts";

/** P(X >= from) of the discrete Gaussian, by its definition. */
function tail(sigma: number, from: number): number {
	let all = 0;
	let above = 0;
	for (let k = Math.ceil(15 * sigma); k >= -15 * sigma; k--) {
		const weight = Math.exp(-(k * k) / (2 * sigma * sigma));
		all += weight;
		if (k >= from) above += weight;
	}
	return above / all;
}

it("lets a key at the minimum count pass with probability at most delta, and wastes at most three counts", async () => {
	const sigmas = fc.double({ min: 2, max: 300, noNaN: true });
	await fc.assert(
		fc.property(
			sigmas,
			fc.integer({ min: 2, max: 16 }),
			fc.integer({ min: 1, max: 500 }),
			(sigma, digits, minimumCount) => {
				const delta = 10 ** -digits;
				const needed = selectionThreshold({ sigma, minimumCount, delta }) - minimumCount;
				expect(tail(sigma, needed)).toBeLessThanOrEqual(delta);
				expect(tail(sigma, needed - 3)).toBeGreaterThan(delta);
			},
		),
		{ seed: 1 },
	);
});

it("releases frequent keys in sorted order and with noise, and every public cell", () => {
	const keys = new Map([
		["west", 900],
		["one person", 1],
		["east", 800],
		["a few", 12],
	]);
	const released = selectPartitions(
		{ cells: new Array(400).fill(0), keys },
		{ sigma: 20, minimumCount: 2, delta: 1e-14 },
	);
	expect([...released.keys.keys()]).toEqual(["east", "west"]);
	const deviation = Math.sqrt(released.cells.reduce((sum, cell) => sum + cell * cell, 0) / 400);
	expect(deviation).toBeGreaterThan(15);
	expect(deviation).toBeLessThan(25);
});

it("selects among keys at the minimum count by their noise, and never a key below it", () => {
	const keys = new Map(
		Array.from({ length: 1000 }, (_, i) => [`${i % 2 === 0 ? "at" : "below"} ${i}`, 5 - (i % 2)]),
	);
	const released = [
		...selectPartitions({ cells: [], keys }, { sigma: 50, minimumCount: 5, delta: 0.3 }).keys.keys(),
	];
	expect(released.filter((key) => key.startsWith("below"))).toEqual([]);
	expect(released.length).toBeGreaterThan(75);
	expect(released.length).toBeLessThan(215);
});
