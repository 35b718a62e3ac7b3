/** Code travels with a job among real daemons: it is submitted, edited, approved by its difference and run again. */
import { execFile } from "node:child_process";
import { mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { stringify } from "yaml";
import { readCodeFolder } from "../../node/cli/jobs/codeFolder.ts";
import { builtProgram } from "../../scripts/builtPackage.ts";
import { findPython } from "../python.ts";
import { digitsJob, digitsSlice, Fleet, type FleetNode } from "./fleet.ts";

const TEST_MS = 600_000;
const SDK = join(import.meta.dirname, "../../sdk/python/src");
const PACKAGES = [
	SDK,
	process.env.ALTHING_FLOWER_PACKAGES ?? [],
	process.env.ALTHING_PYTHON_PACKAGES ?? [],
].flat();
const PYTHON = findPython();
const FLOWER_APP = join(import.meta.dirname, "../../examples/flower-sklearn");
const NAME = "digits-trainer";
const SCHEMA = {
	name: "digits-v1",
	label: { kind: "class", column: "digit", classes: [..."0123456789"] },
	features: { heldBy: "trainer" },
};
const SPEC = {
	...digitsJob({ set: "digits", phaseTimeoutMs: 30_000 }),
	model: { kind: "trainer", name: NAME },
	training: { rounds: 3, expectedBatch: 300, evaluateEveryRounds: 1 },
	privacy: { mechanism: "distributed_gaussian", epsilon: 1, delta: 1e-6, samplingRate: 0.2 },
	aggregation: { phaseTimeoutMs: 30_000, contributionTimeoutMs: 120_000 },
};
/** Prints which of the node's files it finds. */
const LOOKS_AROUND = `
import os
print("found", [name for name in ("keystore", "admin.token", "rpc.sock", "") if os.path.exists(f"BASE/n1/{name}")])
`;

let fleet: Fleet;
/** The three nodes that take code. The fourth does not. */
let takers: FleetNode[];
let folder: string;

function althing(node: FleetNode, ...given: string[]): Promise<{ code: unknown; text: string }> {
	const command = [builtProgram("althing.mjs"), "--data-dir", node.directory, ...given];
	return new Promise((resolve) =>
		execFile(process.execPath, command, (error, stdout, stderr) =>
			resolve({ code: error?.code ?? 0, text: stderr + stdout }),
		),
	);
}

async function edit(from: string, to: string): Promise<void> {
	const script = join(folder, "train.py");
	await writeFile(script, (await readFile(script, "utf8")).replace(from, to));
}

async function submit(spec: object = SPEC): Promise<string> {
	const code = [{ path: "train.py", text: await readFile(join(folder, "train.py"), "utf8") }];
	return (await fleet.node(0).call("job.submit", { spec: { ...spec }, code })).id;
}

/** Approves the folder's code at the submitter, which refuses to run or send it before. */
async function approveOwn(): Promise<void> {
	const error = await submit().catch((thrown) => thrown);
	expect(error.code).toBe("trainer.needs_approval");
	await fleet.node(0).call("trainer.approve", { request: error.facts.request });
}

async function requestAt(node: FleetNode, job: string) {
	await node.untilEvent("job.approval_wanted", (event) => event.job === job);
	return node.call("inbox.show", { request: job });
}

const register = (node: FleetNode) =>
	node.call("data.add", { name: "digits", path: `trainer://${NAME}`, description: SCHEMA });
const logOf = async (node: FleetNode) => (await node.call("trainer.log", { name: NAME })).text;

describe("code that travels with a job", { timeout: TEST_MS }, () => {
	beforeAll(async () => {
		fleet = await Fleet.empty();
		for (const index of [0, 1, 2, 3]) {
			const records = join(fleet.base, `digits-${index}.csv`);
			await writeFile(records, digitsSlice(index, 4));
			const bundles = {
				records: { [NAME]: records, flower: records },
				python: PYTHON.program,
				readOnly: PACKAGES,
				environment: { PYTHONPATH: PACKAGES.join(delimiter), OMP_NUM_THREADS: 1 },
			};
			await fleet.add({ budgets: { epsilon: 8, delta: 1e-5 }, bundles: index < 3 ? bundles : undefined });
		}
		await Promise.all(fleet.nodes.map((node) => node.start()));
		await fleet.found({
			privacyFloor: { requireDifferentialPrivacy: false, techniques: ["distributed_gaussian", "none"] },
		});
		takers = fleet.nodes.slice(0, 3);

		folder = join(fleet.base, "code");
		await mkdir(folder);
		const script = await readFile(join(import.meta.dirname, "fixtures/digits-trainer/train.py"), "utf8");
		await writeFile(join(folder, "train.py"), script.replace("sys.argv[1]", 'os.environ["ALTHING_RECORDS"]'));
		await edit("import sys\n", LOOKS_AROUND.replace("BASE", fleet.base));
		await writeFile(join(folder, "job.yaml"), stringify(SPEC));
	}, TEST_MS);
	afterAll(() => fleet?.end());

	it("takes a table along only if --include names it", async () => {
		const withTable = join(fleet.base, "with-table");
		await mkdir(withTable);
		for (const name of ["train.py", "a.csv", "b.csv"]) await writeFile(join(withTable, name), "");
		const run = (...more: string[]) =>
			althing(fleet.node(3), "job", "submit", join(folder, "job.yaml"), ...more);

		expect((await run("--code", withTable)).text).toContain("add --include a.csv --include b.csv");
		expect((await run("--code", withTable, "--include", "a.csv", "--include", "b.csv")).text).toMatch(
			/a.csv +0\nb.csv +0\n/,
		);
		expect((await run("--include", "a.csv")).text).toContain("--include requires --code FOLDER");
	});

	it("runs once a person at each organization has approved it, the submitter's too", async () => {
		const own = fleet.node(0);
		const first = await althing(own, "job", "submit", join(folder, "job.yaml"), "--code", folder);
		expect(first).toMatchObject({
			code: 6,
			text: expect.stringMatching(/train.py +\d+\nLeft out: job.yaml/),
		});
		expect((await own.call("job.list", {})).jobs).toEqual([]);
		expect((await own.call("inbox.list", {})).requests).toMatchObject([{ kind: "code", title: NAME }]);
		await approveOwn();
		await register(own);
		const job = await submit();

		for (const node of takers.slice(1)) {
			const { code, refusal, warnings } = await requestAt(node, job);
			expect(code?.files).toMatchObject([{ path: "train.py", change: "added" }]);
			expect(refusal).toContain(`althing data add digits trainer://${NAME}`);
			expect(warnings[0]).toContain("Isolation does not make hostile code private");
			await expect(register(node)).rejects.toMatchObject({ code: "trainer.not_found" });
			await node.call("trainer.approve", { request: code!.request! });
			await register(node);
			await node.call("job.approve", { job });
		}

		const { history, participants } = await own.untilCompleted(job);
		expect(history.map(({ survivors }) => survivors.length)).toEqual([3, 3, 3]);
		expect(participants.find(({ peer }) => peer === fleet.node(3).peer)?.reason).toContain(
			"does not accept code",
		);
		expect(await readdir(fleet.node(3).directory)).not.toContain("sandboxes");
		await expect
			.poll(() => logOf(fleet.node(1)), { timeout: 60_000 })
			.toMatch(/found \[\]\nweights [\d.]+\n.*exit code 0\n$/);
	});

	it("asks again after an edit, whatever autoApproveJobs says, and shows the difference", async () => {
		await edit("/ 16, rows[:, -1].astype(int)", "/ 8, rows[:, -1].astype(int)  # \u001b[8m");
		await approveOwn();
		const job = await submit();

		for (const node of takers.slice(1)) {
			const { code } = await requestAt(node, job);
			await expect(node.call("job.approve", { job })).rejects.toMatchObject({
				code: "trainer.needs_approval",
			});
			const { text } = await althing(node, "inbox", job);
			const unwrapped = text.replaceAll("\n   ...  | ", "");
			expect(unwrapped).toMatch(/\n +-\|.*\/ 16, .*\n +\d+ \+\|.*\/ 8, .*# <U\+001B>\[8m/);
			expect(text).not.toContain("def evaluate");
			const command = /althing (job approve .*)/.exec(text)![1]!.split(" ");
			expect(await althing(node, ...command)).toMatchObject({ code: 0 });
			const { entries } = await node.call("audit.entries", { types: ["code.approved"] });
			expect(JSON.stringify(entries)).toContain(code!.code);
		}
		await fleet.node(0).untilCompleted(job);
	});

	it("accepts an approved version by policy, and starts it again after the node's restart", async () => {
		const job = await submit({ ...SPEC, training: { ...SPEC.training, rounds: 12 } });
		const node = fleet.node(1);
		await node.untilJob(job, ({ round }) => round >= 1);
		await node.kill();
		await node.start();

		await node.untilCompleted(job);
		expect((await logOf(node)).split(`in job ${job.slice(0, 12)}: started`)).toHaveLength(3);
		await expect.poll(() => readdir(join(node.directory, "sandboxes")), { timeout: 60_000 }).toEqual([]);
	});

	it("says at submission and in the inbox what to do after an edit that changes the records", async () => {
		const changed = { code: "data.changed", message: expect.stringContaining("`althing data rm digits`") };
		const registerAgain = async (node: FleetNode) => {
			await node.call("data.remove", { name: "digits" });
			await register(node);
		};
		await edit("row.tobytes()", "row[1:].tobytes()");
		await approveOwn();
		await expect(submit()).rejects.toMatchObject(changed);
		await registerAgain(fleet.node(0));
		const job = await submit();

		const node = fleet.node(1);
		const { code, warnings } = await requestAt(node, job);
		expect(warnings.at(-1)).toContain("data.changed");
		await node.call("trainer.approve", { request: code!.request! });
		await expect(node.call("job.approve", { job })).rejects.toMatchObject(changed);
		expect((await node.call("inbox.show", { request: job })).refusal).toEqual(changed.message);
		await registerAgain(node);
		expect(await node.call("job.approve", { job })).toMatchObject({ decision: "accepted" });
		await fleet.node(0).call("job.abort", { job });
	});

	it("starts a Flower app, which reads the records by its node configuration", async () => {
		const own = fleet.node(0);
		const model = { kind: "trainer", name: "flower" };
		const spec = {
			name: "flower",
			data: { set: "flower" },
			model,
			privacy: { mechanism: "none" },
			aggregation: SPEC.aggregation,
		};
		const submission = { spec, code: [...(await readCodeFolder(FLOWER_APP)).files] };
		const admit = async (node: FleetNode, request: string) => {
			await node.call("trainer.approve", { request });
			await node.call("data.add", { name: "flower", path: "trainer://flower", description: SCHEMA });
		};

		await admit(own, (await own.call("job.submit", submission).catch((thrown) => thrown)).facts.request);
		const { id: job } = await own.call("job.submit", submission);
		await Promise.all(
			takers.slice(1).map(async (node) => {
				await admit(node, (await requestAt(node, job)).code!.request!);
				await node.call("job.approve", { job });
			}),
		);

		const { finalEvaluation } = await own.untilCompleted(job);
		expect(finalEvaluation?.namedMetrics?.find(({ name }) => name === "accuracy")?.value).toBeGreaterThan(
			0.8,
		);
	});

	it("has its output deleted when its dataset is erased", async () => {
		const node = fleet.node(1);
		expect(await logOf(node)).toContain("weights");
		expect(await althing(node, "compliance", "erase", "digits")).toMatchObject({ code: 0 });
		expect(await logOf(node)).toBe("");
	});
});
