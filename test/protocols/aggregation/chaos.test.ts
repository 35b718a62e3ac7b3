/**
 * Members crash, restart and are cut off at random, and messages are lost. Every sum ends, at everybody, and is the
 * plain sum of one set of inputs; the simulation itself watches that secrets of one proposal at most are opened.
 */
import { describe, expect, test } from "vitest";
import { seededRandomForTests } from "#testnet/simulate/seededRandom.ts";
import { sampleSize } from "../../sampleSize.ts";
import { type CohortOptions, CohortSimulation } from "./cohortSimulation.ts";

const SEEDS = Array.from({ length: sampleSize(5) }, (_, index) => index + 1);
const QUIET_FROM_MS = 20_000;

/** Disturbs a cohort until a time from which on everybody is up and hears the others. */
function disturb(cohort: CohortSimulation, seed: number): void {
	const { simulation, peers } = cohort;
	const random = seededRandomForTests(seed);
	const below = (count: number) => Math.floor(random() * count);
	const restart = (index: number) => {
		if (!simulation.isRunning(cohort.peer(index))) cohort.restart(index);
	};
	for (let disturbance = 0; disturbance < 8; disturbance++) {
		// Most sums are decided within half a second, if nothing happens.
		const atMs = random() < 0.5 ? random() * 500 : random() * QUIET_FROM_MS;
		const victims = random() < 0.2 ? [...peers.keys()] : [below(peers.length)];
		const forMs = random() < 0.5 ? 0 : random() * 8000;
		const isCut = random() < 0.2;
		simulation.at(atMs, () => {
			if (isCut) {
				const some = peers.filter(() => random() < 0.5);
				simulation.partition([some, peers.filter((peer) => !some.includes(peer))]);
				simulation.at(simulation.nowMs + forMs, () => simulation.heal());
				return;
			}
			for (const index of victims) if (simulation.isRunning(cohort.peer(index))) cohort.crash(index);
			simulation.at(simulation.nowMs + forMs, () => victims.forEach(restart));
		});
	}
	simulation.at(QUIET_FROM_MS + 8000, () => {
		simulation.heal();
		[...peers.keys()].forEach(restart);
	});
}

const COHORTS: Readonly<Record<string, CohortOptions>> = {
	"of five": { members: 5, minimumSurvivors: 3 },
	"with public parts": {
		members: 5,
		minimumSurvivors: 3,
		publicPart: (index) => new Uint8Array(20).fill(index),
	},
	"with screened inputs": {
		members: 5,
		minimumSurvivors: 3,
		input: (index, length) => new Uint32Array(length).fill(index + 1),
		configure: (config) => ({
			...config,
			screening: { coordinates: config.length, privateInputs: true, normBound: 20_000 },
		}),
	},
	"in a sparse graph": {
		members: 14,
		corruption: 2,
		minimumSurvivors: 8,
		cohort: { graph: "ring", holders: 6, threshold: 3, mates: 4, windowSurvivors: 1 },
	},
};

describe.each(Object.entries(COHORTS))("a cohort %s", (_, options) => {
	test.each(SEEDS)("ends whatever happens to it (%i)", { tags: "slow" }, (seed) => {
		const cohort = new CohortSimulation({ ...options, length: 9, seed, lossProbability: seed % 2 ? 0.1 : 0 });
		disturb(cohort, seed);
		const all = [...cohort.peers.keys()];
		cohort.simulation.run({ untilMs: 1_000_000, until: () => all.every((index) => cohort.isOver(index)) });
		expect(all.filter((index) => !cohort.isOver(index))).toEqual([]);
		const { survivors } = cohort.check(all.filter((index) => cohort.released(index) !== undefined));
		expect(survivors.length).toBeGreaterThanOrEqual(options.minimumSurvivors as number);
	});
});
