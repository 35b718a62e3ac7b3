import { describe, expect, it } from "vitest";
import { COLUMNS, receiveLabels, sendLabels } from "#crypto/mpc/circuits/transfer/correlatedTransfer.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { chooseKeys, KeyOffer } from "#crypto/transfer/baseTransfer.ts";
import { rowsFromColumns } from "#crypto/transfer/transposition.ts";

const context = randomBytes(32);
const bits = (count: number) => randomBytes(count).map((byte) => byte & 1);

describe("oblivious transfer of keys", () => {
	it("gives the chosen one of each pair", () => {
		const offer = new KeyOffer();
		const choices = bits(20);
		const { answer, keys } = chooseKeys(context, offer.message, choices);
		const pairs = offer.pairs(context, answer, 20);
		expect(keys).toEqual(pairs.map((pair, i) => pair[choices[i] as 0 | 1]));
		expect(keys).not.toContainEqual(pairs[0]?.[1 - (choices[0] as number)]);
	});

	it("refuses bytes that are no group elements, the neutral one, and answers that are cut short", () => {
		const offer = new KeyOffer();
		expect(() => chooseKeys(context, new Uint8Array(32), bits(1))).toThrow(/invalid group element/);
		expect(() => offer.pairs(context, new Uint8Array(32).fill(255), 1)).toThrow(/invalid group element/);
		const { answer } = chooseKeys(context, offer.message, bits(2));
		expect(() => offer.pairs(context, answer.subarray(1), 2)).toThrow(/invalid group element/);
	});
});

describe("labels by oblivious transfer", () => {
	const difference = new Int32Array(randomBytes(16).buffer);
	const pairs = Array.from({ length: COLUMNS }, () => [randomBytes(32), randomBytes(32)] as const);
	const keys = pairs.map((pair, i) => pair[((difference[i >> 5]! >>> (i & 31)) & 1) as 0 | 1]);

	it.each([0, 1, 31, 32, 1000])(
		"differ from the sender's by its secret where the bit is 1: %i bits",
		(count) => {
			const choices = bits(count);
			const { message, labels } = receiveLabels(context, pairs, choices);
			const zeros = sendLabels(context, difference, keys, message, count);
			const expected = zeros.map((word, i) => word ^ (difference[i % 4]! & -choices[i >> 2]!));
			expect(labels).toEqual(expected);
		},
	);

	it("end when the receiver's bits are not the same in all columns, or a sum is wrong", () => {
		const { message } = receiveLabels(context, pairs, bits(100));
		const isOne = (i: number) => ((difference[i >> 5]! >>> (i & 31)) & 1) === 1;
		const column = message.slice();
		const words = 4 + 4;
		column[Array.from(pairs.keys()).findIndex(isOne) * words * 4]! ^= 1;
		const sum = message.slice();
		sum[sum.length - 1]! ^= 1;
		for (const wrong of [column, sum, message.subarray(4)])
			expect(() => sendLabels(context, difference, keys, wrong, 100)).toThrow(/consistency check/);
	});

	it.each([
		[128, 3],
		[480, 70],
	])("turns %i columns into rows, of %i words", (count, words) => {
		const columns = new Int32Array(randomBytes(count * words * 4).buffer);
		const rows = rowsFromColumns(columns, words, count);
		const expected = new Int32Array(rows.length);
		for (let row = 0; row < 32 * words; row++)
			for (let column = 0; column < count; column++)
				expected[(row * count + column) >> 5]! |=
					((columns[column * words + (row >> 5)]! >>> (row & 31)) & 1) << (column & 31);
		expect(rows).toEqual(expected);
	});
});
