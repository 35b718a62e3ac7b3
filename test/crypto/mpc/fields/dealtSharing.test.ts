import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { DealtSharing } from "#crypto/mpc/fields/dealtSharing.ts";
import { FIELDS, type Field } from "#crypto/mpc/fields/field.ts";
import { openersOf } from "#crypto/mpc/fields/zeroSummands.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { sampleSize } from "#test/sampleSize.ts";

const CONTEXT = Uint8Array.of(1, 2, 3);

function sharings(of: Field, parties: number, threshold: number): DealtSharing[] {
	return Array.from(
		{ length: parties },
		(_, party) =>
			new DealtSharing(
				of,
				{ parties, threshold, party },
				(other) => hashFields("test", Math.min(party, other), Math.max(party, other)),
				CONTEXT,
			),
	);
}

/** Deals `length` elements, some dealer perhaps changing what it sends. */
function dealt(
	all: readonly DealtSharing[],
	length: number,
	change: (sent: BigUint64Array[][]) => void = () => {},
): void {
	const sent = all.map((sharing) => sharing.deal(length));
	change(sent);
	for (const [party, sharing] of all.entries()) sharing.accept(sent.map((shares) => shares[party]!));
}

/** By element, whether all shares lie on one polynomial of that degree. */
function consistent(of: Field, shares: readonly BigUint64Array[], degree: number): boolean[] {
	const points = shares.slice(0, degree + 1).map((_, place) => place + 1);
	const isRight = new Array<boolean>(of.lengthOf(shares[0]!)).fill(true);
	for (const [place, share] of shares.entries()) {
		const expected = of.combine(shares.slice(0, degree + 1), of.weightsAt(place + 1, points));
		for (const [i, difference] of of.toIntegers(of.subtract(share, expected)).entries())
			isRight[i] &&= difference === 0n;
	}
	return isRight;
}

const opened = (of: Field, shares: readonly BigUint64Array[], degree: number) =>
	of.combine(
		shares.slice(0, degree + 1),
		of.weightsAt(
			0,
			shares.slice(0, degree + 1).map((_, place) => place + 1),
		),
	);

describe("dealt sharing", () => {
	test("gives all parties shares of random elements, as many as they asked for", async () => {
		await fc.assert(
			fc.property(
				fc.constantFrom(FIELDS.p61, FIELDS.p127),
				fc.integer({ min: 1, max: 20 }),
				fc.integer({ min: 1, max: 60 }),
				(of, parties, length) => {
					const threshold = (parties - 1) >> 1;
					const all = sharings(of, parties, threshold);
					dealt(all, length);
					expect(all[0]!.available).toBeGreaterThanOrEqual(length);
					const drawn = [1, length - 1]
						.filter((count) => count > 0)
						.map((count) => {
							const shares = all.map((sharing) => sharing.random(count));
							expect(consistent(of, shares, threshold)).not.toContain(false);
							return opened(of, shares, threshold);
						});
					const elements = drawn.flatMap((vector) => of.toIntegers(vector));
					expect(new Set(elements).size).toBe(length);
					const coins = all.map((sharing) => sharing.checks(new Uint8Array(32)));
					expect(consistent(of, coins, threshold)).toEqual(new Array(parties).fill(true));
				},
			),
			{ numRuns: sampleSize(40) },
		);
	});

	test("opens products among a hundred parties", () => {
		const [of, parties, threshold, length] = [FIELDS.p61, 100, 49, 5];
		const all = sharings(of, parties, threshold);
		dealt(all, length);
		const [a, b] = [of.random(length), of.random(length)];
		const [x, y] = [a, b].map((secrets) => of.share(secrets, threshold, parties));
		const masks = all.map((sharing) => sharing.random(length));
		const summands = all
			.slice(0, openersOf({ threshold }))
			.map((sharing, party) => sharing.summands(of.add(of.multiply(x![party]!, y![party]!), masks[party]!)));
		const product = of.subtract(
			summands.reduce((sum, summand) => of.add(sum, summand)),
			opened(of, masks, threshold),
		);
		expect(product).toEqual(of.multiply(a, b));
	});

	test("shows who dealt what is no sharing, in the first element or the last", () => {
		const [of, parties, threshold] = [FIELDS.p127, 7, 3];
		for (const element of [0, 5]) {
			const all = sharings(of, parties, threshold);
			dealt(all, 20, (sent) => {
				sent[4]![2]![2 * element]! ^= 1n;
			});
			const checks = all.map((sharing) => sharing.checks(new Uint8Array(32).fill(9)));
			expect(consistent(of, checks, threshold).map((isRight, dealer) => [dealer, isRight])).toEqual(
				Array.from({ length: parties }, (_, dealer) => [dealer, dealer !== 4]),
			);
		}
	});

	test("refuses what was not dealt, what is of another length, and a corrupt majority", () => {
		const all = sharings(FIELDS.p61, 3, 1);
		expect(() => all[0]!.random(1)).toThrow(/1 random elements are needed, but only 0 of/);
		const sent = all.map((sharing) => sharing.deal(10)[0]!);
		expect(() => all[0]!.accept([sent[0]!, sent[1]!, sent[2]!.subarray(1)])).toThrow(/elements/);
		expect(() => sharings(FIELDS.p61, 4, 2)).toThrow(/Fewer than half/);
	});
});
