/** An organization whose node is down while a job is submitted takes part in its later rounds. */
import { afterAll, beforeAll, expect, it } from "vitest";
import type { JobDetail } from "../../node/api/jobs/jobs.ts";
import { digitsJob, Fleet, type FleetNode } from "../daemon/fleet.ts";

const ROUNDS = 16;

let fleet: Fleet;

beforeAll(async () => {
	fleet = await Fleet.start(4, () => ({ budgets: { epsilon: 24, delta: 1e-5 } }));
	await fleet.found({ minimumSurvivorFraction: 0.6 });
	await fleet.addDigits();
});

afterAll(() => fleet?.end());

/** Rounds whose sum has a node's contribution, the final evaluation included. */
function roundsWith({ history, finalEvaluation }: JobDetail, { peer }: FleetNode): number[] {
	const sums = finalEvaluation === undefined ? history : [...history, finalEvaluation];
	return sums.filter(({ survivors }) => survivors.includes(peer)).map(({ round }) => round);
}

/** Rounds that a node's ledger has paid for, for good. */
async function paidBy(node: FleetNode, job: string): Promise<number[]> {
	const { budgets } = await node.call("budget.show", { dataset: "digits-8x8" });
	const paid =
		budgets[0]?.charges.filter((charge) => charge.job === job && charge.state === "released") ?? [];
	return [...new Set(paid.map(({ round }) => Number(round)))].sort((a, b) => a - b);
}

it("joins when it is back, pays for its own rounds, and goes on after a restart of all", async () => {
	const [first, second, needed, late] = fleet.nodes as [FleetNode, FleetNode, FleetNode, FleetNode];
	await late.kill();
	const { id: job } = await first.call("job.submit", { spec: digitsJob({ rounds: ROUNDS }) });
	await first.untilJob(job, ({ history }) => history.length >= 2);
	// Three of four are in every sum: without a fourth participant the job waits for each of them.
	await needed.kill();
	await late.start();
	await late.untilJob(job, ({ state }) => state === "running" || state === "waiting");
	await needed.start();
	const joined = await first.untilJob(job, (detail) => roundsWith(detail, late).length >= 2);
	expect(roundsWith(joined, late)).not.toContain(0);
	expect(roundsWith(joined, first)).toContain(0);

	await Promise.all(fleet.nodes.map((node) => node.kill()));
	// Any three would go on without the fourth, and the two whose rounds are compared below must miss none.
	await Promise.all([first.start(), late.start()]);
	await Promise.all([second.start(), needed.start()]);
	const done = await Promise.all(fleet.nodes.map((node) => node.untilCompleted(job)));
	expect(new Set(await Promise.all(fleet.nodes.map((node) => node.modelHash(job)))).size).toBe(1);
	const [shown] = done as [JobDetail];
	expect(roundsWith(shown, late)).toContain(ROUNDS - 1);
	expect(shown.finalEvaluation?.accuracy).toBeGreaterThan(0.6);
	expect(await paidBy(late, job)).toEqual(roundsWith(shown, late));
	expect(await paidBy(first, job)).toEqual(roundsWith(shown, first));
	expect((await late.call("budget.audit", {})).differences).toEqual([]);
});
