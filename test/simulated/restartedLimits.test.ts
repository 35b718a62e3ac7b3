/** Accepted jobs and analysts' limits keep their hold on a budget across restarts. */
import { appendFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, expect, it } from "vitest";
import { digitsJob, Fleet, type FleetNode } from "../daemon/fleet.ts";

const SET = "digits-8x8";
let fleet: Fleet;
afterEach(() => fleet?.end());

async function scientist(node: FleetNode) {
	const { token } = await node.call("token.create", { name: "carol", role: "data_scientist" });
	return node.connect(token);
}
const count = (noiseMultiplier: number) => ({
	dataset: SET,
	query: { kind: "count", privacy: { noiseMultiplier } },
});
const codeOf = (call: Promise<unknown>) =>
	call.then(
		() => "answered",
		(error) => error.code as string,
	);

it("a query right after a restart does not take a running job's budget", async () => {
	fleet = await Fleet.start(3, () => ({ budgets: { epsilon: 5, delta: 1e-5 } }));
	await fleet.found();
	await fleet.addDigits();
	const node = fleet.node(0);
	const carol = await scientist(node);
	const { id: job } = await node.call("job.submit", { spec: digitsJob({ rounds: 20, epsilon: 4 }) });
	await node.untilJob(job, ({ history }) => history.length >= 1);
	await fleet.node(1).stop();
	await expect(carol.call("query.ask", count(1.1))).rejects.toThrow("unfinished jobs need");

	// As on a machine with more cores: the query need not queue behind the job's plan.
	await appendFile(join(node.directory, "node.yaml"), "training:\n  threads: 4\n");
	const outcomes = [];
	for (let restart = 0; restart < 3 && outcomes.at(-1) !== "answered"; restart++) {
		await node.stop();
		await node.start();
		outcomes.push(await codeOf(carol.call("query.ask", count(1.1))));
	}
	expect(outcomes).not.toContain("answered");
});

it("a token's limit counts its jobs over kills and stops", async () => {
	fleet = await Fleet.start(1, () => ({ budgets: { epsilon: 24, delta: 1e-5 } }));
	await fleet.addDigits();
	const node = fleet.node(0);
	const carol = await scientist(node);
	const spec = { ...digitsJob({ rounds: 10, epsilon: 2 }), technique: "differential_privacy" };
	const spent = async () =>
		(await node.call("budget.show", { dataset: SET })).budgets[0]!.analysts[0]!.epsilonSpent;

	// The limit is set after the job has begun, and after a kill.
	const { id: job } = await carol.call("job.submit", { spec });
	await node.untilJob(job, ({ history }) => history.length >= 2);
	await node.kill();
	await node.start();
	await node.call("budget.limit", { account: SET, analyst: "carol", epsilon: 2.5 });
	await node.untilCompleted(job);
	const before = await spent();
	expect(before).toBeGreaterThan(1.7);

	for (const end of ["stop", "kill", "stop"] as const) {
		await node[end]();
		await node.start();
		expect(await spent()).toBeCloseTo(before!, 9);
		const { id } = await carol.call("job.submit", { spec });
		expect(await node.untilJob(id, ({ state }) => state !== "proposed")).toMatchObject({ state: "rejected" });
		expect(await codeOf(carol.call("query.ask", count(2)))).toBe("budget.exceeded");
	}

	// Another token is not limited, and does not count.
	await node.untilCompleted((await node.call("job.submit", { spec })).id);
	expect(await spent()).toBeCloseTo(before!, 9);
});
