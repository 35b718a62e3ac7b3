import { beforeAll, expect, it } from "vitest";
import { FIELDS } from "#crypto/mpc/fields/field.ts";
import {
	KeyHolder,
	Multiplier,
	ProductRing,
	productSizes,
	SLOTS,
} from "#crypto/mpc/products/encryptedProducts.ts";
import { randomBytes } from "#crypto/primitives/random.ts";

const field = FIELDS.p61;
const context = randomBytes(32);
let ring: ProductRing;
let holder: KeyHolder;
let multiplier: Multiplier;
beforeAll(async () => {
	ring = await ProductRing.open(field);
	holder = new KeyHolder(ring, context);
	multiplier = new Multiplier(ring, context, holder.publicKeys);
}, 60_000);

const vector = () => {
	const elements = field.random(SLOTS);
	// The largest there is, and the smallest.
	elements.set(field.fromIntegers([-1n, 0n, 1n]));
	return elements;
};

it("gives both sides shares of sums of products", () => {
	const sum = multiplier.sum();
	let expected = new BigUint64Array(SLOTS);
	for (let term = 0; term < 2; term++) {
		const [theirs, own] = [vector(), vector()];
		const encrypted = holder.encrypt(theirs);
		expect(encrypted).toHaveLength(productSizes(field).vector);
		const factor = multiplier.read(encrypted);
		sum.add(factor, own);
		factor.free();
		expected = field.add(expected, field.multiply(theirs, own)) as typeof expected;
	}
	const { reply, shares } = multiplier.reply(sum);
	expect(reply).toHaveLength(productSizes(field).reply);
	const opened = holder.open(reply);
	expect(field.add(shares, opened)).toEqual(expected);
	// Who has the key sees masks alone, even of nothing.
	const empty = multiplier.reply(multiplier.sum());
	const nothing = holder.open(empty.reply);
	expect(new Set(nothing).size).toBe(SLOTS);
	expect(field.add(empty.shares, nothing)).toEqual(new BigUint64Array(SLOTS));
});

it("refuses what is cut off, repeated, out of order, of another key or session, or no ciphertext", () => {
	const code = (name: string) => expect.objectContaining({ code: `encryption.${name}` });
	const [first, second] = [holder.encrypt(vector()), holder.encrypt(vector())];
	expect(() => multiplier.read(second)).toThrow(code("out_of_order"));
	expect(() => multiplier.read(first.subarray(1))).toThrow(code("malformed"));
	const noise = Uint8Array.from(first);
	noise.set(randomBytes(1000), 1000);
	expect(() => multiplier.read(noise)).toThrow(code("malformed"));
	multiplier.read(first).free();
	expect(() => multiplier.read(first)).toThrow(code("out_of_order"));
	const stranger = new KeyHolder(ring, context);
	expect(() => multiplier.read(stranger.encrypt(vector()))).toThrow(code("foreign_key"));
	const { reply } = multiplier.reply(multiplier.sum());
	expect(() => stranger.open(reply)).toThrow(code("foreign_key"));
	stranger.free();
	const elsewhere = new Multiplier(ring, randomBytes(32), holder.publicKeys);
	expect(() => elsewhere.read(second)).toThrow(code("foreign_key"));
	elsewhere.free();
	expect(() => new Multiplier(ring, context, holder.publicKeys.subarray(8))).toThrow(code("malformed"));
});
