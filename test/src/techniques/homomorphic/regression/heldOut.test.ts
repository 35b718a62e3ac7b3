/** The quality on held-out records, computed by both organizations and compared with the same in plaintext. */
import { describe, expect, it } from "vitest";
import { MatrixOwner, VectorOwner } from "#crypto/homomorphic/maskedProducts.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import type { Exchange } from "#src/techniques/homomorphic/regression/exchange.ts";
import {
	accuracyMessageBytes,
	contributeToAccuracy,
	measureAccuracy,
} from "#src/techniques/homomorphic/regression/heldOutAccuracy.ts";
import { contributeToError, measureError } from "#src/techniques/homomorphic/regression/heldOutError.ts";
import { read, say } from "#src/techniques/homomorphic/regression/messages.ts";

type Change = (message: Uint8Array, turn: number) => Uint8Array;

/** Runs both sides. @returns the submitter's result and the messages that it received */
async function together(
	submitter: Exchange<number>,
	other: Exchange<void>,
	change: Change = (message) => message,
) {
	const received: Uint8Array[] = [];
	let largestBytes = 0;
	let [a, b] = [await submitter.next(new Uint8Array()), await other.next(new Uint8Array())];
	while (a.done !== true && b.done !== true) {
		largestBytes = Math.max(largestBytes, a.value.length, b.value.length);
		received.push(change(b.value, received.length));
		[a, b] = [await submitter.next(received.at(-1)!), await other.next(a.value)];
	}
	expect([a.done, b.done]).toEqual([true, true]);
	return { value: a.value as number, received, largestBytes };
}

function scoresFor(records: number, seed: number): Float64Array {
	const random = seededRandomForTests(seed);
	// Multiples of 1/8 from -4 to 4, so that sums of exactly 0 and both ends occur.
	return Float64Array.from({ length: records }, () => Math.round(64 * random()) / 8 - 4);
}

describe("accuracy", () => {
	const run = (own: Float64Array, others: Float64Array, labels: Float64Array, change?: Change) => {
		const session = randomBytes(32);
		return together(measureAccuracy(own, labels, session), contributeToAccuracy(others, session), change);
	};

	it.each([10, 4096, 4097])("of %i records is exact", { tags: "slow" }, async (records) => {
		const [own, others] = [scoresFor(records, 1), scoresFor(records, 2)];
		const labels = scoresFor(records, 3).map((noise, i) => Number(own[i]! + others[i]! + noise > 0));
		const correct = labels.filter((label, i) => Number(own[i]! + others[i]! > 0) === label).length;
		const { value, largestBytes } = await run(own, others, labels);
		expect(value).toBe(correct / records);
		expect(largestBytes).toBe(accuracyMessageBytes(records));
	});

	it("sends no message that repeats between runs, or whose length depends on the scores", async () => {
		const [own, labels] = [scoresFor(16, 1), new Float64Array(16)];
		const runs = [];
		for (const seed of [2, 2, 3]) runs.push((await run(own, scoresFor(16, seed), labels)).received);
		const [first, again, different] = runs as [Uint8Array[], Uint8Array[], Uint8Array[]];
		expect(different.map(({ length }) => length)).toEqual(first.map(({ length }) => length));
		// The last one is a 24-bit mask, which may repeat by chance.
		for (const [turn, message] of first.slice(0, -1).entries())
			if (message.length > 0) expect(again[turn]).not.toEqual(message);
	});

	it("fails on a truncated message in any turn", { tags: "slow" }, async () => {
		const scores = scoresFor(10, 1);
		const labels = new Float64Array(10);
		const { received } = await run(scores, scores, labels);
		for (const [turn, { length }] of received.entries()) {
			if (length === 0) continue;
			const cut: Change = (message, at) => (at === turn ? message.subarray(1) : message);
			await expect(run(scores, scores, labels, cut)).rejects.toThrow(
				expect.objectContaining({ code: expect.stringMatching(/^(mpc\.truncated|encryption\.malformed)$/) }),
			);
		}
	});
});

describe("root mean squared error", () => {
	async function run(residuals: Float64Array, scores: Float64Array, change?: Change) {
		const key = await VectorOwner.create(128);
		const multiplier = await MatrixOwner.create(128, key.publicKey);
		try {
			return await together(
				measureError(residuals, multiplier, 128),
				contributeToError(scores, key, 128),
				change,
			);
		} finally {
			key.free();
			multiplier.free();
		}
	}

	it.each([10, 8192, 8193])(
		"of %i records is that in plaintext, from a single masked number",
		async (records) => {
			const [residuals, scores] = [scoresFor(records, 1).map(Math.sin), scoresFor(records, 2).map(Math.cos)];
			const squares = residuals.reduce((sum, residual, i) => sum + (residual + scores[i]!) ** 2, 0);
			const { value, received } = await run(residuals, scores);
			expect(value).toBeCloseTo(Math.sqrt(squares / records), 3);
			expect(read("masked", received.at(-1)!).products).toHaveLength(1);
			for (const [turn, message] of received.slice(0, -1).entries())
				if (turn % 2 === 0) expect(read("vectors", message).vectors).toHaveLength(1);
				else expect(read("products", message).replies).toEqual([]);
		},
	);

	it("does not overflow with the largest errors on the most records that can be held out", {
		tags: "slow",
		timeout: 60_000,
	}, async () => {
		const records = 500_000;
		const { value } = await run(new Float64Array(records).fill(5), new Float64Array(records).fill(4));
		expect(value).toBeCloseTo(9, 6);
	});

	it("fails on a total of the wrong length", async () => {
		const longer: Change = (message, turn) =>
			turn === 2 ? say("masked", { products: new BigUint64Array(2) }) : message;
		await expect(run(scoresFor(10, 1), scoresFor(10, 2), longer)).rejects.toThrow(
			expect.objectContaining({ code: "encryption.malformed" }),
		);
	});
});
