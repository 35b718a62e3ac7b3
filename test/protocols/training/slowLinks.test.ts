import { expect, test } from "vitest";
import { DEFAULT_TIMING } from "#protocols/aggregation/sum/sumDecision.ts";
import { JobSimulation, type JobSimulationOptions } from "./jobSimulation.ts";

/** Builds a job that needs every member, with a phase timeout of 5 s. */
function buildJob(members: number, settings: JobSimulationOptions, timing = DEFAULT_TIMING): JobSimulation {
	return new JobSimulation({
		members,
		minimumSurvivors: members,
		corruption: 0,
		configure: (options) => ({ ...options, phaseTimeoutMs: 5000, timing }),
		...settings,
	});
}

// Spec: RND-10
test.each([
	{ members: 2, latencyMs: 2500 },
	{ members: 2, latencyMs: 15_000 },
	{ members: 5, latencyMs: 4000 },
])("$members members finish their rounds with $latencyMs ms of latency", ({ members, latencyMs }) => {
	const job = buildJob(members, { rounds: 2, latencyMs: [latencyMs, latencyMs] });
	job.run(7_200_000);
	expect(job.check().map(({ outcome }) => outcome)).toEqual(["released", "released"]);
});

// Spec: RND-10
test("the phase timeout doubles with each failed iteration, up to 8 times its first value", () => {
	const job = buildJob(3, { rounds: 1 });
	const openings: { leader: string; atMs: number }[] = [];
	job.simulation.intercept(({ from, message }, atMs) => {
		const kind = job.kind(message);
		if (kind === "open" && from !== openings.at(-1)?.leader) openings.push({ leader: from, atMs });
		return kind === "keys" ? [] : undefined;
	});
	job.run(600_000, () => openings.length > 5);

	const seconds = openings.slice(1).map(({ atMs }, i) => Math.floor((atMs - openings[i]!.atMs) / 1000));
	// From the third iteration on, a leader also pauses for 1, 2, 4 and 8 s before it opens its session.
	expect(seconds).toEqual([5, 10 + 1, 20 + 2, 40 + 4, 40 + 8]);
});

// Spec: RND-10
test("a leader whose longer phase exceeds the first stall limit is not replaced", () => {
	const job = buildJob(3, { rounds: 1 }, { ...DEFAULT_TIMING, stallMs: 6000 });
	// The first leader gives up after 5 s. The second receives the keys when it asks again 7 s later.
	job.simulation.intercept(({ message }, nowMs) =>
		job.kind(message) === "keys" && nowMs < 10_000 ? [] : undefined,
	);
	job.run();
	expect(job.check()[0]?.attempt).toBe(1);
});
