/** `althing train FILE` without noise and for a time to an event, alone and in a federation. */
import { readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { seededRandomForTests } from "../../testnet/simulate/seededRandom.ts";
import { Fleet, type FleetNode } from "../daemon/fleet.ts";
import { runCli } from "../node/cli/cli.ts";

const SURVIVAL = ["--time", "days", "--event", "status=dead", "--horizons", "365,730"];

let fleet: Fleet;
let [a, b] = [] as unknown as [FleetNode, FleetNode];

beforeAll(async () => {
	// The budget is exactly one training's epsilon, which must cover the proposer's own measurement too.
	fleet = await Fleet.start(2, () => ({ policy: { autoApproveJobs: false }, budgets: { epsilon: 4 } }));
	[a, b] = fleet.nodes as [FleetNode, FleetNode];
	await fleet.found({ minimumCohort: 2, sumsOfTwo: true });
});

afterAll(() => fleet?.end());

/** The hazard rises with age, and is much higher in the ward `west`, which only the second member has. */
async function writePatients(node: FleetNode, name: string, seed: number): Promise<string> {
	const random = seededRandomForTests(seed);
	const wards = node === a ? ["east", "north"] : ["east", "south", "west"];
	const lines = Array.from({ length: 1500 }, () => {
		const [age, ward] = [Math.floor(30 + 60 * random()), wards[Math.floor(wards.length * random())]];
		const days = -1000 * Math.log(1 - random()) * Math.exp((60 - age) / 15 - 2 * Number(ward === "west"));
		const end = 1500 * random();
		return `${age},${ward},${Math.ceil(Math.min(days, end))},${days < end ? "dead" : "alive"}`;
	});
	const path = join(node.directory, `${name}.csv`);
	await writeFile(path, `age,ward,days,status\n${lines.join("\n")}\n`);
	return path;
}

function althing(node: FleetNode, ...command: string[]) {
	return runCli(["--data-dir", node.directory, ...command]);
}

async function trainAt(name: string, path: string, ...flags: string[]) {
	const output = join(a.directory, name);
	const { code, stdout, stderr } = await althing(a, "train", path, "--output", output, "--force", ...flags);
	expect(code, stderr).toBe(0);
	const job = /model predict (\w+)/.exec(stdout)![1]!;
	for (const file of (await readdir(output)).filter((one) => /\.(?:md|json|svg)$/.test(one)))
		expect(await readFile(join(output, file), "utf8"), file).not.toMatch(/(?<!&|=")#\d{4}\b/);
	return { job, stdout, stderr, card: await readFile(join(output, "model-card.md"), "utf8") };
}

async function trainTogether(name: string, seed: number, ...flags: string[]) {
	const [own, other] = [await writePatients(a, name, seed), await writePatients(b, name, seed + 1)];
	async function approve() {
		const job = await b.until("the proposal", async () => {
			const { jobs } = await b.call("job.list", {}).catch(() => ({ jobs: [] }));
			return jobs.find((one) => one.name === name)?.id;
		});
		await b.until("the request", () => b.call("inbox.show", { request: job }).catch(() => undefined));
		const { code, stderr } = await althing(b, "job", "approve", job, "--file", other, "--no-prompt");
		expect(code, stderr).toBe(0);
	}
	const [trained] = await Promise.all([
		trainAt(name, own, "--federation", "--name", name, ...flags),
		approve(),
	]);
	return { ...trained, path: own };
}

/** Returns the text of all files that explain a model in its export. */
async function exportAt(node: FleetNode, job: string, ...flags: string[]): Promise<string> {
	await node.untilCompleted((await node.call("job.status", { job })).id);
	const output = join(node.directory, `${job}${flags.join("")}`);
	const { code, stderr } = await althing(node, "model", "export", job, "--output", output, ...flags);
	expect(code, stderr).toBe(0);
	const files = (await readdir(output)).filter((one) => /\.(?:md|json|svg)$/.test(one));
	return (await Promise.all(files.map((file) => readFile(join(output, file), "utf8")))).join("\n");
}

async function drawAt(node: FleetNode, job: string, ownNames?: boolean): Promise<string> {
	return JSON.stringify(await node.call("job.figures", { job, ownNames }));
}

/** Returns the first risk, or the probability of death, of a patient of 60 in each ward. */
async function predictByWard(job: string, ...wards: string[]): Promise<number[]> {
	const { outputs } = await a.call("model.predict", { job, rows: wards.map((ward) => ({ age: 60, ward })) });
	return outputs!.map((one) => one.at(-1)!);
}

it("refuses --exact before it registers anything, if the charter requires differential privacy", async () => {
	const path = await writePatients(a, "refused", 1);
	const { stderr } = await althing(
		a,
		"train",
		path,
		"--label",
		"status",
		"--exact",
		"--federation",
		"--output",
		join(a.directory, "none"),
	);
	expect(stderr).toMatch(/requires differential privacy.*althing federation amend/);
	expect((await a.call("data.list", {})).datasets).toEqual([]);
	expect((await a.call("job.list", {})).jobs).toEqual([]);
});

it("trains a private survival model together, which learns a ward that the proposer lacks", async () => {
	const { job, card } = await trainTogether("private", 2, ...SURVIVAL, "--epsilon", "4");
	const [south, west] = await predictByWard(job, "south", "west");
	expect(west).toBeGreaterThan(south! + 0.1);
	expect(card).not.toMatch(/#\d{4}|ward: codes/);
	expect(card).toContain("only the training job. The model's total privacy cost is epsilon 4");
	expect((await althing(b, "job", "show", job)).stdout).toContain("part of the training's epsilon 4");
	expect((await althing(b, "job", "ls")).stdout.match(/private \(measures the columns\)/g)).toHaveLength(1);
	const rows = join(b.directory, "wards.csv");
	await writeFile(rows, "age,ward\n50,west\n50,west\n50,attic\n");
	// Noise can give an empty bucket a weight, in which case there is no warning.
	expect((await althing(b, "model", "predict", job, rows)).stderr).not.toMatch(/"ward": [23]/);
	expect((await b.call("job.show", { job })).spec.data).toMatchObject({
		description: {
			label: { kind: "survival", horizons: [365, 730] },
			features: { columns: { length: 2 } },
		},
	});

	// Only the member that holds the ward can name it, and only when it asks to.
	expect(await exportAt(b, job, "--own-names")).toMatch(/west \(local\).*Do not share them/s);
	expect(await drawAt(b, job, true)).toContain("west (local)");
	for (const text of [card, await exportAt(b, job), await drawAt(b, job), await drawAt(a, job, true)]) {
		expect(text).toContain("unnamed category");
		expect(text).not.toMatch(/\bwest\b/);
	}
	expect(JSON.stringify(await a.call("job.show", { job }))).not.toMatch(/\bwest\b/);
});

it("trains alone, with and without noise", async () => {
	const path = await writePatients(a, "alone", 4);
	const exact = await trainAt("alone", path, ...SURVIVAL, "--exact");
	expect(exact.stdout).toMatch(/concordance +0\.[678].*without differential privacy/s);

	// The schema that was read without noise is not reused.
	const noisy = await trainAt("alone", path, ...SURVIVAL, "--epsilon", "4");
	expect(noisy.stderr).toContain("Measuring");
	expect(noisy.stdout).toMatch(/^features: age, ward$.*^concordance /ms);
});

it("trains without noise together once the charter allows it, and only once", async () => {
	const { requestId } = await a.call("federation.amend", {
		rules: { privacyFloor: { allowExactResults: true } },
	});
	await b.untilFederation("the request", ({ pending }) => pending.length > 0);
	await b.call("federation.approve", { requestId });
	for (const node of fleet.nodes)
		await node.until(
			"the amendment",
			async () =>
				JSON.stringify(await node.call("federation.show", {})).includes(
					'"requireDifferentialPrivacy":false',
				) || undefined,
		);

	const flags = ["--label", "status", "--ignore", "days", "--exact"];
	const { job, stderr, card, path } = await trainTogether("exact", 6, ...flags);
	expect(stderr).toMatch(/WITHOUT NOISE.*one of east, north, or another category/s);
	const [south, west] = await predictByWard(job, "south", "west");
	expect(west).toBeGreaterThan(south! + 0.2);
	expect(card).toContain("one of east, north, south, west, or another value");
	for (const text of [await exportAt(a, job), await exportAt(b, job), await drawAt(a, job)]) {
		expect(text).toMatch(/\bwest\b/);
		expect(text).not.toMatch(/unnamed|\(local\)/);
	}
	expect(await readFile(join(a.directory, "exact", "model.onnx"), "latin1")).toMatch(
		/althing\.privacy..none/s,
	);
	expect((await a.call("job.show", { job })).disclosure?.items.map(({ id }) => id)).toContain(
		"category_names",
	);

	expect((await trainAt("exact", path, "--federation", ...flags)).job).toBe(job);
});
