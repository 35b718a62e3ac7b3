/** Three nodes whose charter allows sums of two. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { digitsJob, Fleet } from "../daemon/fleet.ts";

let fleet: Fleet;

beforeAll(async () => {
	fleet = await Fleet.start(3, () => ({ budgets: { epsilon: 24, delta: 1e-5 } }));
	await fleet.found({ minimumSurvivorFraction: 0.6, minimumCohort: 2 });
	await fleet.addDigits();
});

afterAll(() => fleet?.end());

// Spec: RND-13
it("finishes a job after one has died, and runs new ones without it", async () => {
	const [first, second] = [fleet.node(0), fleet.node(1)];
	const finished = async (job: string) => {
		await Promise.all([first, second].map((node) => node.untilCompleted(job)));
		return await first.call("job.show", { job });
	};

	const { id: interrupted } = await first.call("job.submit", {
		spec: { ...digitsJob({ rounds: 6 }), waitFor: "all" },
	});
	await first.untilJob(interrupted, ({ history }) => history.length >= 1);
	await fleet.node(2).kill();
	expect((await finished(interrupted)).history.at(-1)?.survivors).toHaveLength(2);
	expect(await second.modelHash(interrupted)).toBe(await first.modelHash(interrupted));

	const { id: later } = await first.call("job.submit", { spec: { ...digitsJob(), waitFor: "quorum" } });
	expect((await finished(later)).history.map(({ survivors }) => survivors.length)).toEqual([2, 2, 2, 2]);

	const query = { kind: "count", privacy: { epsilon: 1, delta: 1e-7 } };
	const { id: asked } = await first.call("job.submit", {
		spec: { name: "count", technique: "query", data: { set: "digits-8x8" }, query, waitFor: "quorum" },
	});
	expect((await finished(asked)).answer).toBeDefined();

	for (const node of [first, second])
		expect(await node.call("budget.audit", {})).toMatchObject({ differences: [], overdrawn: [] });
});
