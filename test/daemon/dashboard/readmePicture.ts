/** The README's picture: three organizations train the default model on a third of the crash records each. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { gunzipSync } from "node:zlib";
import type { RpcClient } from "../../../node/rpc/client.ts";
import { builtProgram } from "../../../scripts/builtPackage.ts";
import { launchChromium, settled, visit, watchedContext } from "./browser.ts";
import { ORGANIZATIONS } from "./federation.ts";

const ROOT = join(import.meta.dirname, "../../..");
const TRAINING = "--name crashes --label dead --ignore injSeverity --epsilon 2".split(" ");
const WINDOW_PIXELS = { width: 1440, height: 1114 };

/** Trains on a testnet, and calls `work` with the first node's data directory while the nodes still run. */
export async function withCrashModel(work: (directory: string) => Promise<void>): Promise<void> {
	const folder = await mkdtemp(join(tmpdir(), "althing-"));
	const flags = [
		"--data",
		...(await writeThirds(folder)),
		...TRAINING,
		"--keep",
		"--stop-with-input",
		"--json",
	];
	const testnet = spawn(process.execPath, [builtProgram("testnet.mjs"), ...flags], {
		stdio: ["pipe", "pipe", "inherit"],
	});
	const exited = once(testnet, "exit");

	try {
		for await (const line of createInterface(testnet.stdout)) {
			console.log(line);
			const { event, nodes } = JSON.parse(line);
			if (event === "testnet.kept") return await work(nodes[0].dataDirectory);
		}
		throw new Error("The testnet ended without a model. Its output above says why.");
	} finally {
		testnet.stdin.end();
		await exited;
		await rm(folder, { recursive: true });
	}
}

/** Returns the paths. The testnet names each organization after its file. */
async function writeThirds(folder: string): Promise<string[]> {
	const packed = await readFile(join(ROOT, "test/journeys/tables/nassCDS.csv.gz"));
	const [header, ...rows] = gunzipSync(packed).toString().trim().split("\n");

	const paths = ORGANIZATIONS.map((name) => join(folder, `${name}.csv`));
	for (const [index, path] of paths.entries())
		await writeFile(path, [header, ...rows.filter((_, row) => row % paths.length === index)].join("\n"));
	return paths;
}

/** Replaces docs/images/dashboard-job.png with the page of the node's only job. */
export async function pictureJob(client: RpcClient): Promise<void> {
	const faults: string[] = [];
	await using browser = await launchChromium();
	const page = await (await watchedContext(browser, faults)).newPage();
	await page.setViewportSize(WINDOW_PIXELS);
	await page.goto((await client.call("dashboard.link", { role: "admin" })).url);
	await settled(page);

	const { jobs } = await client.call("job.list", {});
	await visit(page, `#/jobs/${jobs[0]?.id}`);
	// The figures arrive after the page has settled.
	await page.getByRole("img", { name: /ROC/ }).first().waitFor();
	await settled(page);
	if (faults.length > 0) throw new Error(faults.join("\n"));
	await page.screenshot({ path: join(ROOT, "docs/images/dashboard-job.png"), caret: "initial" });
}
