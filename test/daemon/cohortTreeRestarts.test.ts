/** In a cohort tree, every sum with a node's update has a final charge there, over kills. */
import { afterAll, expect, it } from "vitest";
import { digitsJob, Fleet } from "./fleet.ts";

let fleet: Fleet;
afterAll(() => fleet?.end());

it("charges each round of a tree", { timeout: 280_000 }, async () => {
	fleet = await Fleet.start(6, () => ({ budgets: { epsilon: 24, delta: 1e-5 } }));
	await fleet.found({ assumedCorruptFraction: 0 });
	await fleet.addDigits();
	const spec = { ...digitsJob({ rounds: 8 }), aggregation: { cohortSize: 3, phaseTimeoutMs: 3000 } };
	const { id: job } = await fleet.node(0).call("job.submit", { spec });

	for (const [round, victims] of [
		[1, fleet.nodes.slice(1, 2)],
		[4, fleet.nodes],
	] as const) {
		const isCharged = async () => {
			const { budgets } = await fleet.node(1).call("budget.show", { dataset: "digits-8x8" });
			return budgets[0]!.charges.some((one) => Number(one.round) >= round) || undefined;
		};
		await fleet.node(1).until("a charge", isCharged);
		await Promise.all(victims.map((node) => node.kill()));
		await Promise.all(victims.map((node) => node.start()));
	}

	for (const node of fleet.nodes) {
		const { history } = await node.untilCompleted(job);
		const summed = history.filter(({ survivors }) => survivors.includes(node.peer)).map(({ round }) => round);
		const { budgets } = await node.call("budget.show", { dataset: "digits-8x8" });
		const own = budgets[0]!.charges.filter(({ partition }) => partition === "train");
		expect(summed.length).toBeGreaterThan(0);
		expect(own.filter(({ state }) => state === "released").map(({ round }) => round)).toEqual(
			expect.arrayContaining(summed),
		);
		expect((await node.call("budget.audit", {})).differences).toEqual([]);
	}
});
