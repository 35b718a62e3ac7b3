/** Jobs whose trainers wait in a cluster's queue and are preempted, compared with the same jobs without interruption. */
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { runSimulator } from "./runtime/command.ts";

const SCRIPT = join(import.meta.dirname, "queuedTrainers/main.ts");
const WAITS = /waiting for trainer ward to attach from another machine/;
const ROUNDS = 6;
const JOBS = [
	{ job: "records", hours: 2, participants: 3 },
	{ job: "organizations", hours: 0.1, participants: 3 },
	{ job: "personal", hours: 0.1, participants: 3 },
	{ job: "correlated", hours: 0.1, participants: 3 },
	{ job: "alone", hours: 0.25, participants: 1 },
];

interface End {
	readonly trained: number;
	readonly model: readonly number[];
	readonly epsilonSpent: number;
}

interface Outcome {
	readonly whileQueued: string;
	/** The job's status at each participant, beginning with the one whose trainer is away. */
	readonly whilePreempted: readonly string[];
	readonly interrupted: readonly string[];
	readonly ends: readonly End[];
	readonly undisturbed: End;
}

describe("a job whose trainer is queued twice, and preempted at each kind of request", {
	tags: ["slow"],
}, () => {
	let outcomes: Outcome[];
	beforeAll(async () => {
		outcomes = await runSimulator<Outcome>(SCRIPT, ...JOBS.map(({ job, hours }) => `${job}=${hours}`));
	}, 480_000);

	it.for(JOBS)("waits, and completes like an undisturbed one: $job", (settings) => {
		const { whileQueued, whilePreempted, interrupted, ends, undisturbed } = outcomes[JOBS.indexOf(settings)]!;
		const [own, ...atPartners] = whilePreempted;
		expect(whileQueued).toMatch(WAITS);
		expect(own).toMatch(WAITS);
		for (const status of atPartners) expect(status).toMatch(/Site 1 declined.*once the trainer attaches/);
		const hasNoise = settings.job !== "personal";
		const last = hasNoise ? [] : ["train"];
		expect(interrupted).toEqual([...new Array(6).fill("train"), "evaluate", "evaluate", ...last]);

		expect(ends).toHaveLength(settings.participants);
		expect(undisturbed.epsilonSpent > 0).toBe(hasNoise);
		for (const [place, end] of ends.entries())
			expect(end).toEqual({
				state: "completed",
				survivors: new Array(ROUNDS).fill(settings.participants),
				// Only the round that was interrupted after its training is trained again.
				trained: undisturbed.trained + Number(place === 0),
				model: hasNoise ? ends[0]!.model : undisturbed.model,
				zeros: 0,
				differences: [],
				epsilonSpent: expect.closeTo(undisturbed.epsilonSpent, 6),
			});
	});
});
