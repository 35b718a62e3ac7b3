/** A sum that was decided on and that nobody opens: the job goes on, and never tells a difference of two sums without noise. */
import { expect, test } from "vitest";
import { JobSimulation } from "./jobSimulation.ts";

/** What carries a part of a decided sum, or the sum. */
const PARTS = ["reveal", "shareReply", "edgeReply", "ownEdges", "opening", "sum"];

/** Five sites whose first sum nobody gets; with it the last one of them leaves for good. */
function afterALostSum(options: { hasNoise: boolean; minimumSurvivors: number }): JobSimulation {
	const job = new JobSimulation({
		members: 5,
		rounds: 2,
		minimumSurvivors: options.minimumSurvivors,
		configure: (settings) => ({ ...settings, hasNoise: options.hasNoise }),
	});
	job.onSend("reveal", () => job.crash(4));
	job.simulation.intercept(({ message }) =>
		"round" in message && message.round === 0 && PARTS.includes(job.kind(message)) ? [] : undefined,
	);
	return job;
}

// Spec: RND-6, RND-7
test("with noise another sum may follow", () => {
	const job = afterALostSum({ hasNoise: true, minimumSurvivors: 3 });
	job.run();
	const [first, second] = job.check();
	expect(first).toMatchObject({ outcome: "void", lost: job.peers });
	expect(second).toMatchObject({ outcome: "released", survivors: job.peers.slice(0, 4) });
});

// Spec: RND-7
test("without noise the job waits until all its sites are back, and makes the same sum again", () => {
	const job = afterALostSum({ hasNoise: false, minimumSurvivors: 3 });
	job.run(60_000);
	expect(job.results()).toEqual([]);
	expect(job.outputs(0, "waits")).toMatchObject([{ round: 1 }]);
	job.restart(4);
	job.run();
	expect(job.check()).toMatchObject([{ outcome: "void" }, { outcome: "released", survivors: job.peers }]);
});

// Spec: RND-7
test("or until the people of a quorum agree that it goes on without them", () => {
	const job = afterALostSum({ hasNoise: false, minimumSurvivors: 3 });
	job.run(60_000);
	expect(job.job(0).waits).toBe(true);
	for (const index of [0, 1, 2]) job.agree(index);
	job.run(120_000);
	expect(job.results()).toEqual([]);
	job.agree(3);
	job.run();
	const others = job.peers.slice(0, 4);
	expect(job.check()).toMatchObject([{ outcome: "void" }, { outcome: "released", survivors: others }]);
});

// Spec: RND-7
test("also when a round in between is given up without a sum", { tags: "slow" }, () => {
	const job = new JobSimulation({
		members: 6,
		corruption: 1,
		rounds: 3,
		minimumSurvivors: 3,
		configure: (settings) => ({
			...settings,
			hasNoise: false,
			modulusBits: 32,
			screening: () => ({
				coordinates: 20,
				privateInputs: true,
				normBound: 2_000_000,
				reputation: { attackers: 1, scores: new Float64Array() },
			}),
		}),
	});
	job.simulation.intercept(({ message }) => {
		const kind = job.kind(message);
		const isHeldBack =
			"round" in message && (message.round === 0 ? PARTS.includes(kind) : kind === "propose");
		return isHeldBack && message.round < 2 ? [] : undefined;
	});
	job.run(60_000, () => job.outputs(0, "coordinator").some(({ round }) => round === 2));
	job.crash(5);
	job.run(200_000);
	expect(job.results().map(({ outcome }) => outcome)).not.toContain("released");
	job.restart(5);
	job.run(900_000);
	expect(job.check()).toMatchObject([
		{ outcome: "void", lost: job.peers },
		{ outcome: "void", lost: job.peers, attempt: 3 },
		{ outcome: "released", survivors: job.peers },
	]);
});

// Spec: RND-6
test.each([
	["a quorum", { silent: [0, 1], fixedSet: false }],
	["a participant of a fixed set", { silent: [0], fixedSet: true }],
])(
	"a sum is not lost while %s is connected but does not run the job",
	{ tags: "slow" },
	(_, { silent, fixedSet }) => {
		const job = new JobSimulation({
			members: 3,
			rounds: 1,
			minimumSurvivors: fixedSet ? 3 : 2,
			configure: (settings) => ({ ...settings, hasNoise: true, fixedSet, voidAfterMs: 20_000 }),
		});
		let isHeldBack = true;
		job.simulation.intercept(({ message }) =>
			isHeldBack && PARTS.includes(job.kind(message)) ? [] : undefined,
		);
		job.run(5000);
		// Unlike `job.crash`, this leaves the links up, as a job that is paused on a full disk does.
		for (const index of silent) job.simulation.crash(job.peer(index));
		job.run(30_000);
		expect(job.job(2).roundInFlight).toBe(0);

		isHeldBack = false;
		job.restart(0);
		job.run();
		expect(job.check()).toMatchObject([{ outcome: "released", survivors: job.peers }]);
	},
);
