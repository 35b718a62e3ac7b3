/** A node halts a job during which it keeps crashing. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { digitsJob, Fleet, type FleetNode } from "../daemon/fleet.ts";
import { eventually } from "../eventually.ts";
import { startCli } from "../node/cli/cli.ts";

let fleet: Fleet;
let node: FleetNode;

beforeAll(async () => {
	fleet = await Fleet.start(1, () => ({ budgets: { epsilon: 20, delta: 1e-5 } }));
	node = fleet.node(0);
	await fleet.addDigits();
});

afterAll(() => fleet?.end());

const spent = async () => (await node.call("budget.show", {})).budgets[0]?.epsilonSpent;

it("halts a job at the third crash or on request, and keeps its charges", async () => {
	const spec = { ...digitsJob({ rounds: 1000, epsilon: 2 }), technique: "differential_privacy" };
	const { id: job } = await node.call("job.submit", { spec });
	await node.untilEvent("job.round");
	// Without a budget, the job completes no round between the crashes.
	await node.call("budget.freeze", { account: "digits-8x8" });
	await node.untilJob(job, ({ state }) => state === "waiting");
	const charged = await spent();
	expect(charged).toBeGreaterThan(0);

	for (const crash of [1, 2, 3]) {
		await node.kill();
		await node.start();
		expect((await node.call("job.status", { job })).state === "failed").toBe(crash === 3);
	}
	expect((await node.call("job.show", { job })).reason).toContain("crashed 3 times in a row");
	await eventually(async () =>
		expect((await node.call("alert.list", {})).alerts).toContainEqual(
			expect.objectContaining({ rule: "job.failed" }),
		),
	);

	await node.call("job.resume", { job });
	await node.untilJob(job, ({ state }) => state === "waiting");
	await node.stop();
	const halting = startCli([
		"--data-dir",
		node.directory,
		"start",
		"--halt-jobs",
		"--passphrase-file",
		node.passphraseFile,
	]);
	try {
		await eventually(async () =>
			expect(await node.call("job.status", { job })).toMatchObject({
				state: "failed",
				reason: expect.stringContaining("--halt-jobs"),
			}),
		);
		expect(await spent()).toBe(charged);
	} finally {
		halting.signal("SIGTERM");
		await halting.ended;
	}
});
