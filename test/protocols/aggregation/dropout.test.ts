import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { sampleSize } from "../../sampleSize.ts";
import { CohortSimulation } from "./cohortSimulation.ts";
import { dropAt, expectAgreement, LAST_WORDS } from "./dropouts.ts";

describe("dropout of 20 % of ten participants", () => {
	// Spec: AGG-11
	test.each(LAST_WORDS)("instead of sending %s", (kind) => {
		const cohort = new CohortSimulation({ members: 10, minimumSurvivors: 8 });
		dropAt(
			cohort,
			new Map([
				[4, kind],
				[9, kind],
			]),
			false,
		);
		const alive = [0, 1, 2, 3, 5, 6, 7, 8];
		cohort.runUntilEnded(alive);
		const survivors = expectAgreement(cohort, alive);
		// Whoever had given its input is in the sum, alive or not.
		expect(survivors).toHaveLength(kind === "judged" || kind === "reveal" ? 10 : 8);
		for (const index of alive) expect(cohort.simulation.faults(cohort.peer(index))).toEqual([]);
	});
});

describe("members whose links are known to be gone", () => {
	// Spec: RND-10
	test.each(LAST_WORDS)("are not waited for when they go instead of sending %s", (kind) => {
		const cohort = new CohortSimulation({ members: 10, minimumSurvivors: 8 });
		dropAt(cohort, new Map([[4, kind]]), false, (index) => cohort.crash(index));
		const alive = [0, 1, 2, 3, 5, 6, 7, 8, 9];
		cohort.runUntilEnded(alive);
		expectAgreement(cohort, alive);
		// Far less than one phase's time of 5 s passed in all.
		expect(cohort.simulation.nowMs).toBeLessThan(2000);
	});

	test("are waited for again when the link comes back", () => {
		const cohort = new CohortSimulation({ members: 5, minimumSurvivors: 3 });
		const { simulation } = cohort;
		simulation.at(10, () => {
			for (const connected of [false, true]) {
				const effects = cohort.sums.get(cohort.peer(0))?.connectivity(cohort.peer(3), connected, 10);
				expect(effects?.output).toEqual([]);
			}
		});
		cohort.runUntilEnded();
		expect(cohort.check().survivors).toHaveLength(5);
	});
});

test("the sum is exact for random dropouts in every phase, the coordinator's too, with lost messages", {
	tags: "slow",
}, async () => {
	await fc.assert(
		fc.property(
			fc.integer({ min: 1, max: 1e6 }),
			fc.uniqueArray(fc.tuple(fc.integer({ min: 0, max: 6 }), fc.constantFrom(...LAST_WORDS)), {
				maxLength: 2,
				selector: ([index]) => index,
			}),
			fc.boolean(),
			(seed, drops, heard) => {
				const cohort = new CohortSimulation({
					members: 7,
					corruption: 1,
					minimumSurvivors: 4,
					seed,
					length: 9,
					lossProbability: 0.1,
				});
				dropAt(cohort, new Map(drops), heard);
				const gone = drops.map(([index]) => index);
				const alive = cohort.peers.map((_, i) => i).filter((i) => !gone.includes(i));
				cohort.runUntilEnded(alive, 400_000);
				expectAgreement(cohort, alive);
			},
		),
		{ numRuns: sampleSize(10), seed: 7 },
	);
});

describe("below the threshold", () => {
	// Spec: AGG-9
	test.each(["keys", "bundle", "input"] as const)(
		"too many die instead of sending %s: nothing is opened until one of them is back",
		(kind) => {
			// Three of five are a quorum, but four have to survive.
			const cohort = new CohortSimulation({ members: 5, corruption: 0, minimumSurvivors: 4 });
			const drops = new Map([
				[3, kind],
				[4, kind],
			]);
			dropAt(cohort, drops, false);
			cohort.simulation.run({ untilMs: 60_000 });
			expect(cohort.output(0, "skipped")?.reason).toMatch(/3 .*4/);
			expect(cohort.openedSeeds).toEqual([]);
			drops.clear();
			cohort.restart(3);
			cohort.runUntilEnded([0, 1, 2, 3], 400_000);
			expect(expectAgreement(cohort, [0, 1, 2, 3])).toEqual(cohort.peers.slice(0, 4));
		},
	);

	test("of a quorum nobody is asked for anything, and all goes on when there is one", () => {
		const cohort = new CohortSimulation({ members: 5, minimumSurvivors: 3 });
		cohort.crash(3);
		cohort.crash(4);
		let sent = 0;
		cohort.simulation.intercept(({ message }) => {
			if (message.kind === "open") sent++;
			return undefined;
		});
		cohort.simulation.run({ untilMs: 60_000 });
		expect(sent).toBe(0);
		cohort.restart(4);
		cohort.runUntilEnded([0, 1, 2, 4]);
		expect(cohort.check([0, 1, 2, 4]).iteration).toBe(0);
		expect(cohort.simulation.nowMs).toBeLessThan(62_000);
	});
});
