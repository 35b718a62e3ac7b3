/** Jobs with fast rounds recover from crashes and delays as well as jobs without them. */
import { describe, expect, test } from "vitest";
import type { TrainingJobOptions } from "#protocols/training/index.ts";
import { SCATTERED, VALIDATED } from "./fastOptions.ts";
import { JobSimulation, type JobSimulationOptions } from "./jobSimulation.ts";

const KEY = new Uint8Array(32).fill(6);

/** Three members on links with a fixed delay. Round 0 is a full one, and round 1 can be fast. */
function jobOf(settings: JobSimulationOptions, options: Partial<TrainingJobOptions> = {}): JobSimulation {
	return new JobSimulation({
		fast: true,
		members: 3,
		rounds: 2,
		latencyMs: [40, 40],
		configure: (plain) => ({ ...plain, ...options }),
		...settings,
	});
}

function followerOf(job: JobSimulation): number {
	return (job.coordinator + 1) % job.peers.length;
}

/** A large model cannot be fetched faster than it is computed. */
function dropStates(job: JobSimulation): void {
	job.simulation.intercept(({ message }) => (message.kind === "state" ? [] : undefined));
}

/** Returns a list that collects the receivers of these messages of round 1. */
function receiversOf(job: JobSimulation, kind: string): string[] {
	const receivers: string[] = [];
	job.simulation.intercept(({ to, message }) => {
		if (message.kind === "sum" && message.round === 1 && job.kind(message) === kind) receivers.push(to);
		return undefined;
	});
	return receivers;
}

describe("as with full rounds,", () => {
	test("a sum of three is unmasked if one dies after its vote and a fourth member returns", () => {
		const job = jobOf({ members: 4, corruption: 0, minimumSurvivors: 2 });
		const away = followerOf(job);
		const victim = (away + 1) % 4;
		job.simulation.at(100, () => job.crash(away));
		const swap = () => {
			job.crash(victim);
			job.restart(away);
		};
		job.onSend("vote", swap, { from: victim, round: 1 });
		job.run();
		expect(job.check()[1]).toMatchObject({ outcome: "released", attempt: 0 });
	});

	test("a leader that is 2.8 s late, with a limit of 3 s, keeps its round", () => {
		let leader = -1;
		const taskMs: JobSimulationOptions["taskMs"] = (index, task) =>
			index === leader && task.kind === "apply" && task.round === 0 ? 2800 : 1;
		const job = jobOf({
			taskMs: (index, task) => (task.kind === "contribute" ? 1500 : taskMs(index, task)),
		});
		leader = job.coordinator;
		dropStates(job);
		job.run();
		expect(job.check()[1]).toMatchObject({ attempt: 0, coordinator: job.peer(leader) });
	});

	test("a job ends if a sum fails validation and its beacon cannot be drawn", { tags: "slow" }, () => {
		let round = 0;
		const execute: JobSimulationOptions["execute"] = (_, task) => {
			if (task.kind === "contribute") round = task.round;
			if (task.kind === "beacon" && task.round === 1) throw new Error("the key was replaced");
			if (round !== 1 || task.kind !== "aggregate" || task.task.kind !== "unmask") return undefined;
			return { kind: "aggregated", result: { kind: "unmask", sum: new Uint32Array(20).fill(2 ** 30) } };
		};
		const job = jobOf({ execute }, { ...VALIDATED, beaconKey: () => KEY });
		job.run(60_000);
		expect(job.results().map(({ outcome }) => outcome)).toEqual(["released", "void"]);
	});
});

describe("a fast round", () => {
	test("that is lost waits for its beacon", () => {
		const taskMs: JobSimulationOptions["taskMs"] = (_, { kind }) => (kind === "beacon" ? 600 : 1);
		const job = jobOf({ taskMs }, { beaconKey: () => KEY });
		for (const index of job.peers.keys())
			job.rewriteFast(index, "seeds", (message) => ({ ...message, seeds: [], shares: [] }));
		job.run();
		expect(job.check()[1]).toMatchObject({ outcome: "void", beaconKey: KEY });
	});

	test("keeps the leader's slice for a member that is late but within the timeout", () => {
		let late = -1;
		const taskMs: JobSimulationOptions["taskMs"] = (index, task) =>
			index === late && task.kind === "apply" && task.round === 0 ? 8000 : 1;
		const job = jobOf({ taskMs }, { ...SCATTERED, phaseTimeoutMs: 15_000 });
		late = followerOf(job);
		dropStates(job);
		const opened = receiversOf(job, "open");
		job.run();
		job.check();
		expect(opened).toEqual([]);
	});
});
