import { beforeAll, expect, it } from "vitest";
import { MatrixOwner, productLayout, unmasked, VectorOwner } from "#crypto/homomorphic/maskedProducts.ts";
import { randomBytes } from "#crypto/primitives/random.ts";

let owner: VectorOwner;
let other: MatrixOwner;
beforeAll(async () => {
	owner = await VectorOwner.create(128);
	other = await MatrixOwner.create(128, owner.publicKey);
}, 60_000);

const whole = (length: number, most: number) =>
	Float64Array.from({ length }, (_, i) => ((i * 7919 + length) % (2 * most + 1)) - most);
const times = (matrix: Float64Array, vector: Float64Array, rows: number) =>
	Float64Array.from({ length: rows }, (_, row) =>
		vector.reduce((sum, value, i) => sum + value * (matrix[row * vector.length + i] as number), 0),
	);

it.each([
	{ rows: 3, length: 100 },
	{ rows: 5, length: 3000 },
	{ rows: 2, length: 8192 },
])("gives exact products of $rows rows with a vector of $length", ({ rows, length }) => {
	const vectors = [whole(length, 2 ** 17), whole(length, 1000)];
	const matrices = [whole(rows * length, 2 ** 10), new Float64Array(rows * length)];
	const layout = productLayout(128, rows, length);
	const encrypted = vectors.map((vector) => owner.encrypt(vector));
	const { replies, masks } = other.multiply(encrypted, matrices, layout);
	const opened = owner.open(replies, layout);
	expect(unmasked(opened, masks)).toEqual(
		times(matrices[0] as Float64Array, vectors[0] as Float64Array, rows),
	);
	// Who has the key sees masks alone: new ones each time.
	expect(owner.open(other.multiply(encrypted, matrices, layout).replies, layout)).not.toEqual(opened);
});

it("refuses what is no ciphertext, is too large, or was made under another key", async () => {
	const layout = productLayout(128, 1, 10);
	const matrix = whole(10, 5);
	const good = owner.encrypt(whole(10, 5));
	const multiply = (bytes: Uint8Array, factors = matrix) => other.multiply([bytes], [factors], layout);
	const malformed = expect.objectContaining({ code: "encryption.malformed" });
	for (const bad of [
		new Uint8Array(),
		good.subarray(0, 5000),
		randomBytes(good.length),
		randomBytes(2 ** 20),
	])
		expect(() => multiply(bad)).toThrow(malformed);
	expect(() =>
		multiply(
			good,
			matrix.map(() => 2 ** 20),
		),
	).toThrow(expect.objectContaining({ code: "encryption.too_large" }));
	expect(() => owner.open([], layout)).toThrow(malformed);
	const stranger = await VectorOwner.create(128);
	const { replies } = multiply(good);
	expect(() => stranger.open(replies, layout)).toThrow(
		expect.objectContaining({ code: "encryption.noise_exhausted" }),
	);
	stranger.free();
	expect(() => productLayout(128, 1, 8193)).toThrow(expect.objectContaining({ code: "encryption.too_long" }));
});
