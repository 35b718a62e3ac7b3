/** `althing testnet --data FILE` and `althing job rehearse`, as a person runs them. */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { builtProgram } from "#scripts/builtPackage.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import type { Comparison } from "#testnet/rehearsal/comparison.ts";
import { Fleet } from "../../daemon/fleet.ts";

const PROGRAM = builtProgram("althing.mjs");
const SDK = join(import.meta.dirname, "../../../sdk/python/src");
const SLOW = { tags: "slow", timeout: 600_000 };
const STUDY = `name: study
technique: study
data: { set: stays, where: age >= 40 }
privacy: { mechanism: none }
analyses: [{ kind: cox, formula: "Surv(days, died) ~ age" }]
`;
const QUERY = `name: count
technique: query
data: { set: stays }
query: { kind: count, privacy: { epsilon: 2, delta: 1.0e-6 } }
`;

let folder: string;
/** The commands' temporary folder. */
let scratch: string;
let cohortSize = 0;

const environment = () => ({ ...process.env, TMPDIR: scratch, ALTHING_DATA_DIR: join(folder, "no-node") });

function althing(...args: string[]): Promise<{ code: unknown; stdout: string; stderr: string }> {
	return new Promise((resolve) =>
		execFile(
			process.execPath,
			[PROGRAM, ...args],
			{ cwd: folder, env: environment() },
			(error, stdout, stderr) => resolve({ code: error?.code ?? 0, stdout, stderr }),
		),
	);
}

beforeAll(async () => {
	folder = await mkdtemp(join(tmpdir(), "althing-"));
	scratch = join(folder, "t");
	await mkdir(scratch);
	const random = seededRandomForTests(1);
	const rows = Array.from({ length: 2000 }, (_, row) => {
		const site = row < 1500 ? "Bern" : row < 1980 ? "Graz" : "Linz";
		const age = site === "Linz" ? 25 : Math.floor(20 + 70 * random());
		cohortSize += Number(age >= 40);
		return [row, site, age, 1 + Math.floor(300 * random()), Number(age + 20 * random() > 70)].join();
	});
	await writeFile(join(folder, "stays.csv"), `id,site,age,days,died\n${rows.join("\n")}\n`);
	await writeFile(join(folder, "study.yaml"), STUDY);
});

afterAll(() => rm(folder, { recursive: true, force: true }));

describe("the testnet on the user's records", () => {
	it("compares the federated model with each site alone and the pooled records", SLOW, async () => {
		const { code, stdout } = await althing(
			..."testnet --json --data stays.csv --label died --site-column site --rounds 50 --epsilon 8".split(" "),
		);
		expect(code, stdout).toBe(0);
		const events = stdout
			.trim()
			.split("\n")
			.map((line) => JSON.parse(line));
		const { metric, testRecords, alone, federated, pooled }: Comparison = events.at(-2);
		expect([metric, testRecords, federated.model, pooled.records]).toEqual(["AUC", 400, "additive", 1600]);
		expect(federated.privacy?.epsilon).toBeLessThanOrEqual(8);
		expect(federated.score).toBeGreaterThan(0.8);
		expect(pooled.score).toBeGreaterThan(0.95);
		// Nobody died in Linz.
		expect(alone[2]).toMatchObject({ name: "Linz", records: 16, score: 0.5 });
		expect(alone[2]!.gain!.interval[0]).toBeGreaterThan(0.2);
		expect(await readdir(scratch)).toEqual([]);
	});

	it("runs a study, serves a rehearsal that costs it nothing, and stops on request", SLOW, async () => {
		const args = "testnet --json --keep --data stays.csv --nodes 3 --job study.yaml".split(" ");
		const child = spawn(process.execPath, [PROGRAM, ...args], { cwd: folder, env: environment() });
		onTestFinished(() => void child.kill());
		const exited = once(child, "exit");
		const events = new Map<string, { answer: object; nodes: { dataDirectory: string }[] }>();
		for await (const line of createInterface({ input: child.stdout })) {
			events.set(JSON.parse(line).event, JSON.parse(line));
			if (events.has("testnet.kept")) break;
		}
		expect(JSON.stringify(events.get("job.answer")?.answer)).toContain(`:${cohortSize},`);
		const directory = events.get("testnet.kept")!.nodes[0]!.dataDirectory;
		expect((await stat(join(directory, ".."))).mode & 0o777).toBe(0o700);
		const atNode = (...words: string[]) => althing("--data-dir", directory, "--json", ...words);

		const { stdout: before } = await atNode("job", "ls");
		const rehearsed = await atNode("job", "rehearse", "study.yaml", "--out", "mock.html");
		expect(JSON.parse(rehearsed.stdout)).toMatchObject({ mock: true, job: { state: "completed" } });
		expect(await readFile(join(folder, "mock.html"), "utf8")).toMatch(
			/<title>MOCK: study.*MOCK RESULT.*Hazard ratio/is,
		);
		expect((await atNode("job", "ls")).stdout).toBe(before);

		await atNode("stop");
		expect(await exited).toEqual([0, null]);
		expect(await readdir(scratch)).toEqual([]);
	});

	it("starts from a data frame in Python, and ends with it", SLOW, async () => {
		const command = `ALTHING_COMMAND='${process.execPath}' '${PROGRAM}'`;
		const packages = [SDK, process.env.ALTHING_PYTHON_PACKAGES, process.env.PYTHONPATH]
			.filter(Boolean)
			.join(":");
		const script = join(import.meta.dirname, "notebook.py");
		const { stderr } = await promisify(execFile)(
			"env",
			[command, `PYTHONPATH=${packages}`, "python3", "-B", script],
			{
				env: environment(),
			},
		);
		expect(stderr).toMatch(/flags job .* The testnet approves it.* differ by 1 of your records/);
		expect(await readdir(scratch)).toEqual([]);
	});

	it("keeps only logs after a failure", SLOW, async () => {
		await writeFile(join(folder, "wrong.yaml"), STUDY.replace("~ age", "~ height"));
		const { code, stdout } = await althing(
			..."testnet --data stays.csv --nodes 2 --job wrong.yaml --directory failed".split(" "),
		);
		expect([code, stdout]).toEqual([2, expect.stringContaining("height")]);
		expect(await readdir(join(folder, "failed/site-1"))).toEqual(["node.log"]);
	});
});

describe("a real federation", () => {
	let fleet: Fleet;
	const features = { scale: "unit", columns: { age: { kind: "number", bounds: [0, 100] } } };

	beforeAll(async () => {
		fleet = await Fleet.start(3);
		await fleet.found();
	}, SLOW.timeout);

	afterAll(() => fleet?.end());

	it("refuses an inferred schema, as a dataset's and in a job", SLOW, async () => {
		const description = { name: "rehearsal-only", features };
		const refusal = { code: "data.rehearsal_schema" };
		const [node] = fleet.nodes;
		const path = join(folder, "stays.csv");
		await expect(node!.call("data.add", { name: "stays", path, description })).rejects.toMatchObject(refusal);
		const spec = {
			name: "job",
			data: { set: "stays", description },
			model: { kind: "additive" },
			privacy: { epsilon: 1 },
		};
		await expect(node!.call("job.submit", { spec })).rejects.toMatchObject(refusal);
	});

	it("lends a member's published schema to the rehearsal of a query", SLOW, async () => {
		const [own, other] = [fleet.node(0), fleet.node(1)];
		const description = { name: "stays", features, ignore: ["id", "site", "days", "died"] };
		await other.call("data.add", { name: "stays", path: join(folder, "stays.csv"), description });
		await other.call("data.publish", { name: "stays" });
		await expect
			.poll(async () => (await own.call("data.offers", {})).datasets, { timeout: 60_000 })
			.toHaveLength(1);
		await writeFile(join(folder, "query.yaml"), QUERY);

		const { code, stdout, stderr } = await althing(
			...["--data-dir", own.directory, ..."job rehearse query.yaml --rows 200 --out mock.csv".split(" ")],
		);
		expect(code, stderr).toBe(0);
		expect(stderr).toContain(`published by ${other.organization}`);
		expect(stdout).toMatch(/^MOCK RESULT.*\b(?:5[5-9]|6[0-4])\d\b/s);
		expect(await readFile(join(folder, "mock.csv"), "utf8")).toMatch(/^.*,mock\r\n(?:.*,true\r\n)+$/);
		expect((await other.call("job.list", {})).jobs).toEqual([]);
	});

	it("refuses a rehearsal as it refuses the submission", SLOW, async () => {
		const study = join(import.meta.dirname, "../../../configs/jobs/study.yaml");
		const [submitted, rehearsed] = await Promise.all(
			["submit", "rehearse"].map((verb) =>
				althing("--data-dir", fleet.nodes[0]!.directory, "job", verb, study),
			),
		);
		expect(submitted!.stderr).toContain("job.below_privacy_floor");
		expect(rehearsed).toEqual(submitted);
	});
});

it("a rehearsal without a schema says where one can come from", SLOW, async () => {
	const { code, stderr } = await althing("job", "rehearse", "study.yaml");
	expect([code, stderr]).toEqual([1, expect.stringContaining("Pass --schema FILE")]);
});
