/** Privacy budgets of whole nodes: charged, refused, killed, audited. */
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { digitsJob, Fleet, type FleetNode } from "../daemon/fleet.ts";
import { runCli } from "../node/cli/cli.ts";

const SET = "digits-8x8";
const ROUNDS = 8;
/** Two partitions, for a round that a restart may have computed twice. */
const CHARGES_PER_ROUND = 4;
let fleet: Fleet;
const roundsByJob = new Map<string, number>();

/** Three members of which one may be away. */
beforeAll(async () => {
	fleet = await Fleet.start(3, () => ({ budgets: { epsilon: 24, delta: 1e-5 } }));
	await fleet.found({ minimumSurvivorFraction: 0.6 });
	await fleet.addDigits();
});

afterAll(() => fleet?.end());

async function submitted(rounds: number): Promise<string> {
	const { id } = await fleet.node(0).call("job.submit", { spec: digitsJob({ rounds, epsilon: 4 }) });
	roundsByJob.set(id, rounds);
	return id;
}

/** Counts the rounds whose result the node never saw, because the other two went on without it. */
async function countSkippedRounds(node: FleetNode): Promise<number> {
	let skipped = 0;
	for (const [job, rounds] of roundsByJob)
		skipped += rounds - (await node.call("job.show", { job })).history.length;
	return skipped;
}

async function expectClean(node: FleetNode): Promise<void> {
	const audit = await node.call("budget.audit", {});
	expect({ node: node.organization, ...audit }).toMatchObject({ differences: [], overdrawn: [] });
	expect(audit.charges.released).toBeGreaterThan(0);
	expect(audit.executions).toBe(audit.charges.released);
	// The charge for a skipped round stays held, and counts in full.
	expect(audit.charges.open).toBeLessThanOrEqual(CHARGES_PER_ROUND * (await countSkippedRounds(node)));
}

describe("the ledgers of nodes", () => {
	it("pay for every release once, over kills in mid-round and restarts", async () => {
		const job = await submitted(ROUNDS);
		const victim = fleet.node(2);
		await fleet.node(0).untilJob(job, ({ history }) => history.length >= 2);
		await victim.kill();
		await victim.start();
		await fleet.node(0).untilJob(job, ({ history }) => history.length >= 4);
		await fleet.node(1).kill();
		await fleet.node(1).start();
		await Promise.all(fleet.nodes.map((node) => node.untilCompleted(job)));
		for (const node of fleet.nodes) await expectClean(node);
	});

	it("report what each job cost, and state it below what was promised", async () => {
		const job = await submitted(3);
		await Promise.all(fleet.nodes.map((node) => node.untilCompleted(job)));
		const node = fleet.node(0);
		const { rows, totals } = await node.call("budget.report", { job });
		expect(rows.map(({ partition }) => partition).sort()).toEqual(["heldOut", "train"]);
		for (const row of rows) {
			expect(row).toMatchObject({ dataset: SET, job, refunded: 0, executions: row.released });
			expect(row.epsilon).toBeGreaterThan(0);
			// Stated at the data set's delta, which is larger than the job's.
			expect(row.epsilon).toBeLessThanOrEqual(4);
			expect(row.durationMs).toBeGreaterThan(0);
		}
		expect(totals[0]?.epsilonPlanned ?? 99).toBeLessThan(totals[0]?.epsilonSpent ?? 0);
		const [shown] = (await node.call("budget.show", { dataset: SET })).budgets;
		expect(shown?.charges.every(({ analyst }) => analyst === node.peer)).toBe(true);
		expect(shown?.changes?.[0]).toMatchObject({ by: "node" });

		// An auditor sees which jobs there were, and what this one cost, but nothing of the budget.
		const file = join(node.directory, "proof.json");
		const prove = ["--data-dir", node.directory, "budget", "prove", SET, "--show", job, "--output", file];
		expect(await runCli(prove)).toMatchObject({ code: 0, stderr: "" });
		const { code, stdout } = await runCli(["budget", "verify", file]);
		expect({ code, stdout }).toMatchObject({
			code: 0,
			stdout: expect.stringContaining("The proof is valid"),
		});
		expect(stdout.match(/ train /g)).toHaveLength(2);
		expect(stdout.match(/ hidden$/gm)).toHaveLength(2);
	});

	it("keep a frozen account out of a job that the others finish", async () => {
		const node = fleet.node(2);
		await node.call("budget.open", {
			account: "clinic",
			kind: "organization",
			epsilon: 24,
			delta: 1e-5,
		});
		await node.call("budget.place", { account: SET, parent: "clinic" });
		const job = await submitted(6);
		await node.untilJob(job, ({ history }) => history.length >= 1);
		await node.call("budget.freeze", { account: "clinic", reason: "inquiry" });
		const withdrawn = await node.untilEvent("job.withdrawn", (event) => event.job === job);
		expect(withdrawn.data).toMatchObject({
			code: "budget.frozen",
			reason: expect.stringContaining("inquiry"),
		});
		await Promise.all(fleet.nodes.map((one) => one.untilCompleted(job)));
		const { accounts } = await node.call("budget.tree", {});
		expect(accounts.map(({ account }) => account)).toEqual(["clinic", SET]);
		expect(accounts[0]?.epsilonSpent).toBeGreaterThan(0);
		await expectClean(node);
	});
});
