import { describe, expect, test } from "vitest";
import { rankMembers } from "#protocols/election/index.ts";
import type { RoundResult, TrainingTask } from "#protocols/training/index.ts";
import { drawnBeacon, JobSimulation, type JobSimulationOptions } from "./jobSimulation.ts";

const KEY = new Uint8Array(32).fill(6);

/** A job whose members know the federation's key, or what each knows of it. */
function keyed(
	settings: JobSimulationOptions = {},
	keyOf: (index: number) => Uint8Array | undefined = () => KEY,
) {
	return new JobSimulation({
		members: 5,
		rounds: 4,
		...settings,
		configure: (options, index) => ({ ...options, beaconKey: () => keyOf(index) }),
	});
}

function expectDrawn(results: readonly RoundResult[]): void {
	for (const { round, beacon, beaconKey } of results) {
		expect(beaconKey).toEqual(KEY);
		expect(beacon).toEqual(drawnBeacon(KEY, round));
	}
}

describe("beacons that the federation's key gives", () => {
	// Spec: RND-4
	test("are asked for once the sum is decided, and rank the next leaders", () => {
		const job = keyed({ roundsPerEpoch: 1 });
		const asked: string[] = [];
		job.simulation.onOutput((peer, output) => {
			if (output.kind === "stage") asked.push(`${peer}/${output.round}`);
		});
		job.run(60_000);
		const results = job.check();
		expect(results).toHaveLength(4);
		expectDrawn(results);
		const [options] = job.options;
		for (const [i, { survivors, beacon: seed }] of results.slice(0, -1).entries()) {
			const { federationId, charterHash, jobId } = options!;
			const ranked = rankMembers(
				{ federationId, charterHash, jobId, seed, epoch: i + 1 },
				job.peers,
				survivors,
			);
			expect(results[i + 1]?.coordinator).toBe(ranked[0]);
		}
	});

	test("come into use in the middle of a job, when there is a key", () => {
		const job: JobSimulation = keyed({ rounds: 8 }, (index) =>
			job.simulation.nowMs > 1_000 + 100 * index ? KEY : undefined,
		);
		job.run(120_000);
		const results = job.check();
		const first = results.findIndex(({ beaconKey }) => beaconKey !== undefined);
		expect(first).toBeGreaterThan(0);
		expectDrawn(results.slice(first));
	});

	test("wait for members that do not know the key yet", () => {
		const job: JobSimulation = keyed({ rounds: 2 }, (index) =>
			index < 2 || job.simulation.nowMs > 3_000 ? KEY : new Uint8Array(32).fill(index),
		);
		job.run(200_000);
		expect(job.check()).toHaveLength(2);
	});

	test("are asked for again after a restart in between", () => {
		const job = keyed({ taskMs: (_, { kind }) => (kind === "beacon" ? 2_000 : undefined) });
		let crashed = 0;
		job.onSend("decided", () => {
			const { nowMs } = job.simulation;
			for (const index of [0, 1, 2]) {
				job.simulation.at(nowMs + 500, () => job.crash(index));
				job.simulation.at(nowMs + 600, () => job.restart(index));
			}
			crashed += 1;
		});
		job.run(120_000);
		expect(crashed).toBe(1);
		const results = job.check();
		expect(results).toHaveLength(4);
		expectDrawn(results);
	});
});

describe("a leader cannot choose a weaker beacon", () => {
	const firstLeader = () => keyed({}).coordinator;

	// Spec: RND-2
	test.each([
		["omits the key", undefined],
		["names another key", new Uint8Array(32).fill(7)],
	])("one that %s gets no votes, and the next leader's round has the key's beacon", (_, named) => {
		const cheater = firstLeader();
		const job = keyed({ rounds: 2, roundsPerEpoch: 1 }, (index) => (index === cheater ? named : KEY));
		job.run(120_000);
		const results = job.check();
		expectDrawn(results);
		expect(results[0]?.attempt).toBe(1);
	});

	// Spec: RND-2
	test("while the key is new to the voters, a leader that lacks it loses no iteration", () => {
		const late = firstLeader();
		const job = new JobSimulation({
			rounds: 1,
			configure: (options, index) => ({
				...options,
				beaconKey: () => (index === late ? undefined : KEY),
				isKeyNew: () => true,
			}),
		});
		job.run();
		const [result] = job.check();
		expect([result?.attempt, result?.beaconKey]).toEqual([0, undefined]);
	});
});

describe("a round whose sum nobody opens", () => {
	const PARTS = ["reveal", "shareReply", "edgeReply", "ownEdges", "opening", "sum"];

	function unopened(settings: JobSimulationOptions = {}): readonly RoundResult[] {
		const job = keyed({ rounds: 2, ...settings });
		job.simulation.intercept(({ message }) =>
			"round" in message && message.round === 0 && PARTS.includes(job.kind(message)) ? [] : undefined,
		);
		job.run();
		const results = job.check();
		expect(results.map(({ outcome }) => outcome)).toEqual(["void", "released"]);
		return results;
	}

	// Spec: RND-4
	test("keeps the key's beacon, so withholding shares gains no predictable ranking", () => {
		expectDrawn(unopened());
	});

	test("has one result although the beacon reaches some members after they gave the sum up", () => {
		const isLate = (index: number, task: TrainingTask) =>
			index < 2 && task.kind === "beacon" && task.round === 0;
		expectDrawn(unopened({ taskMs: (index, task) => (isLate(index, task) ? 10_600 : undefined) }));
	});

	test("ends although its beacon never comes", () => {
		const isLost = (task: TrainingTask) => task.kind === "beacon" && task.round === 0;
		const [first] = unopened({ taskMs: (_, task) => (isLost(task) ? 1e9 : undefined) });
		expect(first?.beaconKey).toBeUndefined();
	});
});

test("a void result that is certified counts, although a late beacon has replaced it at every member", () => {
	const job = keyed({
		rounds: 2,
		taskMs: (_, task) => (task.kind === "beacon" && task.round === 0 ? 12_500 : undefined),
	});
	// Round 0 is given up after 10 s. The next one is notarized before the beacon comes, and finalized after it.
	job.simulation.intercept(({ message }, nowMs) => {
		if (message.kind !== "sum" || message.round !== 1 || message.message.kind !== "decision")
			return undefined;
		const finalizes = message.message.message.statements.some(({ statement }) => statement.kind === "final");
		return finalizes && nowMs < 14_000 ? [] : undefined;
	});
	job.run();
	expect(job.check().map(({ outcome }) => outcome)).toEqual(["void", "released"]);
});

describe("with fewer key holders connected than the threshold", () => {
	/** All five hold the key, all five are needed, and one is down. */
	function short(corruption: number) {
		const job = new JobSimulation({
			rounds: 1,
			corruption,
			configure: (options) => ({
				...options,
				beaconKey: (holders) => (holders.size === 5 ? KEY : undefined),
			}),
		});
		const absent = (job.coordinator + 1) % 5;
		job.crash(absent);
		return { job, absent };
	}

	test("a round waits and collects no input, if any member may be corrupt", () => {
		const { job, absent } = short(1);
		job.run(60_000);
		expect([...job.sent.keys()].filter((key) => key.endsWith("/input"))).toEqual([]);
		expect(job.job(job.coordinator).wait?.step).toBe("beacon");
		job.restart(absent);
		job.run(120_000);
		expectDrawn(job.check());
	});

	test("a round continues without the key, if the charter assumes no corrupt member", () => {
		const { job } = short(0);
		job.run(60_000);
		expect(job.check()[0]?.beaconKey).toBeUndefined();
	});
});
