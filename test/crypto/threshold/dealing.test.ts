import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { ORDER, randomScalar, type Scalar, scalarOf } from "#crypto/primitives/ristretto255.ts";
import {
	areCommitments,
	areValuesOf,
	combineCommitments,
	combineValues,
	type Dealt,
	deal,
} from "#crypto/threshold/dealing.ts";
import {
	type Commitments,
	forEachPurpose,
	GROUPS,
	type Keyset,
	PURPOSES,
	publicKey,
	publicShare,
	type SecretValues,
} from "#crypto/threshold/keyset.ts";
import { evaluate, polynomialOf, weightsAt } from "#crypto/threshold/polynomial.ts";
import { addPieces, isPiece, isSplitOf, splitForRepair } from "#crypto/threshold/repair.ts";

const integerOf = (scalar: Scalar) => BigInt(`0x${toHex(scalar.slice().reverse())}`);
const dealing = (threshold: number, holders: number, secrets?: SecretValues) =>
	deal({ seed: randomBytes(32), context: randomBytes(8), threshold, holders, secrets });

function combined(dealings: readonly Commitments[], weights?: readonly Scalar[]): Commitments {
	const steps = combineCommitments(dealings, weights);
	for (;;) {
		const { done, value } = steps.next();
		if (done === true) return value;
	}
}

/** A key of several dealings, with everybody's share. */
function key(threshold: number, holders: number): { keyset: Keyset; shares: SecretValues[] } {
	const dealings = Array.from({ length: threshold }, () => dealing(threshold, holders));
	return keyOf(dealings, threshold, holders);
}

function keyOf(dealings: readonly Dealt[], threshold: number, holders: number, weights?: readonly Scalar[]) {
	const keyset: Keyset = {
		epoch: 1,
		charterVersion: 1,
		threshold,
		holders: Array.from({ length: holders }, (_, i) => `holder ${i + 1}`),
		commitments: combined(
			dealings.map(({ commitments }) => commitments),
			weights,
		),
	};
	const shares = keyset.holders.map((_, i) =>
		combineValues(
			dealings.map(({ values }) => values[i] as SecretValues),
			weights,
		),
	);
	return { keyset, shares };
}

describe("a polynomial's value", () => {
	const scalar = fc.bigInt({ min: 0n, max: ORDER - 1n });

	it("is what big integers say, for every index", async () => {
		await fc.assert(
			fc.property(
				fc.array(scalar, { minLength: 1, maxLength: 20 }),
				fc.integer({ min: 1, max: 256 }),
				(c, at) => {
					const expected = c.reduceRight((sum, coefficient) => (sum * BigInt(at) + coefficient) % ORDER, 0n);
					expect(integerOf(evaluate(polynomialOf(c.map(scalarOf)), at))).toBe(expected);
				},
			),
			{ examples: [[Array(200).fill(ORDER - 1n) as bigint[], 256]] },
		);
	});

	it("is not told at 0, where the secret lies, nor beyond the largest index", () => {
		for (const at of [0, -1, 257, 1.5])
			expect(() => evaluate(polynomialOf([randomScalar()]), at)).toThrow(RangeError);
	});

	it("follows from as many others as it has coefficients, and from none that is named twice", () => {
		const polynomial = polynomialOf([1n, 2n, 3n].map(scalarOf));
		const indices = [7, 2, 90];
		const values = weightsAt(5, indices).map(
			(weight, i) => integerOf(weight) * integerOf(evaluate(polynomial, indices[i] as number)),
		);
		expect(values.reduce((a, b) => a + b) % ORDER).toBe(1n + 2n * 5n + 3n * 25n);
		expect(() => weightsAt(0, [1, 2, 1])).toThrow(/must be distinct/);
	});
});

describe("a dealing", () => {
	it("gives each holder a value that only its own index confirms", () => {
		const { commitments, values } = dealing(3, 5);
		for (const [i, value] of values.entries()) {
			expect(areValuesOf(commitments, i + 1, value)).toBe(true);
			expect(areValuesOf(commitments, i + 2, value)).toBe(false);
		}
	});

	it("is the same for the same seed and context, and another for others", () => {
		const request = { seed: randomBytes(32), context: randomBytes(8), threshold: 3, holders: 4 };
		expect(deal(request)).toEqual(deal(request));
		const other = deal({ ...request, context: randomBytes(8) });
		for (const purpose of PURPOSES)
			expect(other.commitments[purpose]).not.toEqual(deal(request).commitments[purpose]);
	});

	it("is refused with a value of zero or one that is not canonical", () => {
		const { commitments, values } = dealing(2, 2);
		const [value] = values as [SecretValues];
		expect(areValuesOf(commitments, 1, { ...value, beacon: scalarOf(0) })).toBe(false);
		const beyond = value.sealing.slice();
		beyond[31]! |= 0x20;
		expect(areValuesOf(commitments, 1, { ...value, sealing: beyond })).toBe(false);
	});

	it("has as many sound commitments as the threshold says, for each purpose", () => {
		const { commitments } = dealing(3, 3);
		expect(areCommitments(commitments, 3)).toBe(true);
		expect(areCommitments(commitments, 2)).toBe(false);
		const [first, , third] = commitments.signing as Uint8Array[];
		const unsound = [first as Uint8Array, new Uint8Array(32).fill(255), third as Uint8Array];
		expect(areCommitments({ ...commitments, signing: unsound }, 3)).toBe(false);
	});
});

describe("a key", () => {
	it("is held by all, and found by the threshold of them alone", () => {
		const { keyset, shares } = key(3, 5);
		for (const [i, share] of shares.entries())
			for (const purpose of PURPOSES)
				expect(GROUPS[purpose].multiplyBase(share[purpose])).toEqual(publicShare(keyset, purpose, i + 1));
		const found = (indices: number[]) => {
			const held = indices.map((index) => shares[index - 1] as SecretValues);
			return GROUPS.signing.multiplyBase(combineValues(held, weightsAt(0, indices)).signing);
		};
		expect(found([5, 1, 3])).toEqual(publicKey(keyset, "signing"));
		expect(found([5, 1])).not.toEqual(publicKey(keyset, "signing"));
	});

	it("stays the same when its holders deal their shares to others, with another threshold", () => {
		const { keyset, shares } = key(3, 5);
		const dealers = [2, 4, 5];
		const dealings = dealers.map((dealer) => dealing(4, 7, shares[dealer - 1]));
		const next = keyOf(dealings, 4, 7, weightsAt(0, dealers));
		for (const purpose of PURPOSES)
			expect(publicKey(next.keyset, purpose)).toEqual(publicKey(keyset, purpose));
		for (const [i, share] of next.shares.entries())
			expect(areValuesOf(next.keyset.commitments, i + 1, share)).toBe(true);
	});
});

describe("a lost share", () => {
	const { keyset, shares } = key(3, 5);
	const [lost, helpers] = [2, [1, 4, 5]];
	const split = helpers.map((helper) =>
		splitForRepair(lost, helpers, helper, shares[helper - 1] as SecretValues),
	);

	it("comes back from the threshold of helpers", () => {
		const sums = helpers.map((_, to) => addPieces(split.map(({ pieces }) => pieces[to] as SecretValues)));
		expect(addPieces(sums)).toEqual(shares[lost - 1]);
	});

	it("is repaired from pieces that their senders committed to, of their own shares", () => {
		const [first, second] = split as [(typeof split)[0], (typeof split)[0]];
		expect(isSplitOf(keyset, lost, helpers, 1, first.commitments)).toBe(true);
		expect(isSplitOf(keyset, lost, helpers, 4, first.commitments)).toBe(false);
		expect(isPiece(first.commitments, 2, first.pieces[2] as SecretValues)).toBe(true);
		expect(isPiece(first.commitments, 2, second.pieces[2] as SecretValues)).toBe(false);
		expect(isPiece(first.commitments, 3, forEachPurpose(randomScalar))).toBe(false);
	});
});
