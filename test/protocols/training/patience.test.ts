/** Rounds that take long: many sessions in vain, long phases with a member that is slow or silent. */
import { describe, expect, test } from "vitest";
import type { TrainingJobOptions } from "#protocols/training/index.ts";
import { JobSimulation } from "./jobSimulation.ts";

/** As a node runs a job with long phases (node/jobs/admission/selection.ts). */
const longPhases =
	(phaseTimeoutMs: number) =>
	({ voidAfterMs: _, ...options }: TrainingJobOptions): TrainingJobOptions => ({
		...options,
		phaseTimeoutMs,
		timing: { heartbeatMs: 1000, suspicionMs: 3000, stallMs: 8 * phaseTimeoutMs },
	});

test("a round goes on after any number of sessions in vain", () => {
	const job = new JobSimulation({
		members: 3,
		minimumSurvivors: 2,
		rounds: 1,
		configure: (options) => ({ ...options, phaseTimeoutMs: 500 }),
		// Everybody trains longer than a phase waits.
		taskMs: (_, task) => (task.kind === "contribute" ? 130_000 : undefined),
	});
	job.run(300_000);
	const [result] = job.check();
	expect(result?.outcome).toBe("released");
	expect(result?.attempt).toBeGreaterThan(10);
});

describe("long phases", () => {
	test("leave a member the time that they are for: no session is lost to it", () => {
		const job = new JobSimulation({
			members: 5,
			rounds: 1,
			configure: longPhases(600_000),
			taskMs: (index, task) => (task.kind === "contribute" && index === 2 ? 500_000 : undefined),
		});
		job.run(1_000_000);
		expect(job.check()).toMatchObject([{ outcome: "released", attempt: 0, survivors: job.peers }]);
	});

	test("are for contributions alone where a job says so: silence elsewhere holds nobody up for long", {
		tags: "slow",
	}, () => {
		const slow = (silent: boolean) => {
			const job: JobSimulation = new JobSimulation({
				members: 5,
				rounds: 1,
				configure: (options) => ({
					...longPhases(5000)(options),
					contributionTimeoutMs: 3_600_000,
					timing: { heartbeatMs: 1000, suspicionMs: 3000, stallMs: 3_635_000 },
				}),
				taskMs: (index, task) =>
					task.kind === "contribute" && index === (job.coordinator + 2) % 5 ? 650_000 : undefined,
			});
			const deaf = job.peer((job.coordinator + 1) % 5);
			if (silent)
				job.simulation.intercept(({ from, message }) =>
					from === deaf && job.kind(message) === "keys" ? [] : undefined,
				);
			job.run(690_000);
			return { result: job.check()[0], peers: job.peers, deaf };
		};
		const all = slow(false);
		expect(all.result).toMatchObject({ outcome: "released", attempt: 0, survivors: all.peers });
		const { result, peers, deaf } = slow(true);
		expect(result).toMatchObject({ outcome: "released", attempt: 0 });
		expect(result?.survivors).toEqual(peers.filter((peer) => peer !== deaf));
	});

	test("are no reason to wait long before what was lost on the way is sent again", () => {
		const job = new JobSimulation({
			members: 5,
			rounds: 1,
			configure: (options) => ({
				...longPhases(5000)(options),
				contributionTimeoutMs: 3_600_000,
				timing: { heartbeatMs: 1000, suspicionMs: 3000, stallMs: 3_635_000 },
			}),
		});
		const unlucky = job.peer((job.coordinator + 1) % 5);
		const lost = new Set<string>();
		job.simulation.intercept(({ from, to, message }) => {
			const kind = job.kind(message);
			const isLost = (kind === "shareSet" && to === unlucky) || (kind === "input" && from === unlucky);
			if (!isLost || lost.has(kind)) return undefined;
			lost.add(kind);
			return [];
		});
		job.run(20_000);
		expect(job.results()[0]).toMatchObject({ outcome: "released", attempt: 0, survivors: job.peers });
		expect(lost.size).toBe(2);
	});

	test("hold nobody up for a member that has nothing to contribute, unless the sum needs it", () => {
		const contributing = (minimumSurvivors: number) => {
			const job = new JobSimulation({
				members: 5,
				minimumSurvivors,
				rounds: 1,
				configure: longPhases(600_000),
				taskMs: (index, task) => (task.kind === "contribute" && index === 2 ? 90_000 : undefined),
			});
			job.run(5000);
			job.absent(2, 0);
			job.run(20_000);
			const [early] = job.results();
			job.run(200_000);
			return { early, late: job.results()[0], peers: job.peers, away: job.peer(2) };
		};
		const without = contributing(3);
		expect(without.early?.survivors).toEqual(without.peers.filter((peer) => peer !== without.away));
		const needed = contributing(5);
		expect(needed.early).toBeUndefined();
		expect(needed.late).toMatchObject({ outcome: "released", attempt: 0, survivors: needed.peers });
	});

	test("hold nobody up for a site whose budget is used up", () => {
		const job = new JobSimulation({ members: 5, rounds: 1, configure: longPhases(600_000) });
		const broke = job.peer(2);
		job.broke.add(broke);
		job.run(20_000);
		expect(job.results()[0]?.survivors).toEqual(job.peers.filter((peer) => peer !== broke));
	});

	test("leave a coordinator the time to ask the holders of a silent survivor's shares", () => {
		const job = new JobSimulation({ members: 5, rounds: 1, configure: longPhases(30_000) });
		const silent = job.peer((job.coordinator + 1) % 5);
		job.simulation.intercept(({ from, message }) =>
			from === silent && job.kind(message) === "reveal" ? [] : undefined,
		);
		job.run(300_000);
		expect(job.check()).toMatchObject([{ outcome: "released", attempt: 0, survivors: job.peers }]);
	});
});
