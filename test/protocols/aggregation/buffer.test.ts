import { describe, expect, test } from "vitest";
import { encodeMembers } from "#protocols/memberSet.ts";
import { CohortSimulation } from "./cohortSimulation.ts";
import { corrupt } from "./corruption.ts";

const CAPACITY = 4;
const ROUND = 3;

/** Seven members; who has nothing ready stays out. */
function buffered(oldest: (index: number) => number = () => 1): CohortSimulation {
	return new CohortSimulation({
		members: 7,
		minimumSurvivors: 3,
		configure: (config) => ({
			...config,
			round: ROUND,
			buffer: {
				capacity: CAPACITY,
				oldestVersion: (peer) => oldest(config.electorate.members.indexOf(peer)),
			},
		}),
	});
}

function offerAt(cohort: CohortSimulation, atMs: number, index: number, version: number): void {
	cohort.simulation.at(atMs, () => cohort.offer(index, version));
}

describe("a buffered round", () => {
	test("takes the first that are ready, whenever that is, and waits for no other", () => {
		const cohort = buffered();
		const ready = [1, 3, 4, 6];
		// The third one long after the time that a phase has, the last one while a smaller roster would do.
		for (const [at, index] of ready.entries())
			offerAt(cohort, [1_000, 70_000, 130_000, 145_000][at]!, index, (at % 3) + 1);
		cohort.runUntilEnded(ready, 300_000);
		const survivors = ready.map((index) => cohort.peer(index));
		for (const index of ready) {
			expect(cohort.released(index)?.survivors).toEqual(survivors);
			expect(cohort.released(index)?.sum).toEqual(cohort.expectedSum(survivors));
		}
		for (const index of [0, 2, 5]) {
			expect(cohort.output(index, "input_wanted")).toBeUndefined();
			expect(cohort.output(index, "failed")).toBeUndefined();
		}
		for (const peer of cohort.peers) expect(cohort.simulation.faults(peer)).toEqual([]);
	});

	test("goes on with a part of the buffer when the rest does not come", () => {
		const cohort = buffered();
		for (const index of [0, 2, 5]) offerAt(cohort, 100, index, 2);
		cohort.runUntilEnded([0, 2, 5], 60_000);
		expect(cohort.released(0)?.survivors).toEqual([0, 2, 5].map((index) => cohort.peer(index)));
	});

	test("seats members whom a coordinator called idle last, and still seats them", () => {
		const cohort = buffered();
		const { simulation } = cohort;
		// Coordinator 0 reports members 1 and 2 three times, and disappears.
		simulation.at(100, () => {
			const members = encodeMembers(cohort.peers, [cohort.peer(1), cohort.peer(2)]);
			for (let i = 0; i < 3; i++)
				cohort.deliver(cohort.peer(0), 1, { kind: "idleSeats", members, iteration: 0 });
			cohort.crash(0);
		});
		for (const index of [1, 2]) offerAt(cohort, 200, index, 1);
		for (const index of [3, 4, 5]) offerAt(cohort, 6000, index, 2);
		cohort.runUntilEnded([3, 4, 5], 60_000);
		const survivors = cohort.check([3, 4, 5]).survivors.map((peer) => cohort.peers.indexOf(peer));
		expect(survivors).toEqual([expect.toBeOneOf([1, 2]), 3, 4, 5]);
	});

	test("is not blocked by cheaters that take turns at holding a seat, and call the honest idle whenever they lead", {
		tags: "slow",
	}, () => {
		const cohort = new CohortSimulation({
			members: 10,
			corruption: 3,
			minimumSurvivors: 6,
			timing: { heartbeatMs: 1000, suspicionMs: 3000, stallMs: 2000 },
			configure: (config) => ({
				...config,
				phaseTimeoutMs: 200,
				buffer: { capacity: 6, oldestVersion: () => 1 },
			}),
		});
		const honest = [3, 4, 5, 6, 7, 8, 9];
		const members = encodeMembers(cohort.peers, cohort.peers.slice(3));
		for (const index of cohort.peers.keys()) offerAt(cohort, 1, index, honest.includes(index) ? 2 : 1);
		for (const cheater of [0, 1, 2]) {
			corrupt(cohort, cheater, "keys", (_, { iteration }) => (iteration % 3 === cheater ? {} : null));
			corrupt(cohort, cheater, "bundle", () => null);
			corrupt(cohort, cheater, "roster", () => null);
			corrupt(cohort, cheater, "idleSeats", (report) => ({ message: { ...report, members } }));
		}
		const isOver = () => cohort.released(3) !== undefined || cohort.sums.get(cohort.peer(3))!.iteration > 30;
		cohort.simulation.run({ untilMs: 3_600_000, until: isOver });
		expect(cohort.check([3]).survivors).toHaveLength(6);
	});

	test("never goes on with fewer than have to survive", () => {
		const cohort = buffered();
		for (const index of [0, 2]) offerAt(cohort, 100, index, 2);
		cohort.simulation.run({ untilMs: 120_000 });
		for (const index of [0, 2]) expect(cohort.output(index, "input_wanted")).toBeUndefined();
	});

	test.each([
		["stale", 0],
		["from the future", ROUND + 1],
	])("refuses a contribution that is %s", (_, version) => {
		const cohort = buffered();
		offerAt(cohort, 100, 1, version);
		for (const index of [2, 3, 4, 5]) offerAt(cohort, 200, index, 2);
		cohort.runUntilEnded([2, 3, 4, 5], 60_000);
		expect(cohort.released(2)?.survivors).toEqual([2, 3, 4, 5].map((index) => cohort.peer(index)));
		expect(cohort.simulation.faults(cohort.peer(0))).toEqual([
			expect.objectContaining({ peer: cohort.peer(1), code: "aggregation.bad_advert" }),
		]);
	});

	test("refuses a contribution from a version that its author has contributed from before", () => {
		const cohort = buffered((index) => (index === 1 ? 3 : 1));
		offerAt(cohort, 100, 1, 2);
		for (const index of [2, 3, 4, 5]) offerAt(cohort, 200, index, 2);
		cohort.runUntilEnded([2, 3, 4, 5], 60_000);
		expect(cohort.released(2)?.survivors).not.toContain(cohort.peer(1));
	});

	test("of which a coordinator admits a stale favourite is refused by everybody", () => {
		// The coordinator alone believes that member 1 may still use version 0.
		const cohort = new CohortSimulation({
			members: 7,
			minimumSurvivors: 3,
			configure: (config, index) => ({
				...config,
				round: ROUND,
				buffer: {
					capacity: CAPACITY,
					oldestVersion: () => (index <= 1 ? 0 : 1),
				},
			}),
		});
		offerAt(cohort, 100, 1, 0);
		for (const index of [2, 3, 4]) offerAt(cohort, 200, index, 2);
		cohort.simulation.run({ untilMs: 20_000 });
		for (const index of [2, 3, 4]) {
			const [fault] = cohort.simulation.faults(cohort.peer(index));
			expect(fault).toMatchObject({ peer: cohort.peer(0), code: "aggregation.bad_roster" });
			expect(cohort.output(index, "input_wanted")).toBeUndefined();
		}
	});
});
