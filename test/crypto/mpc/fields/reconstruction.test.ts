import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { FIELDS } from "#crypto/mpc/fields/field.ts";
import { reconstruct, wrongValues } from "#crypto/mpc/fields/reconstruction.ts";

const field = fc.constantFrom(FIELDS.p61, FIELDS.p127);

describe("opening shares", () => {
	test("names whoever sent wrong ones, as many as can be told, whoever sent none", async () => {
		await fc.assert(
			fc.property(field, fc.integer({ min: 1, max: 16 }), fc.nat(15), fc.gen(), (of, parties, some, gen) => {
				const degree = some % parties;
				const places = [...Array(parties).keys()];
				const absent = gen(fc.subarray, places, { maxLength: parties - degree - 1 });
				const present = places.filter((place) => !absent.includes(place));
				const most = Math.floor((present.length - degree - 1) / 2);
				const wrong = gen(fc.subarray, present, { maxLength: most });
				const secrets = of.random(5);
				const shares = of.share(secrets, degree, parties);
				for (const place of wrong) {
					const at = gen(fc.nat, 4) * of.words;
					shares[place]![at] = shares[place]![at] === 3n ? 4n : 3n;
				}
				const sent = shares.map((share, place) => (absent.includes(place) ? undefined : share));
				expect(reconstruct(of, sent, degree)).toEqual({ secrets, wrong });
			}),
			{ numRuns: 300 },
		);
	});

	test("tells that shares are wrong where it cannot tell whose", async () => {
		await fc.assert(
			fc.property(field, fc.integer({ min: 1, max: 7 }), (of, degree) => {
				// One point more than it takes shows an error and not its place.
				const shares = of.share(of.random(5), degree, degree + 2);
				shares[degree]![0]! ^= 1n;
				expect(reconstruct(of, shares, degree)).toBeUndefined();
			}),
		);
		const shares = FIELDS.p127.share(FIELDS.p127.random(3), 3, 10).map((share, place) => {
			if (place < 4) share[2]! ^= BigInt(place + 1);
			return share;
		});
		expect(reconstruct(FIELDS.p127, shares, 3)).toBeUndefined();
		expect(() => reconstruct(FIELDS.p127, shares, 10)).toThrow(/10 shares cannot reconstruct/);
	});

	test("finds 25 liars among a hundred parties at once", () => {
		const of = FIELDS.p127;
		const values = of.share(of.random(1), 49, 100).map((share) => of.toIntegers(share)[0]!);
		const wrong = Array.from({ length: 25 }, (_, i) => 4 * i + 1);
		for (const place of wrong) values[place]! += BigInt(place);
		const startedMs = performance.now();
		expect(wrongValues(of, values, 49)).toEqual(wrong);
		expect(performance.now() - startedMs).toBeLessThan(2000);
	});
});
