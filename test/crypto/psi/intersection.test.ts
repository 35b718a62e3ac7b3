import * as fc from "fast-check";
import { expect, it } from "vitest";
import { agreementPublicKey } from "#crypto/primitives/keyAgreement.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { commonTags, TAG_BYTES, tagsOf } from "#crypto/psi/commonTags.ts";
import { hashKey } from "#crypto/psi/keyHash.ts";
import { BLIND_BYTES, multiplyPoints, POINT_BYTES, pointsOfHashes } from "#crypto/psi/x25519Points.ts";

const context = randomBytes(32);
const hashToPoints = (of: Uint8Array, keys: readonly string[]) =>
	pointsOfHashes(Uint8Array.from(keys.flatMap((key) => [...hashKey(of, key)])));
const pointsOf = (points: Uint8Array) =>
	Array.from({ length: points.length / POINT_BYTES }, (_, i) =>
		Buffer.from(points.subarray(i * POINT_BYTES, (i + 1) * POINT_BYTES)).toString("hex"),
	);

it("comes to the same points whoever multiplies first", () => {
	const [a, b] = [randomBytes(BLIND_BYTES), randomBytes(BLIND_BYTES)];
	const [own, others] = [hashToPoints(context, ["x", "y", "z"]), hashToPoints(context, ["z", "x"])];
	const mine = pointsOf(multiplyPoints(b, multiplyPoints(a, own)));
	const theirs = pointsOf(multiplyPoints(a, multiplyPoints(b, others)));
	expect([mine[2], mine[0]]).toEqual(theirs);
	expect(theirs).not.toContain(mine[1]);
	expect(pointsOf(hashToPoints(randomBytes(32), ["x"]))).not.toEqual(pointsOf(own.subarray(0, POINT_BYTES)));
});

it("hashes onto the curve, never onto its twist", () => {
	const seeds = Array.from({ length: 8 }, (_, i) => `key ${i}`);
	for (const point of pointsOf(hashToPoints(context, seeds))) {
		// Euler's criterion: u^3 + 486662 u^2 + u is a square on the curve alone.
		const u = BigInt(`0x${Buffer.from(point, "hex").reverse().toString("hex")}`);
		const prime = 2n ** 255n - 19n;
		let [result, square] = [1n, (u ** 3n + 486662n * u ** 2n + u) % prime];
		for (let rest = (prime - 1n) / 2n; rest > 0n; rest >>= 1n) {
			if (rest & 1n) result = (result * square) % prime;
			square = (square * square) % prime;
		}
		expect(result).toBe(1n);
	}
});

it("multiplies as a key agreement does, and refuses what is no point", () => {
	const blind = randomBytes(BLIND_BYTES);
	const base = new Uint8Array(POINT_BYTES);
	base[0] = 9;
	expect(multiplyPoints(blind, base)).toEqual(agreementPublicKey(blind));
	const prime = new Uint8Array(POINT_BYTES).fill(0xff);
	[prime[0], prime[31]] = [0xed, 0x7f];
	const signed = base.slice();
	signed[31] = 0x80;
	const ofOrderTwo = new Uint8Array(POINT_BYTES);
	const ofOrderFour = new Uint8Array(POINT_BYTES);
	ofOrderFour[0] = 1;
	for (const bad of [prime, signed, ofOrderTwo, ofOrderFour, base.subarray(1)])
		expect(() => multiplyPoints(blind, bad)).toThrow(expect.objectContaining({ code: "psi.bad_point" }));
});

it("finds the tags that two lists have in common, in one order for both", async () => {
	const tag = (value: number) => {
		const point = new Uint8Array(POINT_BYTES).fill(value % 3);
		new DataView(point.buffer).setUint32(8, value);
		return point;
	};
	const listOf = (values: readonly number[]) =>
		tagsOf(Uint8Array.from(values.flatMap((value) => [...tag(value)])), POINT_BYTES);
	const set = fc.uniqueArray(fc.integer({ min: 0, max: 40 }), { maxLength: 30 });
	await fc.assert(
		fc.property(set, set, (own, others) => {
			const common = Array.from(commonTags(listOf(own), listOf(others)), (i) => own[i]);
			expect([...common].sort()).toEqual(own.filter((one) => others.includes(one)).sort());
			expect(Array.from(commonTags(listOf(others), listOf(own)), (i) => others[i])).toEqual(common);
		}),
		{ seed: 1, numRuns: 100 },
	);
	const twice = new Uint8Array(2 * TAG_BYTES);
	expect(commonTags(twice, new Uint8Array(TAG_BYTES))).toHaveLength(1);
});

it("finds common tags in no more time where the other list was made to take long", () => {
	const own = randomBytes(1000 * TAG_BYTES);
	const others = new Uint8Array(400_000 * TAG_BYTES);
	const view = new DataView(others.buffer);
	for (let i = 0; i < 400_000; i++) view.setUint32(i * TAG_BYTES + 4, i);
	others.set(own.subarray(0, TAG_BYTES), 7 * TAG_BYTES);
	expect([...commonTags(own, others)]).toEqual([0]);
});
