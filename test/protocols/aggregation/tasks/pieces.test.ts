/** Vectors that are worked on piece by piece come to what they would as a whole. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { roundedDirection } from "#crypto/masking/directionProjection.ts";
import { applyMasks } from "#crypto/masking/maskStream.ts";
import { packRing, unpackRing } from "#crypto/masking/ringPacking.ts";
import { projectRing } from "#crypto/masking/ringProjection.ts";
import { projectSigns } from "#crypto/masking/signProjection.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import {
	type AggregationTask,
	aggregateInPieces,
	buffersOf,
	type PieceResult,
	runPiece,
	type VectorPiece,
} from "#protocols/aggregation/index.ts";
import { projectionSeed } from "#protocols/aggregation/wire/sessionId.ts";

/** More than two pieces, and no round number of anything. */
const LENGTH = 2 ** 21 + 4321;
const [KEY, OTHER] = [1, 2].map((byte) => new Uint8Array(32).fill(byte)) as [Uint8Array, Uint8Array];

function vector(modulusBits: number, factor: number): Uint32Array {
	const mask = modulusBits === 32 ? -1 : 2 ** modulusBits - 1;
	return Uint32Array.from({ length: LENGTH }, (_, i) => Math.imul(i + 1, factor) & mask);
}

/** Has each piece done as by another thread: what is moved there is gone here. */
function elsewhere() {
	const pieces: VectorPiece[] = [];
	const run = async (piece: VectorPiece, transfer: ArrayBuffer[]): Promise<PieceResult> => {
		pieces.push(piece);
		const result = runPiece(structuredClone(piece, { transfer }));
		return structuredClone(result, { transfer: buffersOf(result) });
	};
	return { pieces, run: (task: AggregationTask) => aggregateInPieces(task, run) };
}

describe.each([16, 29])("a vector of several pieces mod 2^%i", (modulusBits) => {
	const ring = { length: LENGTH, modulusBits };
	const values = vector(modulusBits, 2_654_435_761);

	it("is masked, added up, hashed and unmasked as a whole one", { tags: "slow" }, async () => {
		const { run, pieces } = elsewhere();
		const masked = await run({ kind: "mask", values, add: [KEY], subtract: [OTHER], ...ring });
		if (masked.kind !== "mask") throw new Error(masked.kind);
		const expected = Uint32Array.from(values);
		applyMasks(expected, modulusBits, [KEY], [OTHER]);
		expect(Buffer.compare(masked.packed, packRing(expected, modulusBits))).toBe(0);
		expect(masked.hash).toEqual(sha256(Uint8Array.from(masked.packed)));
		expect(pieces.length).toBeGreaterThan(3);
		expect(values.length).toBe(LENGTH);

		const twice = await run({ kind: "sum", inputs: [masked.packed, masked.packed], ...ring });
		if (twice.kind !== "sum") throw new Error(twice.kind);
		const input = masked.packed.slice();
		const thrice = await run({ kind: "sum", into: twice.packed, inputs: [input], spent: [input], ...ring });
		expect(thrice).toMatchObject({ packed: twice.packed });
		expect(input.buffer.byteLength).toBe(0);
		const total = unpackRing(twice.packed, modulusBits, LENGTH);
		const modulus = 2 ** modulusBits;
		expect(total.every((value, i) => value === (3 * (expected[i]! % modulus)) % modulus)).toBe(true);

		const masks = { sid: new Uint8Array(32), selfSeeds: [], secrets: [] };
		const edges = [
			{ survivor: "a", gone: "b", seed: KEY },
			{ survivor: "b", gone: "a", seed: OTHER },
		];
		const vectors = { packed: masked.packed, spent: [total, input] };
		const opened = await run({ kind: "unmask", ...vectors, masks: { ...masks, edges }, ...ring });
		expect(total.length).toBe(0);
		if (opened.kind !== "unmask") throw new Error(opened.kind);
		expect(Buffer.compare(new Uint8Array(opened.sum.buffer), new Uint8Array(values.buffer))).toBe(0);
	});

	it("has the projections of a whole one", async () => {
		const { run } = elsewhere();
		const seed = projectionSeed(KEY);
		const packed = packRing(values, modulusBits);
		expect(await run({ kind: "project", packed, seed, ...ring })).toEqual({
			kind: "project",
			packed: packRing(projectRing(seed, values, modulusBits), modulusBits),
		});
		// Not all of it, and the mask of a key beside it.
		const coordinates = LENGTH - 1001;
		const signs = await run({ kind: "signs", seed, coordinates, vectors: [packed], keys: [KEY], ...ring });
		const mask = new Uint32Array(coordinates);
		applyMasks(mask, modulusBits, [KEY], []);
		const project = (of: Uint32Array) => packRing(projectSigns(seed, of, modulusBits), modulusBits);
		expect(signs).toEqual({
			kind: "signs",
			vectors: [project(values.subarray(0, coordinates))],
			keys: [project(mask)],
		});
	});

	it("is refused when its size is wrong, before any of it is worked on", async () => {
		const { run, pieces } = elsewhere();
		const short = packRing(values, modulusBits).subarray(1);
		await expect(run({ kind: "sum", inputs: [short], ...ring })).rejects.toThrow(/not a valid encoding/);
		await expect(run({ kind: "project", packed: short, seed: KEY, ...ring })).rejects.toThrow(
			/not a valid encoding/,
		);
		expect(pieces).toEqual([]);
	});
});

it("rows for a part of a vector are those of the whole one there", async () => {
	await fc.assert(
		fc.property(
			fc.uint8Array({ minLength: 32, maxLength: 32 }),
			fc.integer({ min: 0, max: 4 }).map((blocks) => 8 * blocks),
			fc.array(fc.integer({ min: 0, max: 2 ** 13 - 1 }), { minLength: 40, maxLength: 60 }),
			(seed, cut, numbers) => {
				const all = Uint32Array.from(numbers);
				const parts = [
					[all.subarray(0, cut), 0],
					[all.subarray(cut), cut],
				] as const;
				for (const project of [projectRing, projectSigns]) {
					const [first, second] = parts.map(([part, before]) => project(seed, part, 13, before));
					const sums = Array.from(first!, (value, k) => value + second![k]!);
					const whole = Array.from(project(seed, all, 13));
					expect(sums.map((sum) => sum % 2 ** 13)).toEqual(whole);
				}
				const direction = Float64Array.from(numbers, (number) => number / 7);
				expect([
					...roundedDirection(seed, direction.subarray(0, cut)),
					...roundedDirection(seed, direction.subarray(cut), cut),
				]).toEqual([...roundedDirection(seed, direction)]);
			},
		),
		{ numRuns: 20, seed: 14 },
	);
});
