/** Five whole nodes, of which one poisons its updates, under each mode of robustness. */
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { LocalTrainer } from "../../src/techniques/training/local/contribution.ts";
import { attackingModule } from "../../testnet/attacks/attackingModule.ts";
import { Fleet } from "../daemon/fleet.ts";
import { runOn } from "../machines.ts";
import { currentProcess } from "../simulator/runtime/system/process.ts";

const ATTACKER = 3;
const DIGITS = {
	technique: "federated_learning",
	data: { set: "digits-8x8" },
	model: { kind: "softmax_regression" },
};
let fleet: Fleet;

beforeAll(async () => {
	fleet = await Fleet.start(5, () => ({ policy: { exactResultsPerYear: 100 } }));
	await fleet.found({
		minimumSurvivorFraction: 0.6,
		privacyFloor: {
			requireDifferentialPrivacy: false,
			techniques: ["none", "site_gaussian", "distributed_gaussian"],
		},
	});
	await fleet.addDigits();
});

afterAll(() => fleet?.end());

/**
 * Loads a module that replaces `contribute`, and confines the replacement to the attacker, because simulated nodes share
 * their modules. Returns a function that ends the attack.
 */
async function attack(module: string): Promise<() => void> {
	const { prototype } = LocalTrainer;
	const honestly = prototype.contribute;
	await import(module);
	const attacking = prototype.contribute;
	const host = await runOn(fleet.node(ATTACKER).directory, async () => currentProcess()!.host);
	prototype.contribute = function (...args) {
		return (currentProcess()?.host === host ? attacking : honestly).apply(this, args);
	};
	return () => {
		prototype.contribute = honestly;
	};
}

async function run(more: object) {
	const spec = { ...DIGITS, ...more };
	const { id } = await fleet.node(0).call("job.submit", { spec });
	const details = await Promise.all(fleet.nodes.map((node) => node.untilCompleted(id)));
	expect(new Set(await Promise.all(fleet.nodes.map((node) => node.modelHash(id)))).size).toBe(1);
	return details;
}

const clearJob = (more: object = {}) => ({
	name: "in-the-clear",
	...DIGITS,
	training: { algorithm: "fedavg", rounds: 3, localLearningRate: 0.2, localBatch: 96 },
	privacy: { mechanism: "site_gaussian", epsilon: 8, delta: 1e-6, samplingRate: 0.2 },
	aggregation: { minimumSurvivors: 5 },
	robustness: { mode: "clear", rule: "multi_krum", attackers: 1, clientMomentum: 0.5 },
	...more,
});

describe("a job in the clear", () => {
	beforeAll(() => attack(attackingModule("sign-flip")));

	it("names who is left out at every node alike, and all end with one model", async () => {
		const details = await run(clearJob());
		const attacker = fleet.node(ATTACKER).peer;
		for (const { history } of details) {
			expect(history).toHaveLength(3);
			// One of five is left out in every round: -4 times an update is nobody's neighbour.
			for (const { leftOut } of history) expect(leftOut).toEqual([attacker]);
		}
	});

	it("is refused with noise in shares, and with more attackers than its rule stands", async () => {
		const submit = (spec: Record<string, unknown>) => fleet.node(0).call("job.submit", { spec });
		const shared = { mechanism: "distributed_gaussian", epsilon: 4, delta: 1e-6, samplingRate: 0.4 };
		await expect(
			submit(clearJob({ privacy: shared, training: { rounds: 2, expectedBatch: 345 } })),
		).rejects.toThrow(/has almost no noise/);
		const robustness = { mode: "clear", rule: "multi_krum", attackers: 2 };
		await expect(submit(clearJob({ robustness }))).rejects.toThrow(/multi_krum needs at least 7 updates/);
	});
});

const boundedJob = (robustness: object | undefined) => ({
	name: "bounded",
	...DIGITS,
	training: { algorithm: "fedavg", rounds: 4, localEpochs: 3, localBatch: 16, evaluateEveryRounds: 1 },
	privacy: { mechanism: "none" },
	aggregation: { updateNormBound: 2 },
	...(robustness === undefined ? {} : { robustness }),
});

describe("a member whose updates are fifty times too long", () => {
	beforeAll(() => attack(new URL("./oversizedUpdates.mjs", import.meta.url).href));

	it("is in no sum of a job that says nothing of it, which learns without it", async () => {
		const { history } = (await run(boundedJob(undefined)))[0]!;
		const attacker = fleet.node(ATTACKER).peer;
		expect(history).toHaveLength(4);
		for (const { survivors, excluded } of history) {
			expect(survivors).not.toContain(attacker);
			expect(excluded).toEqual([attacker]);
		}
		expect(history.at(-1)?.cohort).not.toContain(attacker);
		expect(history.at(-1)?.accuracy).toBeGreaterThan(0.5);
	});

	it("is refused a mode that would tell the others' short updates", async () => {
		const robustness = { mode: "reputation", attackers: 1 };
		const small = { ...boundedJob(robustness), compression: { coordinates: "random", share: 0.2 } };
		await expect(fleet.node(0).call("job.submit", { spec: small })).rejects.toMatchObject({
			code: "job.invalid",
		});
	});

	it("ruins a job that asks for the plain mean", async () => {
		const { history } = (await run(boundedJob({ mode: "none" })))[0]!;
		for (const { survivors, excluded } of history) {
			expect(survivors).toContain(fleet.node(ATTACKER).peer);
			expect(excluded).toBeUndefined();
		}
		expect(history.at(-1)?.accuracy ?? 0).toBeLessThan(0.5);
	});
});

const REPUTATION_JOB = {
	name: "reputation",
	...DIGITS,
	training: { algorithm: "fedavg", rounds: 5, localEpochs: 2, localLearningRate: 0.2, localBatch: 32 },
	privacy: { mechanism: "none" },
	aggregation: { updateNormBound: 2 },
	robustness: { mode: "reputation", attackers: 1, clientMomentum: 0.5 },
};

describe("a member that pulls against the common model", () => {
	beforeAll(() => attack(attackingModule("bit-flip")));

	it("is left out by its reputation at every node alike, and is not excluded", async () => {
		const details = await run(REPUTATION_JOB);
		const attacker = fleet.node(ATTACKER).peer;
		for (const { history } of details) {
			expect(history).toHaveLength(5);
			// The first round has nothing yet to hold anybody against, the second what the first made.
			expect(history[0]?.leftOut).toEqual([]);
			for (const { leftOut, survivors, excluded } of history.slice(1)) {
				expect(leftOut).toEqual([attacker]);
				expect(survivors).not.toContain(attacker);
				expect(excluded).toBeUndefined();
			}
		}
	});
});

describe("a member that sends random numbers, in jobs with a selection", () => {
	beforeAll(() => attack(attackingModule("garbage-masks")));

	it("is excluded by an enforced bound in the first round that asks it, and asked no more", async () => {
		const details = await run({
			name: "selected-and-bounded",
			training: { algorithm: "fedavg", rounds: 4, localEpochs: 2, localBatch: 16 },
			privacy: { mechanism: "none" },
			aggregation: { updateNormBound: 2 },
			robustness: { mode: "norm_bound" },
			selection: { strategy: "fair", size: 4 },
		});
		const attacker = fleet.node(ATTACKER).peer;
		const { history } = details[0]!;
		const first = history.findIndex(({ cohort }) => cohort.includes(attacker));
		// Four of five in each round, whoever was asked least often: the second at the latest.
		expect([0, 1]).toContain(first);
		for (const [index, { cohort, survivors, excluded, attempt }] of history.entries()) {
			expect(survivors).not.toContain(attacker);
			expect(excluded ?? []).toEqual(index < first ? [] : [attacker]);
			if (attempt === 0) expect(cohort).toHaveLength(4);
			if (index > first) expect(cohort).not.toContain(attacker);
		}
	});

	it("does not move the median of those asked in the clear", async () => {
		const details = await run({
			name: "selected-in-the-clear",
			training: { algorithm: "fedavg", rounds: 4, localEpochs: 3, localBatch: 16, evaluateEveryRounds: 1 },
			privacy: { mechanism: "none" },
			aggregation: { updateNormBound: 4 },
			robustness: { mode: "clear", rule: "coordinate_median", attackers: 1, clientMomentum: 0 },
			selection: { strategy: "uniform", size: 4 },
		});
		for (const { history } of details) {
			expect(history.map(({ survivors }) => survivors)).toEqual(
				details[0]!.history.map(({ survivors }) => survivors),
			);
			for (const { cohort, survivors, attempt } of history) {
				expect(cohort).toEqual(expect.arrayContaining(survivors));
				if (attempt === 0) expect(cohort).toHaveLength(4);
			}
		}
		// The attacker's numbers are among those asked in most rounds, and are no median of them.
		expect(details[0]!.history.at(-1)?.accuracy).toBeGreaterThan(0.5);
	});
});
