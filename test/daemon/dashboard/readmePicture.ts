/** The README's picture: the three airports of its first example train the default model without noise. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { gunzipSync } from "node:zlib";
import type { RpcClient } from "#node/rpc/client.ts";
import { builtProgram } from "#scripts/builtPackage.ts";
import { launchChromium, settled, visit, watchedContext } from "./browser.ts";

const ROOT = join(import.meta.dirname, "../../..");
const TRAINING = ["--site-column", "origin", "--label", "late"];
const WINDOW_PIXELS = { width: 1440, height: 1114 };

/** Trains on a testnet, and calls `work` with the first node's data directory while the nodes still run. */
export async function withFlightModel(work: (directory: string) => Promise<void>): Promise<void> {
	const folder = await mkdtemp(join(tmpdir(), "althing-"));
	const [records, job] = [join(folder, "flights.csv"), join(folder, "exact.yaml")];
	await writeFile(records, gunzipSync(await readFile(join(ROOT, "test/journeys/tables/flights.csv.gz"))));
	await writeFile(job, "{ name: late-arrivals, data: { set: flights }, privacy: { mechanism: none } }");
	const flags = ["--data", records, "--job", job, ...TRAINING, "--keep", "--stop-with-input", "--json"];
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

/** Replaces docs/images/dashboard-job.png with the page of the node's only job. */
export async function pictureJob(client: RpcClient): Promise<void> {
	const faults: string[] = [];
	await using browser = await launchChromium();
	const page = await (await watchedContext(browser, faults)).newPage();
	await page.setViewportSize(WINDOW_PIXELS);
	await page.goto((await client.call("dashboard.link", {})).url);
	await settled(page);

	const { jobs } = await client.call("job.list", {});
	await visit(page, `#/jobs/${jobs[0]?.id}`);
	// The figures arrive after the page has settled.
	await page.getByRole("img", { name: /ROC/ }).first().waitFor();
	await settled(page);
	if (faults.length > 0) throw new Error(faults.join("\n"));
	await page.screenshot({ path: join(ROOT, "docs/images/dashboard-job.png"), caret: "initial" });
}
