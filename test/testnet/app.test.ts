/** What `testnet --flower` and `--flare` make of a project: its nodes, their commands and their working folders. */
import { lstat, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import type { AlthingError } from "../../crypto/error.ts";
import { parseOptions } from "../../testnet/options.ts";
import type { Organization } from "../../testnet/organizations.ts";
import { processFile } from "../../testnet/ray/isolation.ts";
import { buildAppCommand, readAppProject } from "../../testnet/trainer/appProject.ts";
import { Script } from "../../testnet/trainer/script.ts";
import { listWritten, mirrorProject, planMirror, stampFiles } from "../../testnet/trainer/workFolder.ts";

let folder: string;

beforeEach(async () => {
	folder = await mkdtemp(join(tmpdir(), "althing-app-"));
});
afterEach(() => rm(folder, { recursive: true, force: true }));

async function write(files: Record<string, string>): Promise<void> {
	for (const [name, text] of Object.entries(files)) {
		await mkdir(dirname(join(folder, name)), { recursive: true });
		await writeFile(join(folder, name), text);
	}
}

function readProject(...args: string[]) {
	const { path, app } = parseOptions(args).trainer!;
	return readAppProject(path, app!);
}

function createScript(code: string, onFailure: (error: AlthingError) => void = () => {}): Script {
	const organization = { name: "site-1", home: folder, dataDirectory: folder } as Organization;
	return new Script(
		{ organization, command: [process.execPath, "--eval", code], folder, isApp: true },
		onFailure,
	);
}

it("gives each node its partition or site name, before the user's options", async () => {
	const flower = await readProject(
		"--flower",
		folder,
		"--python=py",
		"--node-config",
		"file='{partition-id}.csv'",
	);
	expect(buildAppCommand(flower, 2)).toEqual([
		...["py", "-m", "althing_node.flower", basename(folder).toLowerCase(), folder],
		...["--node-config=partition-id=2 num-partitions=3", "--node-config=file='2.csv'"],
	]);
	const flare = await readProject("--flare", folder, "--waive", "Filter", "--", "--data", "{site}.csv");
	expect(buildAppCommand(flare, 0).slice(5).join(" ")).toBe(
		"--site-name=site-1 --waive=Filter -- --data site-1.csv",
	);
});

it("takes the number of nodes from the user, or else from the project", async () => {
	await write({
		"pyproject.toml": "options.num-supernodes = 100\n",
		"job.py": 'parser.add_argument("--n_clients", type=int, default=2)\n',
	});
	expect(await readProject("--flower", folder)).toMatchObject({ nodes: 5, statedNodes: 100 });
	expect((await readProject("--flower", folder, "--nodes", "8")).nodes).toBe(8);
	expect((await readProject("--flare", folder)).nodes).toBe(2);
	expect((await readProject("--flare", folder, "--", "--n_clients", "4")).nodes).toBe(4);
});

it.each([
	[["--flower", ".", "--flare", "."], /only one of/],
	[["--flare", ".", "--run-config", "a=1"], /--run-config requires --flower/],
	[["--python", "py"], /requires --flower or --flare/],
	[["--flower", ".", "--epsilon", "1"], /adds no noise/],
	[["--epsilon", "24.1"], /only for budgets up to epsilon 24/],
	[["--flower", ".", "--", "x"], /--run-config/],
	[["--flower", ".", "--out", "."], /exists/],
	[["--flower", ".", "--person", "id"], /--person requires/],
])("refuses %j", (args, message) => {
	expect(() => parseOptions(args)).toThrow(message);
});

it("mirrors a project, so that saving a file does not change it", async () => {
	await write({
		"app/model.pt": "old",
		"app/data/large.bin": "0123456789",
		"app/data/split.csv": "x",
		"app/env/pyvenv.cfg": "",
		"app/__pycache__/a.pyc": "",
	});
	const [project, work] = [join(folder, "app"), join(folder, "work")];
	await mirrorProject(project, await planMirror(project, [join(project, "data/split.csv")], 12), work);
	expect((await readdir(work, { recursive: true })).sort()).toEqual([
		"data",
		"data/large.bin",
		"env",
		"model.pt",
	]);
	expect((await lstat(join(work, "data/large.bin"))).isSymbolicLink()).toBe(true);

	const before = await stampFiles(work);
	await writeFile(join(work, "data/new.txt"), "");
	expect(await listWritten(work, before)).toEqual(["data/new.txt"]);
	await writeFile(join(work, "model.pt"), "new");
	expect(await readFile(join(project, "model.pt"), "utf8")).toBe("old");
});

it("shows a long traceback from its start, with a hint", async () => {
	const failure = Promise.withResolvers<AlthingError>();
	const text = `Traceback (most recent call last):\n${"  frame\n".repeat(60)}No module named 'flwr'`;
	createScript(`console.error(${JSON.stringify(text)}); process.exitCode = 1`, failure.resolve).start(1);
	expect((await failure.promise).message).toMatch(/Traceback[\s\S]*flwr is not installed.*--python/);
});

it.for(["No module named 'flwr.client.typing'", "cannot import name 'UserConfig' from 'flwr.common.typing'"])(
	"blames the version of flwr for: %s",
	async (text) => {
		const failure = Promise.withResolvers<AlthingError>();
		createScript(`console.error(${JSON.stringify(text)}); process.exitCode = 1`, failure.resolve).start(1);
		expect((await failure.promise).message).toContain("Install the version that it was written for");
	},
);

it.runIf(process.platform === "linux")("ends the workers of a script with it", async () => {
	const script = createScript('console.log(require("node:child_process").spawn("sleep", ["600"]).pid)');
	const printed = Promise.withResolvers<string>();
	script.start(1);
	const following = script.follow(printed.resolve);
	const worker = Number(await printed.promise);
	expect(processFile(worker, "cmdline")).toContain("sleep");

	await script.stop();
	await following;
	await expect.poll(() => processFile(worker, "cmdline")).toBe("");
});
