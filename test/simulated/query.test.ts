/** Questions to one organization and to a federation of whole nodes: answers near the truth, paid for, alike everywhere. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { stringify } from "yaml";
import { RECORD_KINDS } from "../../node/api/compliance/recordKinds.ts";
import { addDataset } from "../../node/cli/data/addDataset.ts";
import type { QueryAnswer } from "../../src/techniques/queries/answer.ts";
import { digitsSlice, Fleet, type FleetNode } from "../daemon/fleet.ts";
import { type Run, runCli } from "../node/cli/cli.ts";

const SET = "digits-8x8";
const DELTA = "1e-6";
let fleet: Fleet;

beforeAll(async () => {
	fleet = await Fleet.start(3, () => ({ budgets: { epsilon: 6, delta: 1e-5 } }));
	await fleet.found();
	await fleet.addDigits();
});

afterAll(() => fleet?.end());

function query(node: FleetNode, ...args: string[]): Promise<Run> {
	return runCli(["--data-dir", node.directory, "--json", "query", ...args, "--data", SET]);
}

async function spent(node: FleetNode): Promise<number> {
	return (await node.call("budget.show", { dataset: SET })).budgets[0]?.epsilonSpent ?? Number.NaN;
}

/** Records of a digit among every `count`th row from `index` on. */
function trueCount(digit: string, index: number, count: number): number {
	return digitsSlice(index, count)
		.split("\n")
		.filter((line) => line.endsWith(`,${digit}`)).length;
}

/** Seven standard errors: a false alarm once in 10^11 for Gaussian noise; Laplace noise needs more. */
function expectNear(answer: QueryAnswer, truth: number, standardErrors = 7): void {
	if (answer.kind !== "count") throw new Error(`asked for a count, got ${answer.kind}`);
	expect(Math.abs(answer.count.value - truth)).toBeLessThan(standardErrors * answer.count.standardError + 1);
	expect(answer.count.standardError).toBeGreaterThan(0);
}

describe("a query of one organization", () => {
	it("is answered near the truth with pure epsilon, charged, and recorded for the analyst", async () => {
		const node = fleet.node(2);
		const before = await spent(node);
		const { code, stdout, stderr } = await query(node, "count", "--where", "digit=7", "--epsilon", "0.5");
		expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
		const { answer, charged, id } = JSON.parse(stdout);
		expectNear(answer, trueCount("7", 2, 3), 40);
		expect(charged).toEqual({ epsilon: 0.5, delta: 0 });
		expect(await spent(node)).toBeGreaterThan(before);
		const { budgets } = await node.call("budget.show", { dataset: SET });
		expect(budgets[0]?.charges.some(({ job }) => job === id)).toBe(true);
		expect(await spent(fleet.node(0))).toBe(0);
	});

	it("releases several answers chosen by the exponential mechanism", async () => {
		const node = fleet.node(1);
		const file = join(node.directory, "release.yaml");
		await writeFile(
			file,
			stringify({
				epsilon: 1,
				queries: [
					{ kind: "count", answers: { least: 0, largest: 2000, step: 1 } },
					{ kind: "mode", by: { column: "digit", categories: ["0", "1"] } },
				],
			}),
		);
		const run = await runCli([
			...["--data-dir", node.directory, "--json", "query", "release", file, "--data", SET],
		]);
		expect(run.code).toBe(0);
		const { answers, charged } = JSON.parse(run.stdout);
		expect(charged).toEqual({ epsilon: 1, delta: 0 });
		// Twelve times the 95 % bound: a false alarm once in 10^15.
		expect(Math.abs(answers[0].answer - 599)).toBeLessThan(12 * answers[0].error95);
		expect(["0", "1"]).toContain(answers[1].answer);
		await writeFile(file, "epsilon: 1\nqueries:\n  - kind: median\n");
		const wrong = await runCli(["--data-dir", node.directory, "query", "release", file, "--data", SET]);
		expect(wrong.code).toBe(2);
		expect(wrong.stderr).toContain("release.yaml:3");
	});

	it("costs nothing when it cannot be asked", async () => {
		const node = fleet.node(2);
		const before = await spent(node);
		for (const [wrong, code, what] of [
			[["sum", "--column", "nothing", "--bounds", "0,16", "--epsilon", "1"], 1, "nothing"],
			[["mean", "--column", "digit", "--bounds", "0,9", "--epsilon", "1"], 1, "classes"],
			[["histogram", "--by", "nothing", "--epsilon", "1"], 2, "--by"],
			[["count", "--epsilon", "60"], 6, "budget"],
		] as const) {
			const run = await query(node, ...wrong);
			expect(run.code).toBe(code);
			expect(JSON.parse(run.stdout).detail).toContain(what);
		}
		expect(await spent(node)).toBe(before);
	});
});

describe("a query of the federation", () => {
	it("is answered near the truth, alike at every node, and charged at every node", async () => {
		const asker = fleet.node(0);
		const { code, stdout, stderr } = await query(
			asker,
			...["count", "--where", "digit=3", "--epsilon", "1", "--delta", DELTA, "--federation"],
		);
		expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
		const { job, survivors, answer } = JSON.parse(stdout);
		expect(survivors).toBe(3);
		expectNear(answer, trueCount("3", 0, 1));
		for (const node of fleet.nodes) {
			const detail = await node.untilCompleted(job);
			expect(detail.answer).toEqual(answer);
			expect(detail.technique).toBe("query");
			expect(detail.model).toBeUndefined();
			expect(await spent(node)).toBeGreaterThan(0.5);
		}
	});

	it("has room for ten billion records a site", async () => {
		const { stdout, stderr } = await query(
			fleet.node(0),
			...["count", "--maximum-records", "10000000000", "--epsilon", "0.2", "--delta", DELTA, "--federation"],
		);
		expect(stderr).toBe("");
		expectNear(JSON.parse(stdout).answer, 1797);
	});

	it("answers a histogram over the classes", async () => {
		const by = "digit=0,1,2,3,4,5,6,7,8,9";
		const { code, stdout } = await query(
			fleet.node(1),
			...["histogram", "--by", by, "--epsilon", "1", "--delta", DELTA, "--federation"],
		);
		expect(code).toBe(0);
		const { answer } = JSON.parse(stdout);
		for (const [digit, count] of answer.counts.entries())
			expect(Math.abs(count - trueCount(String(digit), 0, 1))).toBeLessThan(7 * answer.standardError + 1);
	});

	it("is refused before anything leaves when the budget does not allow it", async () => {
		const before = await spent(fleet.node(2));
		const { code, stdout } = await query(
			fleet.node(2),
			...["count", "--epsilon", "7.9", "--delta", DELTA, "--federation"],
		);
		expect(code).toBe(6);
		expect(JSON.parse(stdout)).toMatchObject({ code: "policy.query_refused" });
		expect(await spent(fleet.node(2))).toBe(before);
	});

	it("is refused with the key that is wrong", async () => {
		const { code, stdout } = await query(
			fleet.node(0),
			...["mean", "--column", "digit", "--epsilon", "1", "--delta", DELTA, "--federation"],
		);
		expect(code).toBe(2);
		expect(JSON.parse(stdout).detail).toContain("query.bounds");
	});
});

describe("a computation on shares", () => {
	it("comes through a node that is killed, and tells the result on the command line", async () => {
		const [asker, lost] = [fleet.node(0), fleet.node(2)];
		const file = join(asker.directory, "digits.yaml");
		await writeFile(
			file,
			stringify({
				name: "digits",
				technique: "secure_mpc",
				protocol: "secret_sharing",
				data: { set: SET },
				program: { name: "histogram", by: [{ column: "digit", categories: ["3", "7"] }] },
				privacy: { mechanism: "distributed_gaussian", epsilon: 1, delta: Number(DELTA) },
			}),
		);
		const submitted = await runCli(["--data-dir", asker.directory, "--json", "job", "submit", file]);
		expect(submitted).toMatchObject({ code: 0, stderr: "" });
		const { id } = JSON.parse(submitted.stdout);
		await asker.untilJob(id, ({ state }) => state === "running");
		await lost.kill();
		await lost.start();
		for (const node of fleet.nodes) await node.untilCompleted(id);
		const shown = await runCli(["--data-dir", asker.directory, "job", "show", id]);
		expect(shown.stdout).toMatch(/program: +histogram/);
		const [, records] = /^7 +([\d.]+)/m.exec(shown.stdout) ?? [];
		expect(Math.abs(Number(records) - trueCount("7", 0, 1))).toBeLessThan(60);
	});
});

describe("the controls after all this", () => {
	it("find each release accepted and paid for, and each job has its records", async () => {
		for (const node of fleet.nodes) {
			const { laws } = await node.call("compliance.status", { federation: "fleet" });
			const checks = laws.flatMap(({ controls }) => controls).flatMap((control) => control.checks);
			expect(Object.fromEntries(checks.map(({ id, outcome }) => [id, outcome]))).toMatchObject({
				"budgets.replayed": "passed",
				"data.unchanged": "passed",
				"data.use_logged": "passed",
				"jobs.accepted": "passed",
				"network.clock": "passed",
				"network.encrypted": "passed",
				"node.orderly": node === fleet.node(2) ? "failed" : "passed",
				"policy.defaults": "failed",
				"releases.cohort": "passed",
				"releases.paid": "passed",
			});
		}
		const node = fleet.node(0);
		for (const { id: job } of (await node.call("job.list", {})).jobs.filter(
			({ state }) => state === "completed",
		))
			for (const kind of RECORD_KINDS)
				expect((await node.call("compliance.records", { kind, job })).records, kind).not.toEqual([]);
	});

	it("take an attestation on the command line, and notice a changed file", async () => {
		const { directory } = fleet.node(0);
		const compliance = (...args: string[]) => runCli(["--data-dir", directory, "compliance", ...args]);
		const file = join(directory, "digits.csv");
		await writeFile(file, "abc");
		await compliance("attest", "GDPR-04-a", "--role", "data steward", "--document", file);
		expect(await compliance("exclude", "ccpa", "--reason", "none in California")).toMatchObject({ code: 0 });
		const { code, stdout } = await compliance("status", "gdpr-04");
		expect(code).toBe(1);
		expect(stdout).toMatch(/has a file that changed.*GDPR-04-a, valid.*ba7816bf.*GDPR-04-b, missing/s);
	});
});

describe("record caps", () => {
	const WARDS = "wards";
	const federated = ["--federation", "--delta", DELTA];
	const ask = (...args: string[]) =>
		runCli(["--data-dir", fleet.node(0).directory, "query", ...args, "--data", WARDS, "--epsilon", "1"]);
	const spentOnWards = async (node: FleetNode) =>
		(await node.call("budget.show", { dataset: WARDS })).budgets[0]?.epsilonSpent;

	async function addWards(node: FleetNode, rows: number, capacity?: number): Promise<void> {
		const columns = {
			age: { kind: "number", bounds: [0, 110] },
			ward: { kind: "category", values: ["01", "1"] },
		};
		const label = { kind: "class", column: "ill", classes: ["no", "yes"] };
		const description = { name: WARDS, label, features: { scale: "unit", columns } };
		const path = join(node.directory, "wards.csv");
		const lines = Array.from({ length: rows }, (_, i) => `${i % 2 ? 40 : 60},${i % 3 ? "01" : "1"},no`);
		await writeFile(path, ["age,ward,ill", ...lines].join("\n"));
		await addDataset(node.client, { name: WARDS, path, description, ...(capacity && { capacity }) });
	}

	beforeAll(async () => {
		// The submitter has the smallest dataset, so its own size is too low a cap.
		for (const [index, rows] of [300, 2000, 9000].entries())
			await addWards(fleet.node(index), rows, 2 * rows);
	});

	it("refuse a stated cap below the public size, before any charge", async () => {
		const local = await ask("count", "--maximum-records", "599");
		expect(local.stderr).toMatch(/public size of 600 records.*--maximum-records.*policy\.many_records/);
		const job = await ask("count", "--maximum-records", "3999", ...federated);
		expect(job.stderr).toContain("query.maximumRecordsPerSite");
		for (const node of fleet.nodes) expect(await spentOnWards(node)).toBe(0);
		const atEdge = await ask("count", "--maximum-records", "600", "--where", "ward=01", "--json");
		expectNear(JSON.parse(atEdge.stdout).answer, 200, 12);
	});

	it("follow the largest size that a participant declares", async () => {
		const { stdout } = await ask("mean", "--column", "age", "--bounds", "0,100", ...federated);
		const [mean, records] = ["mean", "records"].map((row) =>
			Number(new RegExp(`^${row} +(\\S+)`, "m").exec(stdout)?.[1]),
		);
		expect(Math.abs(mean! - 50)).toBeLessThan(0.3);
		expect(Math.abs(records! - 11_300)).toBeLessThan(60);
		expect(stdout).toMatch(/^WARNING: Values of age outside 0 to 100 .*query\.clamped/);
		expect(stdout).toContain("Values outside 0 to 100 count as the nearest bound.");
	});

	it("stop a dataset that has outgrown the size it declared", async () => {
		const [node, ...others] = fleet.nodes as [FleetNode, FleetNode, FleetNode];
		const query = { kind: "count", privacy: { epsilon: 1, delta: 1e-6 } };
		const spec = { name: "outgrown", technique: "query", data: { set: WARDS }, query };
		const { id } = await others[0].frozenWhile(() =>
			others[1].frozenWhile(async () => {
				const job = await node.call("job.submit", { spec });
				await node.untilJob(job.id, ({ decision }) => decision === "accepted");
				await node.call("data.remove", { name: WARDS });
				await addWards(node, 20_001);
				return job;
			}),
		);
		const ended = await node.untilJob(id, ({ reason, answer }) => (reason ?? answer) !== undefined);
		expect(ended.answer).toBeUndefined();
		expect(ended.reason).toContain("above the 18000 records that the job was planned for");
	});

	it("take a true cap that is below the rounded size", async () => {
		const { stdout } = await ask("count", "--maximum-records", "20001", "--json");
		expectNear(JSON.parse(stdout).answer, 20_001, 12);
		expect((await ask("count", "--maximum-records", "18000")).stderr).toContain("policy.many_records");
	});
});
