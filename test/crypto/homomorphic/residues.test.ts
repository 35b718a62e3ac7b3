import * as fc from "fast-check";
import { expect, it } from "vitest";
import { CoefficientRing, type Polynomial } from "#crypto/homomorphic/coefficientRing.ts";
import {
	decodeResidues,
	encodeResidues,
	integerOf,
	modulusAt,
	residuesOf,
} from "#crypto/homomorphic/residues.ts";
import { sampleSize } from "../../sampleSize.ts";

const ring = await CoefficientRing.open(128);

/** A polynomial whose first three coefficients are the value. */
function noiseOf(value: bigint): Polynomial {
	const polynomial: Polynomial = new BigUint64Array(ring.degree * ring.primes.length);
	for (const [k, prime] of ring.primes.entries())
		polynomial.fill(((value % prime) + prime) % prime, k * ring.degree, k * ring.degree + 3);
	return polynomial;
}

it("decodes a sum of up to 128 encodings to the residues of the total, with at most 64 of noise", async () => {
	const summands = fc.array(fc.bigInt(-(2n ** 111n), 2n ** 111n), {
		minLength: 1,
		maxLength: 128,
		size: "max",
	});
	await fc.assert(
		fc.property(summands, (values) => {
			const sum = noiseOf(0n);
			for (const value of values) ring.add(sum, encodeResidues(ring, BigUint64Array.from(residuesOf(value))));
			const total = values.reduce((all, value) => all + value);
			const decoded = decodeResidues(ring, sum, 7) as BigUint64Array;
			expect([...decoded.subarray(0, 3)]).toEqual(
				[0, 1, 2].map((i) => (total + 2n ** 120n * modulusAt(i)) % modulusAt(i)),
			);
			expect(integerOf(decoded)).toBe(total);
		}),
		{ numRuns: sampleSize(5), seed: 1 },
	);
});

it.each([0n, -1n, 5n])("decodes %d up to the bound on the noise, and nothing beyond", (value) => {
	const decoded = (noise: bigint) => {
		const polynomial = encodeResidues(ring, BigUint64Array.from(residuesOf(value)));
		ring.add(polynomial, noiseOf(noise));
		const residues = decodeResidues(ring, polynomial, 129);
		return residues && integerOf(residues);
	};
	for (const sign of [1n, -1n]) {
		expect(decoded(sign * (2n ** 129n - 1n))).toBe(value);
		expect(decoded(sign * 2n ** 129n)).toBeUndefined();
	}
});

it("refuses a residue that is not reduced, and more residues than coefficients", () => {
	const tooLarge = expect.objectContaining({ code: "encryption.too_large" });
	expect(() => encodeResidues(ring, BigUint64Array.of(0n, modulusAt(1)))).toThrow(tooLarge);
	expect(() => encodeResidues(ring, new BigUint64Array(ring.degree + 1))).toThrow(tooLarge);
});
