/** Three members train on their own data frames from Python and from R, and one of them has to map its columns. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, onTestFinished } from "vitest";
import { findPython } from "../python.ts";
import { Fleet } from "./fleet.ts";
import { writeExport } from "./patientExports.ts";

const SDK = join(import.meta.dirname, "../../sdk");
const SCRIPTS = join(import.meta.dirname, "fixtures/default-training");
const PYTHON = findPython().program;
const PYTHONPATH = [join(SDK, "python/src"), process.env.ALTHING_PYTHON_PACKAGES].join(":");
const ENV = { ...process.env, PYTHONPATH, PYTHONDONTWRITEBYTECODE: "1", R_ENABLE_JIT: "0" };
const HAS_PANDAS = spawnSync(PYTHON, ["-c", "import pandas"], { env: ENV }).status === 0;
const HAS_R = spawnSync("Rscript", ["-e", "stopifnot(requireNamespace('httr2'))"]).status === 0;
const TEST = { timeout: 400_000 };

let fleet: Fleet;

beforeEach(async () => {
	fleet = await Fleet.start(3, () => ({ policy: { autoApproveJobs: false }, budgets: { epsilon: 24 } }));
	await fleet.found({ privacyFloor: { allowExactResults: true } });
	for (const [index, { directory }] of fleet.nodes.entries())
		await writeExport(join(directory, "source.csv"), index + 1, index === 2 ? "foreign" : undefined);
	await writeExport(join(fleet.node(0).directory, "march.csv"), 4);
	await writeExport(join(fleet.node(0).directory, "other.csv"), 7);
}, TEST.timeout);

afterEach(() => fleet?.end());

/** Runs the language's script as the proposer and as each member. The scripts check what the calls return. */
async function trainAtEveryMember(program: string, script: string, env: NodeJS.ProcessEnv): Promise<void> {
	function start(index: number, ...args: string[]) {
		const { directory } = fleet.node(index);
		const options = { cwd: directory, env: { ...env, ALTHING_DATA_DIR: directory } };
		const child = spawn(program, [join(SCRIPTS, script), ...args], options);
		onTestFinished(() => void child.kill());
		let output = "";
		for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (output += text));
		const ended = once(child, "close").then(([code]) => {
			expect(code, output).toBe(0);
			return output;
		});
		async function awaitOutput(pattern: RegExp): Promise<RegExpExecArray> {
			await Promise.race([ended, expect.poll(() => output, TEST).toMatch(pattern)]);
			return pattern.exec(output)!;
		}
		return { ended, awaitOutput };
	}
	async function awaitRequest(proposal: RegExpExecArray): Promise<string> {
		const { id } = await fleet.node(0).call("job.status", { job: proposal[1]! });
		for (const node of fleet.nodes.slice(1))
			await node.untilEvent("job.approval_wanted", ({ job }) => job === id);
		return id;
	}

	const proposer = start(0, "propose");
	const job = await awaitRequest(await proposer.awaitOutput(/Proposed as job deaths \((\w+)\)/));
	await fleet.node(1).call("job.file", { job, path: join(fleet.node(1).directory, "source.csv") });
	await fleet.node(1).call("job.approve", { job });
	expect(await start(2, "misfit", job).ended).toMatch(/suggested: .*weight_lb/);
	await proposer.awaitOutput(/The file of .* did not fit/);
	await start(2, "accept", job).ended;

	const output = await proposer.ended;
	for (const text of [
		/All members will see the following information about your file\. It was read WITHOUT NOISE/,
		/sex: .*female/,
		/(fitting splines|adding trees), about \d+ (s|min) left/,
		/final model, 3 organizations, .*concordance 0\.[678]/,
		/600 records were added/,
	])
		expect(output).toMatch(text);
	expect(output).not.toMatch(/^round \d/m);

	// With noise, the members approve a measurement, which the training follows.
	const noisy = start(0, "private");
	const measurement = await awaitRequest(await noisy.awaitOutput(/Proposed as job noisy \((\w+)\)/));
	for (const [index, node] of fleet.nodes.slice(1).entries()) {
		await node.call("job.file", {
			job: measurement,
			path: await writeExport(join(node.directory, "other.csv"), 5 + index),
		});
		await node.call("job.approve", { job: measurement });
	}
	expect(await noisy.ended).toMatch(
		/measured with noise[\s\S]*already proposed[\s\S]*final model, 3 organizations/,
	);
}

it.skipIf(!HAS_PANDAS)("trains from Python", { ...TEST, tags: "python" }, async () => {
	await trainAtEveryMember(PYTHON, "member.py", ENV);
});

it.skipIf(!HAS_R)("trains from R", { ...TEST, tags: "r" }, async () => {
	const library = join(fleet.base, "library");
	await mkdir(library);
	const flags = ["--no-docs", "--no-test-load", "--no-byte-compile", `--library=${library}`];
	expect(
		await once(spawn("R", ["CMD", "INSTALL", ...flags, join(SDK, "r")], { stdio: "ignore" }), "close"),
	).toEqual([0, null]);
	await trainAtEveryMember("Rscript", "member.R", { ...ENV, R_LIBS: library });
});
