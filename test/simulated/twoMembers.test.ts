/** Two organizations train, query and run studies with the usual job files. */
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { parse, stringify } from "yaml";
import { digitsJob, digitsSlice, Fleet } from "../daemon/fleet.ts";
import { addSlices, STUDY } from "../daemon/smallStudy.ts";
import { runCli } from "../node/cli/cli.ts";

let fleet: Fleet;

const althing = (...args: string[]) => runCli(["--data-dir", fleet.node(0).directory, "--json", ...args]);

beforeAll(async () => {
	const policy = { techniques: ["federated_learning", "study", "query"] };
	fleet = await Fleet.start(2, () => ({ policy, budgets: { epsilon: 24, delta: 1e-5 } }));
	const rules = join(fleet.base, "rules.yaml");
	await writeFile(rules, stringify({ privacyFloor: { allowExactResults: true } }));
	await althing("federation", "create", "partners", "--two-members", "--rules", rules);
	await fleet.join(fleet.node(0), fleet.node(1));
	await fleet.connected();
	await Promise.all([fleet.addDigits(), addSlices(fleet, STUDY.data.set)]);
});

afterAll(() => fleet?.end());

async function run(spec: object) {
	const { id: job, disclosure } = await fleet.node(0).call("job.submit", { spec: spec as never });
	await Promise.all(fleet.nodes.map((node) => node.untilCompleted(job)));
	return { ...(await fleet.node(1).call("job.show", { job })), first: disclosure?.items[0] };
}

it("trains a private network, at the job's epsilon", async () => {
	const { id, history, first } = await run(digitsJob({ phaseTimeoutMs: 5000 }));
	expect(first).toMatchObject({ id: "own_totals", protection: "differential_privacy" });
	expect(history.map(({ survivors }) => survivors.length)).toEqual([2, 2, 2, 2]);
	expect(history.at(-1)?.epsilonSpent).toBeCloseTo(6, 0);
	expect(await fleet.node(0).modelHash(id)).toBe(await fleet.node(1).modelHash(id));
});

it("trains a network without noise, whose inputs are validated", async () => {
	const training = { algorithm: "fedavg", rounds: 3 };
	const job = { ...digitsJob({ phaseTimeoutMs: 5000 }), training, privacy: { mechanism: "none" } };
	const { history, first } = await run(job);
	expect(first).toMatchObject({ id: "own_totals", protection: "exact" });
	expect(history.at(-1)?.accuracy).toBeGreaterThan(0.25);
});

it("trains private trees", async () => {
	await addSlices(fleet, "spambase");
	const job = parse(await readFile("configs/jobs/spambase-boosted-trees.yaml", "utf8"));
	const { state, first } = await run({ ...job, training: { ...job.training, rounds: 4 } });
	expect([state, first?.id]).toEqual(["completed", "own_totals"]);
});

it("answers a query", async () => {
	const where = ["--data", "digits-8x8", "--where", "digit=7", "--delta", "1e-6"];
	const { stdout, stderr } = await althing("query", "count", ...where, "--epsilon", "1", "--federation");
	expect(stdout, stderr).toContain("standardError");
	const { value, standardError } = JSON.parse(stdout).answer.count;
	const truth = digitsSlice(0, 1).match(/,7$/gm)!.length;
	expect(Math.abs(value - truth)).toBeLessThan(7 * standardError);
});

it.each([
	["exact", { mechanism: "none" }],
	["differential_privacy", { mechanism: "distributed_gaussian", epsilon: 2 }],
])("runs a study, and says first what the partner learns: %s", async (protection, privacy) => {
	const { answer, first } = await run({ ...STUDY, privacy });
	expect(first).toMatchObject({ id: "own_totals", protection });
	expect(answer).toBeDefined();
});

// Spec: CHG-13
it("ends within its epsilon although a node is killed in mid-round", { timeout: 240_000 }, async () => {
	const node = fleet.node(1);
	const spec = digitsJob({ rounds: 8, epsilon: 1, phaseTimeoutMs: 5000 });
	const { id: job } = await fleet.node(0).call("job.submit", { spec });
	// A vector that has been paid for, and is not yet in a proposal, has to be computed again.
	for (const first of [0, 4]) {
		await node.untilEvent(
			"job.stage",
			({ job: id, data }) => id === job && data.stage === "input" && Number(data.round) >= first,
		);
		await node.kill();
		await node.start();
	}

	for (const one of fleet.nodes) {
		const { history, finalEvaluation, codedNotices = [] } = await one.untilCompleted(job);
		expect(history).toHaveLength(8);
		expect(finalEvaluation!.epsilonSpent).toBeLessThanOrEqual(1.001);

		const { rows } = await one.call("budget.report", { job });
		const paid = rows.find(({ partition, mechanism }) => partition === "train" && mechanism !== "nothing")!;
		expect(paid.charges).toBe(8);
		expect(codedNotices.map(({ code }) => code)).toEqual(paid.held === 0 ? [] : ["job.records_omitted"]);
	}
	expect(await fleet.node(0).modelHash(job)).toBe(await node.modelHash(job));
});

it("leaves ledgers that pass their audit", async () => {
	for (const node of fleet.nodes) {
		const { code, stdout } = await runCli(["--data-dir", node.directory, "budget", "audit"]);
		expect(code, stdout).toBe(0);
	}
});
