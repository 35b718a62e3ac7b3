import { expect, it } from "vitest";
import { viewBytes } from "#crypto/encoding/byteParts.ts";
import { equalBytes } from "#crypto/encoding/cbor.ts";
import { CoefficientRing } from "#crypto/homomorphic/coefficientRing.ts";
import { KeyPart, openSum, type Proven, PublicKeyOfAll } from "#crypto/homomorphic/sharedKey.ts";
import { randomBytes } from "#crypto/primitives/random.ts";

const areEqual = (a: BigUint64Array, b: BigUint64Array) => equalBytes(viewBytes(a), viewBytes(b));
const code = (name: string) => expect.objectContaining({ code: `encryption.${name}` });

/** Two of them. */
async function organizations() {
	const context = { securityBits: 128, common: randomBytes(32) } as const;
	const parts = [await KeyPart.create(context, 0), await KeyPart.create(context, 1)] as const;
	const publicParts = [parts[0].publicPart, parts[1].publicPart] as const;
	const keys = [0, 1].map((place) => PublicKeyOfAll.create(context, publicParts, place));
	return { context, parts, publicParts, keys: await Promise.all(keys) };
}

it("opens the sum with everybody's part, and nothing without", {
	tags: "slow",
	timeout: 60_000,
}, async () => {
	const { context, parts, publicParts, keys } = await organizations();
	const key = keys[0]!;
	const numbers = keys.map(({ length }, place) =>
		BigUint64Array.from({ length }, (_, i) => (BigInt(i + place) * 2654435761n) % 2n ** 40n),
	);
	const encrypted = numbers.map((own, place) => keys[place]!.encrypt(own)) as [Proven, Proven];
	const sum = key.sum(encrypted);
	const decrypted = parts.map((part) => part.decryptPart(sum)) as [Uint8Array, Uint8Array];
	const expected = numbers[0]!.map((own, i) => own + numbers[1]![i]!);
	expect(areEqual(await openSum(128, sum, decrypted), expected)).toBe(true);

	const other = key.sum([key.encrypt(numbers[0]!), encrypted[1]]);
	for (const [of, some] of [
		[sum, decrypted.slice(1)],
		[sum, [decrypted[0], decrypted[0]]],
		[other, decrypted],
	] as const)
		await expect(openSum(128, of, some)).rejects.toThrow(code("noise_exhausted"));
	expect(() => key.encrypt(BigUint64Array.of(2n ** 47n - 1n))).toThrow(code("too_large"));

	const named = (name: string) =>
		expect.objectContaining({ code: `encryption.${name}`, facts: expect.objectContaining({ places: [1] }) });
	const keyWith = (second: Proven) => PublicKeyOfAll.create(context, [publicParts[0], second], 0);
	for (const content of [randomBytes(50), randomBytes(publicParts[1].content.length)]) {
		await expect(openSum(128, sum, [decrypted[0], content])).rejects.toThrow(named("malformed"));
		await expect(keyWith({ ...publicParts[1], content })).rejects.toThrow(named("malformed"));
		expect(() => key.sum([encrypted[0], { ...encrypted[1], content }])).toThrow(named("malformed"));
	}
	// Another's key or numbers, with that one's proof or an own one.
	await expect(keyWith(publicParts[0])).rejects.toThrow(named("unproven"));
	const [one, another] = encrypted;
	for (const copied of [one, { ...one, proof: another.proof }, { ...another, proof: one.proof.subarray(1) }])
		expect(() => key.sum([one, copied])).toThrow(named("unproven"));
	// Together with the first one's numbers it would be no ciphertext.
	const ring = await CoefficientRing.open(128);
	const [first, second] = ring.polynomialsOf(ring.read(one.content));
	const content = ring.written(first, ring.shifted(second, ring.degree));
	expect(() => key.sum([one, { ...another, content }])).toThrow(named("unproven"));
});

it("drowns what a part of a decryption would tell beside the sum", async () => {
	const context = { securityBits: 128, common: randomBytes(32) } as const;
	const own = await KeyPart.create(context, 0);
	const key = await PublicKeyOfAll.create(context, [own.publicPart], 0);
	const sum = key.sum([key.encrypt(new BigUint64Array(1))]);
	const ring = await CoefficientRing.open(128);
	const [first] = ring.polynomialsOf(ring.read(sum));
	/** A number near zero modulo all primes together, from its residues: its size. */
	const whole = ring.primes.reduce((product, prime) => product * prime, 1n);
	const power = (base: bigint, exponent: bigint, prime: bigint): bigint => {
		let [result, square] = [1n, base % prime];
		for (let left = exponent; left > 0n; left >>= 1n) {
			if (left & 1n) result = (result * square) % prime;
			square = (square * square) % prime;
		}
		return result;
	};
	const weights = ring.primes.map((prime) => {
		const others = whole / prime;
		return others * power(others, prime - 2n, prime);
	});
	const noiseWith = (part: Uint8Array) => {
		const left = first.slice() as typeof first;
		ring.add(left, ring.readPolynomial(part));
		return Array.from({ length: 100 }, (_, i) => {
			const value =
				weights.reduce((all, weight, k) => all + weight * (left[k * ring.degree + i] as bigint), 0n) % whole;
			return value > whole / 2n ? whole - value : value;
		});
	};
	const [one, another] = [0, 1].map(() => noiseWith(own.decryptPart(sum)));
	for (const noise of [one, another] as bigint[][]) {
		expect(noise.every((value) => value < 2n ** 121n + 2n ** 37n)).toBe(true);
		expect(noise.some((value) => value > 2n ** 119n)).toBe(true);
	}
	// What both have in common is that of the ciphertexts, which is far smaller: differences of the two are new noise.
	expect((one as bigint[]).every((value, i) => value !== (another as bigint[])[i])).toBe(true);
});
