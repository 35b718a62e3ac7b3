/** The block loops and kernels behind a piece agree with the definitions, computed value by value in BigInt. */
import { createCipheriv } from "node:crypto";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { runPiece } from "#protocols/aggregation/index.ts";
import { sampleSize } from "#test/sampleSize.ts";

const keyOf = (byte: number) => new Uint8Array(32).fill(byte);
const SEED = keyOf(200);

function keystream(key: Uint8Array, sizeBytes: number): Buffer {
	return createCipheriv("aes-256-ctr", key, Buffer.alloc(16)).update(Buffer.alloc(sizeBytes));
}

/** Returns coordinates `first` to `first + count` of a key's mask. */
function maskOf(key: Uint8Array, bits: number, first: number, count: number): bigint[] {
	const width = bits === 64 ? 8 : bits > 16 ? 4 : 2;
	const stream = keystream(key, (first + count) * width + 8);
	return Array.from({ length: count }, (_, i) =>
		BigInt.asUintN(bits, stream.readBigUInt64LE((first + i) * width)),
	);
}

function packed(values: readonly bigint[], bits: number): Uint8Array {
	const bytes = new Uint8Array(Math.ceil((values.length * bits) / 8));
	for (const [i, value] of values.entries()) {
		let shifted = BigInt.asUintN(bits, value) << BigInt((i * bits) % 8);
		for (let at = (i * bits) >> 3; shifted > 0n; shifted >>= 8n) bytes[at++]! |= Number(shifted & 255n);
	}
	return bytes;
}

function words(values: readonly bigint[], bits: number): Uint32Array {
	if (bits === 64) return new Uint32Array(BigUint64Array.from(values).buffer);
	return Uint32Array.from(values, (value) => Number(BigInt.asUintN(bits, value)));
}

const bytesOf = (view: ArrayBufferView) =>
	Buffer.from(view.buffer, view.byteOffset, view.byteLength).toString("hex");

/** Lengths around the kernels' calls and blocks. */
const partOf = (bits: fc.Arbitrary<number>, ends: readonly number[]) =>
	fc.record({
		modulusBits: bits,
		first: fc.nat(40).map((eights) => 8 * eights),
		count: fc
			.tuple(fc.constantFrom(20, ...ends), fc.integer({ min: -19, max: 19 }))
			.map(([end, by]) => end + by),
	});
const narrow = fc.oneof(fc.constantFrom(16, 32), fc.integer({ min: 8, max: 32 }));
const anyRing = fc.oneof(narrow, fc.constant(64));

describe("a piece", () => {
	it("adds values, vectors and masks", async () => {
		const shape = fc.record({
			hasValues: fc.boolean(),
			vectors: fc.nat(2),
			added: fc.nat(2),
			subtracted: fc.nat(1),
		});
		const format = fc.constantFrom("packed" as const, "values" as const);
		await fc.assert(
			fc.property(partOf(anyRing, [8192, 16384]), shape, format, (part, given, as) => {
				const { modulusBits: bits, first, count } = part;
				const keys = (length: number, from: number) => Array.from({ length }, (_, i) => keyOf(from + i));
				const of = (key: Uint8Array) => maskOf(key, bits, first, count);
				const [own, vectors] = [keys(Number(given.hasValues), 0).map(of), keys(given.vectors, 10).map(of)];
				const [add, subtract] = [keys(given.added, 20), keys(given.subtracted, 30)];
				const terms = [...own, ...vectors, ...add.map(of), ...subtract.map((key) => of(key).map((x) => -x))];
				const sum = Array.from({ length: count }, (_, i) =>
					terms.reduce((total, term) => total + term[i]!, 0n),
				);

				const inputs = {
					values: own[0] && words(own[0], bits),
					packed: vectors.map((one) => packed(one, bits)),
				};
				const result = runPiece({ ...part, ...inputs, kind: "add", add, subtract, as });
				expect(bytesOf(result[as as never])).toBe(
					bytesOf(as === "packed" ? packed(sum, bits) : words(sum, bits)),
				);
			}),
			{ numRuns: sampleSize(100) },
		);
	});

	it("accepts a sum, and finds any wrong bit in it", async () => {
		await fc.assert(
			fc.property(partOf(anyRing, [16384]), fc.nat(), (part, place) => {
				const { modulusBits: bits, count } = part;
				const inputs = [1, 2, 3].map((byte) => maskOf(keyOf(byte), bits, 0, count));
				const sum = packed(
					Array.from({ length: count }, (_, i) => inputs.reduce((total, one) => total + one[i]!, 0n)),
					bits,
				);
				const vectors = inputs.map((one) => packed(one, bits));
				const check = () =>
					runPiece({ ...part, kind: "check", packed: [sum, ...vectors].map((one) => one.slice()) });

				expect(check()).toEqual({ kind: "checked", isSum: true });
				for (const bit of [place % (count * bits), count * bits - 1]) {
					sum[bit >> 3]! ^= 1 << (bit % 8);
					expect(check()).toEqual({ kind: "checked", isSum: false });
					sum[bit >> 3]! ^= 1 << (bit % 8);
				}
			}),
			{ numRuns: sampleSize(15) },
		);
	});

	it("projects vectors and masks on signs", async () => {
		await fc.assert(
			fc.property(partOf(narrow, [512, 16384]), fc.nat(7), (part, skipped) => {
				const { modulusBits: bits, first, count } = part;
				const coordinates = Math.max(1, count - skipped);
				const keys = [keyOf(1), keyOf(2)];
				const vectors = [maskOf(keyOf(3), bits, 0, count), Array<bigint>(count).fill(-1n)];
				const stream = keystream(SEED, 4 * (first + count) + 16);
				const project = (vector: readonly bigint[]) =>
					Array.from({ length: 16 }, (_, row) => {
						let sum = 0n;
						for (let i = 0; i < coordinates; i++) {
							const chosen = stream[16 * ((first + i) >> 2) + row]! >> (i % 4);
							if (chosen & 1) sum += vector[i]!;
							if (chosen & 16) sum -= vector[i]!;
						}
						return sum;
					});
				const expected = [...vectors, ...keys.map((key) => maskOf(key, bits, first, count))].map(project);

				const inputs = { packed: vectors.map((one) => packed(one, bits)), keys, coordinates };
				expect(
					runPiece({ ...part, ...inputs, kind: "project", rows: { kind: "signs", seed: SEED } }),
				).toEqual({
					kind: "projected",
					projections: expected.map((sums) => words(sums, bits)),
				});
			}),
			{ numRuns: sampleSize(25) },
		);
	});

	it("projects vectors on subsets", async () => {
		await fc.assert(
			fc.property(partOf(anyRing, [1024, 4096]), (part) => {
				const { modulusBits: bits, first, count } = part;
				const vectors = [maskOf(keyOf(3), bits, 0, count), Array<bigint>(count).fill(-1n)];
				const stream = keystream(SEED, 16 * (first + count) + 128);
				const project = (vector: readonly bigint[]) =>
					Array.from({ length: 128 }, (_, row) =>
						vector.reduce(
							(sum, x, i) => ((stream[128 * ((first + i) >> 3) + row]! >> (i % 8)) & 1 ? sum + x : sum),
							0n,
						),
					);

				const inputs = { packed: vectors.map((one) => packed(one, bits)), keys: [], coordinates: count };
				expect(runPiece({ ...part, ...inputs, kind: "project", rows: { kind: "ring", seed: SEED } })).toEqual(
					{
						kind: "projected",
						projections: vectors.map((vector) => words(project(vector), bits)),
					},
				);
			}),
			{
				numRuns: sampleSize(25),
				// The sums of a wide vector's digits would overflow a word beyond this length.
				examples: [[{ modulusBits: 64, first: 8, count: 2 ** 16 + 9 }]],
			},
		);
	});
});
