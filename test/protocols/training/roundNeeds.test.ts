/** The function that says whom a round needs, against what the protocol does. */
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { minSafeSurvivors } from "#crypto/aggregation/limits.ts";
import { countNeeded, findShortfall, lacksKeyHolders } from "#protocols/aggregation/index.ts";
import { JobSimulation, type JobSimulationOptions } from "./jobSimulation.ts";

const scenarios = fc
	.record({ members: fc.integer({ min: 2, max: 5 }), corruption: fc.integer({ min: 0, max: 1 }) })
	.chain(({ members, corruption }) =>
		fc.record({
			members: fc.constant(members),
			corruption: fc.constant(corruption),
			minimumSurvivors: fc.integer({ min: Math.min(members, minSafeSurvivors(corruption)), max: members }),
			minimumRoster: fc.constantFrom(undefined, Math.min(3, members)),
			fixedSet: fc.constantFrom(false, false, false, true),
			fast: fc.boolean(),
			absent: fc.subarray([...new Array(members).keys()], { maxLength: Math.min(2, members - 1) }),
			idle: fc.subarray([...new Array(members).keys()], { maxLength: 1 }),
			seed: fc.nat(1000),
		}),
	);

// Spec: RND-13
test("a job advances exactly if it lacks nobody", async () => {
	const outcomes = new Set<boolean>();
	const property = fc.property(scenarios, ({ absent, idle, minimumRoster, fixedSet, ...settings }) => {
		const job = new JobSimulation({
			...settings,
			rounds: 2,
			configure: (options) => ({ ...options, minimumRoster, fixedSet }),
		});
		const peersAt = (places: readonly number[]) => places.map((place) => job.peer(place));
		const canFinish = findShortfall(job.job(0).terms, peersAt(absent), peersAt(idle)) === undefined;

		for (const peer of peersAt(idle)) job.broke.add(peer);
		job.simulation.at(1, () => {
			for (const place of absent) job.crash(place);
		});
		job.run(40_000);
		expect(job.results().map(({ outcome }) => outcome)).toEqual(canFinish ? ["released", "released"] : []);
		outcomes.add(canFinish);
	});
	await fc.assert(property, { seed: 1, numRuns: 30 });
	expect(outcomes.size).toBe(2);
});

// Spec: RND-13
test("the last decision needs only a quorum", () => {
	const job = new JobSimulation({ members: 5, minimumSurvivors: 5, rounds: 1 });
	const neededNow = () => countNeeded(job.job(job.coordinator).terms).members;
	expect(neededNow()).toBe(5);

	job.run(10_000, () => job.running.every((place) => job.job(place).roundInFlight === 1));
	expect(neededNow()).toBe(4);
	job.crash((job.coordinator + 1) % 5);
	job.run();
	expect(job.check()).toHaveLength(1);
});

// Spec: RND-13
test("an excluded participant votes, but fills no sum", () => {
	const electorate = { members: ["a", "b", "c", "d", "e"], corruption: 1 };
	const terms = { electorate, minimumSurvivors: 3, excluded: ["a", "b"] };
	expect(findShortfall(terms, ["a"])).toBeUndefined();
	expect(findShortfall(terms, ["a", "b"])).toEqual({ lacked: ["a", "b"], needed: 4 });
	expect(findShortfall(terms, ["c"])).toEqual({ lacked: ["a", "b", "c"], needed: 4 });
});

// Spec: RND-13
test("a round lacks key holders exactly if the protocol waits for them", async () => {
	const members = [..."abcdefg"];
	const cases = fc.record({
		holders: fc.subarray([...members, "outsider"], { minLength: 4 }),
		threshold: fc.integer({ min: 2, max: 7 }),
		corruption: fc.integer({ min: 0, max: 1 }),
		absent: fc.subarray(members, { maxLength: 2 }),
	});
	const outcomes = new Set<boolean>();
	const property = fc.property(cases, ({ holders, threshold, corruption, absent }) => {
		const electorate = { members, corruption };
		const beaconKey = (among: ReadonlySet<string>) =>
			holders.filter((peer) => among.has(peer)).length >= threshold ? new Uint8Array(32) : undefined;
		const waits = lacksKeyHolders({ electorate, beaconKey }, new Set(members).difference(new Set(absent)));
		const shortfall = findShortfall({ electorate, minimumSurvivors: 3, key: { holders, threshold } }, absent);
		expect(shortfall?.lacked).toEqual(waits ? absent.filter((peer) => holders.includes(peer)) : undefined);
		outcomes.add(waits);
	});
	await fc.assert(property, { seed: 1, numRuns: 200 });
	expect(outcomes.size).toBe(2);
});

describe("with sums of two among three", () => {
	const start = (settings: JobSimulationOptions = {}) =>
		new JobSimulation({
			members: 3,
			corruption: 0,
			minimumSurvivors: 2,
			fast: true,
			rounds: 6,
			readsState: true,
			taskMs: (_, { kind }) => (kind === "contribute" ? 500 : 1),
			...settings,
		});

	// Spec: AGG-2
	test.each([0, 1, 2])("two continue without member %i, which rejoins them", (away) => {
		const job = start();
		job.simulation.at(1000, () => job.crash(away));
		job.run(60_000, () => job.results().length === 3);
		job.restart(away);
		job.run();

		const sizes = job.check().map(({ survivors }) => survivors.length);
		expect([sizes.length, sizes[2], sizes[5]]).toEqual([6, 2, 3]);
	});

	// Spec: AGG-2
	test("a job for version 0.4.0 waits for the third", () => {
		const job = start({ configure: (options) => ({ ...options, minimumRoster: 3 }) });
		job.simulation.at(1, () => job.crash(2));
		job.run(30_000);
		expect(job.results()).toEqual([]);

		job.restart(2);
		job.run();
		expect(job.check()).toHaveLength(6);
	});

	// Spec: AGG-3
	test("nothing is dealt for the absent member, whose share would be the whole secret", () => {
		const job = start({ rounds: 1 });
		const leader = job.coordinator;
		const sealedFor: Uint8Array[] = [];
		job.simulation.at(1, () => job.crash((leader + 1) % 3));
		job.rewrite((leader + 2) % 3, "bundle", (message) => {
			const half = message.sealed.length / 2;
			sealedFor.push(message.sealed.slice(0, half), message.sealed.slice(half));
			return message;
		});
		job.run();
		expect(sealedFor.filter((sealed) => sealed.every((byte) => byte === 0))).toHaveLength(1);
	});

	// Spec: REC-2
	test("two finish although each restarts while the third stays away", async () => {
		const restarts = fc.array(fc.record({ place: fc.nat(1), atMs: fc.nat(5000), downMs: fc.nat(2000) }), {
			maxLength: 3,
		});
		// A sum of the second and third is lost. The first never saw it, and so voids the round with another result.
		const lostSum = [
			{ place: 0, atMs: 0, downMs: 763 },
			{ place: 0, atMs: 1430, downMs: 543 },
		];
		const property = fc.property(fc.nat(1000), fc.nat(2000), restarts, (seed, awayMs, events) => {
			const job = start({ seed, rounds: 4 });
			job.simulation.at(1 + awayMs, () => job.crash(2));
			for (const { place, atMs, downMs } of events) {
				job.simulation.at(1 + atMs, () => job.crash(place));
				job.simulation.at(2 + atMs + downMs, () => job.restart(place));
			}
			job.run(200_000, () => job.running.length === 2 && [0, 1].every((place) => job.job(place).done));
			expect(job.check()).toHaveLength(4);
		});
		await fc.assert(property, { seed: 2, numRuns: 10, examples: [[146, 1941, lostSum]] });
	});
});
