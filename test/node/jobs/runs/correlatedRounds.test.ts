import { describe, expect, test } from "vitest";
import { CorrelatedRounds } from "#node/jobs/runs/training/correlatedRounds.ts";
import { type CombinedSum, combine } from "#src/privacy/correlatedNoise/encoder.ts";
import type { CorrelationStrategy } from "#src/privacy/correlatedNoise/strategy.ts";

const TREE: CorrelationStrategy = { kind: "tree", minimumSeparation: 4, coefficients: new Float64Array() };
const BANDED: CorrelationStrategy = {
	kind: "banded",
	minimumSeparation: 4,
	coefficients: Float64Array.of(1, 0.5),
};
const STALE = 1000;
const REPEATED = expect.objectContaining({ code: "budget.repeated_round" });

/** A site whose vectors are its combined sums, without noise. */
function openSite(strategy = TREE) {
	const rounds = new CorrelatedRounds();
	return {
		compute: (round: number, sum: number) =>
			rounds.contribute(round, async () => {
				const combined = combine(strategy, rounds.takeHistory(), round, Float64Array.of(sum));
				rounds.keepHistory(combined.history);
				return combined as never;
			}) as unknown as Promise<CombinedSum>,
		fail: (round: number) => rounds.contribute(round, () => Promise.reject(new Error("no data"))),
		commit: (round: number, output: CombinedSum) => rounds.commit(round, output as never),
		retract: (output: CombinedSum) => rounds.retract(output as never),
	};
}

// Spec: REC-2
describe("a round that begins again", () => {
	test.each([
		["tree", TREE, [1, 3, 4, 15, 16, 48]],
		["banded", BANDED, [1, 2.5, 5, 10, 20, 40]],
	])("leaves no trace of an unsent sum in a %s history", async (_, strategy, expected) => {
		const site = openSite(strategy);
		const sent: CombinedSum[] = [];
		for (const round of expected.keys()) {
			await site.compute(round, STALE);
			const [, output] = await Promise.all([site.compute(round, STALE), site.compute(round, 2 ** round)]);
			site.commit(round, output);
			sent.push(output);
		}

		expect(sent.map(({ values }) => values[0])).toEqual(expected);
		expect(new Set(sent.flatMap(({ participations }) => participations)).size).toBe(2);
	});

	test("keeps the earlier rounds' sums through a failure", async () => {
		const site = openSite();
		await site.compute(0, 1);
		await site.compute(1, STALE);
		await expect(site.fail(1)).rejects.toThrow("no data");

		expect((await site.compute(1, 2)).values[0]).toBe(3);
	});

	test("repeats a vector that may have left", async () => {
		const site = openSite();
		const first = await site.compute(0, 1);
		site.commit(0, first);

		expect(await site.compute(0, 2)).toBe(first);
		expect(() => site.commit(0, first)).not.toThrow();
	});

	test("replaces a vector whose only charge was refused, but not the one before it", async () => {
		const site = openSite();
		site.commit(0, await site.compute(0, 1));
		const refused = await site.compute(1, STALE);
		site.commit(1, refused);
		site.retract(refused);

		const second = await site.compute(1, 2);
		expect(second.values[0]).toBe(3);
		expect(() => site.commit(0, second)).toThrow(REPEATED);
		expect(() => site.commit(1, second)).not.toThrow();
	});

	test("repeats a vector if only one of its two charges was refused", async () => {
		const site = openSite();
		const first = await site.compute(0, 1);
		site.commit(0, first);
		site.commit(0, first);
		site.retract(first);

		expect(await site.compute(0, 2)).toBe(first);
	});

	test.each([0, 1])("refuses the other vector if vector %i is charged first", async (first) => {
		const site = openSite();
		const outputs = [await site.compute(0, 1), await site.compute(0, 2)];
		site.commit(0, outputs[first]!);

		expect(() => site.commit(0, outputs[1 - first]!)).toThrow(REPEATED);
	});

	test("refuses a second vector after a later round has begun", async () => {
		const site = openSite();
		site.commit(0, await site.compute(0, 1));
		await expect(site.fail(1)).rejects.toThrow("no data");
		const second = await site.compute(0, 2);

		expect(() => site.commit(0, second)).toThrow(REPEATED);
	});
});
