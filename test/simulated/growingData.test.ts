/** Datasets that grow, on whole nodes. */
import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, expect, it } from "vitest";
import { restore } from "../../node/backup/restore.ts";
import { digitsJob, Fleet, type FleetNode } from "../daemon/fleet.ts";
import { runOn } from "../machines.ts";
import { runCli } from "../node/cli/cli.ts";
import { numbers, PLAIN, VISITS, visits } from "../node/data/deliveries/visits.ts";

const DELTA = 1e-6;
const name = "visits";
let fleet: Fleet;

afterEach(() => fleet?.end());

async function althing({ directory }: FleetNode, ...args: string[]): Promise<string> {
	const { code, stdout, stderr } = await runCli(["--data-dir", directory, ...args]);
	expect(code, stderr).toBe(0);
	return stdout;
}

/** Writes a month's 400 visits, and returns the folder of all months. */
async function arrive({ directory }: FleetNode, month: number): Promise<string> {
	const folder = join(directory, name);
	await mkdir(folder, { recursive: true });
	await writeFile(join(folder, `${month}.csv`), visits(numbers(400 * month, 400)));
	return folder;
}

const countOf = (answer: unknown) => (answer as { count: { value: number } }).count.value;
const ask = (node: FleetNode, noiseMultiplier: number) =>
	node.call("query.ask", { dataset: name, query: { kind: "count", privacy: { noiseMultiplier } } });

/** The exact epsilon of composed Gaussian mechanisms, by integrating over their privacy loss, which is N(mu²/2, mu²). */
function exactEpsilon(releases: number, noiseMultiplier: number): number {
	const mu = Math.sqrt(releases) / noiseMultiplier;
	const step = 1e-3;
	let [low, high] = [0, 50];
	while (high - low > 1e-4) {
		const epsilon = (low + high) / 2;
		let delta = 0;
		for (let z = 0; z < 12; z += step)
			delta +=
				(Math.max(0, 1 - Math.exp(epsilon - mu * (mu / 2 + z))) * Math.exp((-z * z) / 2) * step) /
				Math.sqrt(2 * Math.PI);
		if (delta > DELTA) low = epsilon;
		else high = epsilon;
	}
	return low;
}

it("keeps the ledger of twelve monthly deliveries", async () => {
	const NOISE = 3.6;
	fleet = await Fleet.start(1, () => ({ budgets: { epsilon: 3, delta: DELTA } }));
	const node = fleet.node(0);
	await node.call("data.add", { name, path: await arrive(node, 1), description: VISITS, capacity: 500 });
	await node.call("budget.set", { dataset: "organization", epsilon: 12, delta: DELTA });
	const readings = Array<number>(12).fill(0);
	for (const month of numbers(1, 12)) {
		if (month > 1) {
			await arrive(node, month);
			expect(await althing(node, "data", "extend", name)).toContain(
				"It has a new privacy budget of epsilon 3 at delta 0.000001.",
			);
		}
		if (month === 7) await node.kill().then(() => node.start());
		const { answer, deliveries = { first: 1, last: 1 } } = await ask(node, NOISE);
		// A delivery can pay for four counts.
		const first = Math.max(1, month - 3);
		expect(deliveries).toEqual({ first, last: month });
		expect(Math.abs(countOf(answer) - 400 * (month - first + 1))).toBeLessThan(8 * NOISE);
		expect(JSON.stringify(answer).includes("spent_deliveries")).toBe(first > 1);
		for (let read = first; read <= month; read++) readings[read - 1]!++;
	}

	const { deliveries = [] } = await node.call("data.show", { name });
	const [organization] = (await node.call("budget.tree", {})).accounts;
	const stated = [...deliveries, organization!].map(({ epsilonSpent }) => epsilonSpent!);
	for (const [i, releases] of [...readings, readings.reduce((a, b) => a + b)].entries()) {
		// The filter allows each release to depend on the last, which costs up to a quarter more.
		expect(stated[i]! / exactEpsilon(releases, NOISE)).toBeGreaterThan(1);
		expect(stated[i]! / exactEpsilon(releases, NOISE)).toBeLessThan(1.25);
	}
	await expect(ask(node, 1)).rejects.toMatchObject({ code: "budget.exceeded" });
	expect(await node.call("budget.audit", {})).toMatchObject({
		charges: { total: 24 },
		differences: [],
		overdrawn: [],
	});

	const proof = join(node.directory, "proof.json");
	await expect(node.call("budget.state", { account: name })).rejects.toMatchObject({
		code: "budget.unprovable",
	});
	await althing(node, "budget", "prove", name, "--delivery", "5", "--output", proof);
	expect(await althing(node, "budget", "verify", proof)).toContain("visits/delivery-5");
	const report = join(node.directory, "report.json");
	await althing(node, "compliance", "report", "--law", "gdpr", "--output", report);
	expect(await readFile(report, "utf8")).toMatch(/"recordsAtMost": ?6000/);

	const page = await readFile(join(import.meta.dirname, "../../docs/how-to/growing-data.md"), "utf8");
	const undated = (text: string) => text.replaceAll(/\d{4}-\d\d-\d\d/g, "DATE");
	expect(undated(await althing(node, "data", "show", name))).toContain(
		undated(/^DELIVERY[^`]+/m.exec(page)![0].trim()),
	);
});

it("reads and charges only the deliveries that jobs were accepted for", async () => {
	fleet = await Fleet.start(3, (index) => ({
		budgets: { epsilon: 10, delta: DELTA },
		policy: { autoApproveJobs: index < 2, techniques: ["query", "federated_learning", "study", "psi"] },
	}));
	await fleet.found({ privacyFloor: { requireDifferentialPrivacy: false } });
	const [grown, growing, deciding] = [fleet.node(0), fleet.node(1), fleet.node(2)];
	for (const node of fleet.nodes)
		await node.call("data.add", {
			name,
			path: await arrive(node, 1),
			description: { ...PLAIN, key: "id" },
			stream: node === grown,
		});
	const deliver = (node: FleetNode, month: number) =>
		arrive(node, month).then(() => node.call("data.extend", { name }));
	await ask(grown, 0.6);
	for (const month of [2, 3]) await deliver(grown, month);

	const training = digitsJob({ set: name, rounds: 3, epsilon: 3, phaseTimeoutMs: 60_000 });
	const { data } = training;
	const privacy = { epsilon: 3, delta: DELTA };
	const specs = [
		{ name: "count", technique: "query", data, query: { kind: "count", privacy } },
		training,
		{
			...training,
			name: "trees",
			model: { kind: "boosted_trees" },
			training: { rounds: 2 },
			privacy: { mechanism: "distributed_gaussian", ...privacy },
		},
		{
			name: "study",
			technique: "study",
			data,
			privacy: { mechanism: "distributed_gaussian", ...privacy },
			analyses: [{ kind: "table_one", columns: ["x"] }],
		},
	];
	const jobs: string[] = [];
	for (const spec of specs) {
		const { id } = await grown.call("job.submit", { spec });
		await deciding.untilJob(
			id,
			({ participants }) => participants.filter(({ decision }) => decision === "accepted").length === 2,
		);
		jobs.push(id);
	}
	await deliver(grown, 4);
	await deliver(growing, 2);
	await grown.kill();
	await grown.start();
	await fleet.connected();
	for (const [i, job] of jobs.entries()) {
		await deciding.call("job.approve", { job });
		await deliver(grown, 5 + i);
		const done = await grown.untilCompleted(job);
		expect(done.deliveries).toEqual({ first: 2, last: 3 });
		expect(done.notices?.join()).toContain("Too little budget is left to include delivery 1.");
		if (i === 0) expect(Math.abs(countOf(done.answer) - 1600)).toBeLessThan(50);
	}
	const shown = await althing(deciding, "job", "show", jobs[0]!);
	expect(shown).toContain("without our oldest deliveries");
	expect(shown).toContain("leaves out the oldest deliveries of Organization n0,");
	for (const [node, read] of [
		[grown, "2,3"],
		[growing, "1"],
	] as const) {
		const { charges } = (await node.call("budget.show", { dataset: name })).budgets[0]!;
		expect(
			new Set(charges.filter(({ job }) => jobs.includes(job)).map(({ deliveries }) => deliveries?.join())),
		).toEqual(new Set([read]));
		expect((await node.call("budget.audit", {})).differences).toEqual([]);
	}
});

it("restores deliveries and their accounts from a backup", async () => {
	fleet = await Fleet.start(1, () => ({ budgets: { epsilon: 3, delta: DELTA } }));
	const node = fleet.node(0);
	await node.call("data.add", { name, path: await arrive(node, 1), description: VISITS });
	await ask(node, 1.8);
	await arrive(node, 2);
	await node.call("data.extend", { name });
	const { deliveries } = await node.call("data.show", { name });
	const backup = join(fleet.base, "backup");
	await althing(node, "backup", backup);
	await node.stop();
	await rm(node.directory, { recursive: true });
	await runOn(node.directory, () =>
		restore({ backup, dataDirectory: node.directory, passphrase: fleet.passphrase }),
	);
	for (const month of [1, 2]) await arrive(node, month);
	await node.start();
	expect((await node.call("data.show", { name })).deliveries).toEqual(deliveries);
	await expect(ask(node, 1.8)).rejects.toMatchObject({ code: "budget.frozen" });
	await node.call("budget.unfreeze", { account: "organization" });
	expect((await ask(node, 1.8)).deliveries).toEqual({ first: 2, last: 2 });
});
