import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { FIELDS, type Field } from "#crypto/mpc/fields/field.ts";
import { hiddenBits, PseudorandomSharing } from "#crypto/mpc/fields/pseudorandomSharing.ts";
import { agreeOnKeys, contributionTo, type SetKeys, setsWith } from "#crypto/mpc/fields/setKeys.ts";
import { openersOf } from "#crypto/mpc/fields/zeroSummands.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { sampleSize } from "#test/sampleSize.ts";

const CONTEXT = Uint8Array.of(1, 2, 3);
const field = fc.constantFrom(FIELDS.p61, FIELDS.p127);
/** Parties and how many of them may be corrupt. */
const shape = fc
	.integer({ min: 1, max: 8 })
	.chain((parties) => fc.tuple(fc.constant(parties), fc.integer({ min: 0, max: (parties - 1) >> 1 })));

function keysOf(parties: number, threshold: number, context = CONTEXT): SetKeys[] {
	const seeds = Array.from({ length: parties }, () => randomBytes(32));
	return seeds.map((seed, party) =>
		agreeOnKeys(
			{ parties, threshold, party },
			seed,
			seeds.map((other, from) => contributionTo(party, { parties, threshold, party: from }, other)),
			context,
		),
	);
}

function sharings(of: Field, parties: number, threshold: number): PseudorandomSharing[] {
	return keysOf(parties, threshold).map(
		({ keys }, party) => new PseudorandomSharing(of, { parties, threshold, party }, keys, CONTEXT),
	);
}

/** What all shares say, after a look that they are on polynomials of that degree. */
function opened(of: Field, shares: readonly BigUint64Array[], degree: number): BigUint64Array {
	const points = shares.map((_, place) => place + 1);
	const some = points.slice(0, degree + 1);
	for (const x of points.slice(degree + 1))
		expect(of.combine(shares.slice(0, degree + 1), of.weightsAt(x, some))).toEqual(shares[x - 1]);
	return of.combine(shares.slice(0, degree + 1), of.weightsAt(0, some));
}

describe("the keys of sets of parties", () => {
	test("are the same for all members, and nobody else", async () => {
		await fc.assert(
			fc.property(shape, ([parties, threshold]) => {
				const agreed = keysOf(parties, threshold);
				const keyOf = new Map<string, string>();
				for (const [party, { keys, checks }] of agreed.entries()) {
					for (const [i, set] of setsWith(party, { parties, threshold }).entries()) {
						expect(set).toContain(party);
						const key = Buffer.from(keys[i]!).toString("hex");
						expect(keyOf.get(set.join()) ?? key).toBe(key);
						keyOf.set(set.join(), key);
					}
					for (const [other, check] of checks.entries()) expect(agreed[other]!.checks[party]).toEqual(check);
				}
				expect(new Set(keyOf.values()).size).toBe(keyOf.size);
			}),
			{ numRuns: sampleSize(30) },
		);
	});

	test("differ visibly where a party contributed differently", () => {
		const [parties, threshold] = [5, 2];
		const seeds = Array.from({ length: parties }, () => randomBytes(32));
		const agreed = [0, 1].map((party) => {
			const received = seeds.map((seed, from) =>
				contributionTo(party, { parties, threshold, party: from }, seed),
			);
			if (party === 1) received[4]![0]! ^= 1;
			return agreeOnKeys({ parties, threshold, party }, seeds[party]!, received, CONTEXT);
		});
		expect(agreed[0]!.checks[1]).not.toEqual(agreed[1]!.checks[0]);
	});

	test("refuse contributions of a wrong length by their sender, too many sets, and no honest majority", () => {
		const own = { parties: 3, threshold: 1, party: 0 };
		const seed = randomBytes(32);
		const received = [new Uint8Array(), new Uint8Array(32), new Uint8Array(31)];
		expect(() => agreeOnKeys(own, seed, received, CONTEXT)).toThrow(/Party 2 contributed 31 bytes/);
		expect(() => agreeOnKeys(own, seed, received.slice(0, 2), CONTEXT)).toThrow(/Party 2 contributed 0/);
		expect(setsWith(0, { parties: 16, threshold: 7 })).toHaveLength(6435);
		expect(() => setsWith(0, { parties: 17, threshold: 8 })).toThrow(/24310 keys/);
		expect(() => setsWith(0, { parties: 4, threshold: 2 })).toThrow(/Fewer than half/);
	});
});

describe("pseudorandom sharing", () => {
	test("gives shares of random elements that nobody asked twice for", async () => {
		await fc.assert(
			fc.property(field, shape, fc.integer({ min: 1, max: 600 }), (of, [parties, threshold], length) => {
				const all = sharings(of, parties, threshold);
				const draw = () =>
					opened(
						of,
						all.map((sharing) => sharing.random(length)),
						threshold,
					);
				const [first, second] = [draw(), draw()];
				expect(new Set([...first, ...second]).size).toBe(first.length + second.length);
			}),
			{ numRuns: sampleSize(30) },
		);
	});

	test("gives shares of elements that one party knows, and no other", async () => {
		await fc.assert(
			fc.property(field, shape, fc.nat(7), (of, [parties, threshold], some) => {
				const owner = some % parties;
				const all = sharings(of, parties, threshold);
				for (let time = 0; time < 2; time++) {
					const known = all.map((sharing) => sharing.knownTo(owner, 9));
					expect(known[owner]!.elements).toEqual(
						opened(
							of,
							known.map(({ shares }) => shares),
							threshold,
						),
					);
					expect(known.filter(({ elements }) => elements !== undefined)).toHaveLength(1);
				}
			}),
			{ numRuns: sampleSize(40) },
		);
	});

	test("gives integers that one party knows, with room for what they hide", async () => {
		await fc.assert(
			fc.property(shape, fc.nat(), ([parties, threshold], some) => {
				const of = FIELDS.p127;
				const owner = some % parties;
				const known = sharings(of, parties, threshold).map((one) => one.integersKnownTo(owner, 20, 50));
				const shares = known.map((one) => one.shares);
				const elements = known[owner]!.elements!;
				expect(opened(of, shares, threshold)).toEqual(elements);
				const bits = hiddenBits({ parties, threshold }, 50);
				for (const value of of.toIntegers(elements)) {
					expect(value >= 0n).toBe(true);
					expect(value + 2n ** 49n < 2n ** BigInt(bits - 1)).toBe(true);
				}
				expect(known.filter((one) => one.elements !== undefined)).toHaveLength(1);
			}),
			{ numRuns: sampleSize(20) },
		);
	});

	test("gives integers within their bounds", async () => {
		await fc.assert(
			fc.property(shape, fc.integer({ min: 1, max: 70 }), ([parties, threshold], bits) => {
				const of = FIELDS.p127;
				const shares = sharings(of, parties, threshold).map((sharing) => sharing.integers(50, bits));
				const sets = (setsWith(0, { parties, threshold }).length * parties) / (parties - threshold);
				const values = of.toIntegers(opened(of, shares, threshold));
				const bound = BigInt(sets) << BigInt(bits + 40);
				expect(values.every((value) => value >= 0n && value < bound)).toBe(true);
				expect(values.some((value) => value > bound / BigInt(8 * sets))).toBe(true);
			}),
			{ numRuns: 30 },
		);
		expect(() => sharings(FIELDS.p61, 3, 1)[0]!.integers(1, 30)).toThrow(/too small to mask 30-bit integers/);
	});

	test("divides signed integers by powers of two, right on average", async () => {
		await fc.assert(
			fc.property(shape, fc.integer({ min: 1, max: 40 }), fc.gen(), ([parties, threshold], shift, gen) => {
				const of = FIELDS.p127;
				const value = gen(fc.bigInt, -(2n ** 63n), 2n ** 63n - 1n);
				const count = 400;
				const shared = of.share(of.fromIntegers(new Array(count).fill(value)), threshold, parties);
				const truncated = sharings(of, parties, threshold).map((sharing, party) => {
					const { mask, shifted } = sharing.truncation(count, 64, shift);
					return { masked: of.add(shared[party]!, mask), shifted };
				});
				const sum = opened(
					of,
					truncated.map(({ masked }) => masked),
					threshold,
				);
				const quotients = opened(
					of,
					truncated.map(({ shifted }) => of.subtract(of.shiftRight(sum, shift), shifted)),
					threshold,
				);
				const sets = (setsWith(0, { parties, threshold }).length * parties) / (parties - threshold);
				const errors = of.toIntegers(quotients).map((quotient) => {
					// In thousandths, exactly.
					const difference = ((quotient << BigInt(shift)) - value) * 1000n;
					return Number(difference >> BigInt(shift)) / 1000;
				});
				for (const error of errors) expect(Math.abs(error)).toBeLessThan(sets / 2 + 1);
				const mean = errors.reduce((total, error) => total + error, 0) / count;
				expect(Math.abs(mean)).toBeLessThan((5 * Math.sqrt(sets / 12 + 0.25)) / Math.sqrt(count) + 0.002);
			}),
			{ numRuns: 30 },
		);
		expect(() => sharings(FIELDS.p61, 3, 1)[0]!.truncation(1, 64, 16)).toThrow(/too small to divide/);
	});

	test("opens products by summands, one of each of the first parties", async () => {
		await fc.assert(
			fc.property(field, shape, fc.integer({ min: 1, max: 600 }), (of, [parties, threshold], length) => {
				const [a, b] = [of.random(length), of.random(length)];
				const [sharesOfA, sharesOfB] = [a, b].map((secrets) => of.share(secrets, threshold, parties));
				const all = sharings(of, parties, threshold);
				const summands = all
					.slice(0, openersOf({ threshold }))
					.map((sharing, party) => sharing.summands(of.multiply(sharesOfA![party]!, sharesOfB![party]!)));
				expect(summands.reduce((sum, summand) => of.add(sum, summand))).toEqual(of.multiply(a, b));
				if (threshold > 0) expect(new Set(summands.map((summand) => summand[0])).size).toBe(summands.length);
				for (const sharing of all.slice(summands.length))
					expect(() => sharing.summands(a)).toThrow(/not one of the parties that open/);
			}),
			{ numRuns: sampleSize(30) },
		);
	});

	test("is the same for a party that asks again only in another context", () => {
		const own = { parties: 3, threshold: 1, party: 0 };
		const { keys } = keysOf(3, 1)[0]!;
		const drawn = (context: Uint8Array) => new PseudorandomSharing(FIELDS.p61, own, keys, context).random(4);
		expect(drawn(CONTEXT)).toEqual(drawn(CONTEXT));
		expect(drawn(CONTEXT)).not.toEqual(drawn(Uint8Array.of(1)));
		expect(() => new PseudorandomSharing(FIELDS.p61, own, keys.slice(1), CONTEXT)).toThrow(/1 keys/);
	});
});
