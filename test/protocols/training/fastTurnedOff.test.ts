/** A member that has turned fast rounds off speaks them with nobody, as node/jobs/runs/training/trainingMachine.ts has it. */
import { expect, test } from "vitest";
import type { TrainingJobOptions } from "#protocols/training/index.ts";
import type { JobSimulationOptions } from "./jobSimulation.ts";
import { WatchedJob } from "./watchedJob.ts";

const SETTINGS: JobSimulationOptions = { rounds: 4, latencyMs: [40, 40], taskMs: () => 0 };

/** Five members, one of which can turn fast rounds off. */
class SwitchedJob extends WatchedJob {
	/** The senders of fast messages since the switch. */
	readonly fastSenders = new Set<string>();
	readonly #state: { off?: number };

	constructor(settings: JobSimulationOptions = {}) {
		const state: { off?: number } = {};
		const configure = (options: TrainingJobOptions, index: number) => ({
			...options,
			fast: {
				isAllowedBy: (peer: string) => index !== state.off && peer !== this.job.peers[state.off ?? -1],
			},
		});
		super({ ...SETTINGS, configure, ...settings });
		this.#state = state;
		this.job.simulation.intercept(({ from, message }) => {
			if (state.off !== undefined && this.job.kind(message).startsWith("fast")) this.fastSenders.add(from);
			return undefined;
		});
	}

	turnOff(index: number): void {
		this.#state.off = index;
	}

	/** Runs the job, checks that every member has every result, and returns when the last one was certified. */
	finish(): number {
		let endMs = 0;
		this.job.simulation.onOutput((_, { kind }, nowMs) => {
			if (kind === "round") endMs = nowMs;
		});
		this.job.run();
		this.job.check();
		expect(this.violations).toEqual([]);
		expect(this.job.peers.flatMap((_, index) => this.job.faultCodes(index))).toEqual([]);
		return endMs;
	}
}

const roles = [
	{ role: "the coordinator", offset: 0 },
	{ role: "a follower", offset: 1 },
];

// Spec: FAST-2
test.each(roles)("with $role off, a job takes as long as one without fast rounds", ({ offset }) => {
	const switched = new SwitchedJob();
	const index = (switched.job.coordinator + offset) % 5;
	switched.turnOff(index);
	const without = new SwitchedJob({ configure: (options) => ({ ...options, fast: undefined }) });

	expect(switched.finish()).toBe(without.finish());
	expect(switched.fastSenders).not.toContain(switched.job.peer(index));
});

// Round 0 takes 16 delays of 40 ms, so these times cover each step of the first fast rounds.
const restarts = roles.flatMap((role) =>
	[660, 700, 740, 780, 820, 860].flatMap((atMs) => [10, 4000].map((downMs) => ({ ...role, atMs, downMs }))),
);

// Spec: FAST-2, FAST-12
test.each(restarts)(
	"$role stops at $atMs ms and returns off after $downMs ms",
	{ tags: "slow" },
	({ offset, atMs, downMs }) => {
		const switched = new SwitchedJob();
		const { job } = switched;
		const index = (job.coordinator + offset) % 5;
		job.simulation.at(atMs, () => job.crash(index));
		job.simulation.at(atMs + downMs, () => {
			switched.turnOff(index);
			job.restart(index);
		});

		switched.finish();
		expect(switched.fastSenders).not.toContain(job.peer(index));
	},
);
