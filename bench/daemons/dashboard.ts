/** The dashboard in Chromium, on a node with many real jobs and accounts. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Page, Request } from "playwright-core";
import { AlthingError } from "../../crypto/error.ts";
import type { RpcClient } from "../../node/rpc/client.ts";
import { defaultLimits } from "../../node/rpc/limits.ts";
import { type Bench, median, type Table } from "../bench.ts";
import { withDaemons } from "./builtDaemons.ts";
import { DATA, fleetJob, startFleet } from "./fleetOfJobs.ts";

type Options = Readonly<Record<"jobs" | "accounts" | "repeats", readonly number[]>>;

const PAGES = ["", "jobs", "models", "budgets"];
const SETTING = { rounds: 2, running: 100 };
/** Longer than the minimum pause between two runs of a query. */
const QUIET_MS = 500;

export const dashboard: Bench<Options> = {
	name: "dashboard",
	summary: "dashboard size, load time and update cost with many jobs and accounts",
	options: {
		jobs: { description: "private trainings of two rounds, on three daemons", default: [100] },
		accounts: { description: "privacy accounts that are opened", default: [1000] },
		repeats: { description: "loads and updates of each page", default: [5] },
	},
	libraries: ["preact", "playwright-core"],
	notes: [
		"Needs `chromium` on PATH. Browser and daemons share this machine.",
		"First data: wall time from the start of an uncached load to the frame with the first row of a table, after the jobs have ended. All data: until nothing is loading.",
		"Update: processor time of the page's main thread (script, style, layout, paint) when all its queries are answered anew, as after a reconnection.",
		"While the jobs run, the list of jobs is open: all processor time of its main thread, events included, divided by the answers to job.list.",
	],
	run: ({ jobs: [jobs = 0], accounts: [accounts = 0], repeats: [repeats = 1] }) =>
		withDaemons("dashboard", DATA, 3, async (daemons, stopping): Promise<Table[]> => {
			const { launchChromium, settled, visit } = await import("../../test/daemon/dashboard/browser.ts");
			await using browser = await launchChromium();
			await startFleet(daemons, SETTING, stopping);
			const { client } = daemons[0]!;
			await openAccounts(client, accounts);
			const page = await browser.newPage({ locale: "en-US" });
			const probe = await probeOf(page);
			await page.goto((await client.call("dashboard.link", {})).url);
			await settled(page);
			await visit(page, "#/jobs");
			let updates = 0;
			page.on("response", (response) => response.url().endsWith("/job.list") && updates++);
			const cpuMs = await probe.cpuMsOf(() => runJobs(client, jobs, stopping));
			const live = { jobs, accounts, updates, cpuMsPerUpdate: cpuMs / updates };
			const rows = [];
			for (const name of PAGES) {
				await page.evaluate((hash) => history.replaceState(null, "", hash), `#/${name}`);
				rows.push({ page: name || "overview", ...(await measure(page, probe, repeats)) });
			}
			return [
				{ title: "while the jobs run", rows: [live] },
				{ title: "pages (medians, and the worst)", rows },
			];
		}),
};

async function openAccounts(client: RpcClient, count: number): Promise<void> {
	for (let number = 0; number < count; number++) {
		const opening = {
			account: `ward-${number}`,
			kind: "dataset",
			epsilon: 1 + (number % 9),
			delta: 1e-6,
		} as const;
		await Promise.all([client.call("budget.open", opening), sleep(1000 / defaultLimits.rate.perSecond)]);
	}
}

async function runJobs(client: RpcClient, count: number, signal: AbortSignal): Promise<void> {
	for (let number = 0; number < count; number++)
		await client.call("job.submit", { spec: { ...fleetJob(SETTING, number) } });
	for (;;) {
		await sleep(1000, undefined, { signal });
		const { jobs } = await client.call("job.list", {});
		const failed = jobs.find(({ state }) => state === "failed" || state === "rejected");
		if (failed !== undefined) throw new AlthingError("bench.job_failed", `${failed.name}: ${failed.reason}`);
		if (jobs.every(({ state }) => state === "completed")) return;
	}
}

async function probeOf(page: Page) {
	await page.addInitScript(markData);
	const devtools = await page.context().newCDPSession(page);
	await devtools.send("Performance.enable", { timeDomain: "threadTicks" });
	const calls = new Set<Request>();
	page.on("request", (request) => request.url().includes("/rpc/") && calls.add(request));
	page.on("requestfinished", (request) => calls.delete(request));
	page.on("requestfailed", (request) => calls.delete(request));
	page.on("framenavigated", () => calls.clear());
	async function cpuMsWhenQuiet(): Promise<number> {
		do await sleep(QUIET_MS);
		while (calls.size > 0);
		const { metrics } = await devtools.send("Performance.getMetrics");
		return 1000 * metrics.find(({ name }) => name === "TaskDuration")!.value;
	}
	return {
		async cpuMsOf(work: () => Promise<unknown>): Promise<number> {
			const before = await cpuMsWhenQuiet();
			await work();
			return (await cpuMsWhenQuiet()) - before;
		},
	};
}

/** Runs in the page. */
function markData(): void {
	const observer = new MutationObserver(() => {
		if (document.querySelector("main tbody tr") === null) return;
		requestAnimationFrame(() => performance.mark("first"));
		if (document.querySelector("[aria-busy=true]") !== null) return;
		requestAnimationFrame(() => performance.mark("all"));
		observer.disconnect();
	});
	observer.observe(document, { childList: true, subtree: true });
}

/** Runs in the page. */
function loadFigures() {
	const [firstMs = 0, allMs = 0] = ["first", "all"].map(
		(mark) => performance.getEntriesByName(mark)[0]?.startTime,
	);
	const files = performance
		.getEntries()
		.filter(({ name }) => name.includes("/dashboard/")) as PerformanceResourceTiming[];
	return { firstMs, allMs, sizeBytes: files.reduce((sum, file) => sum + file.encodedBodySize, 0) };
}

async function measure(page: Page, probe: Awaited<ReturnType<typeof probeOf>>, repeats: number) {
	const loads = [];
	const updatesMs = [];
	for (let repeat = 0; repeat < repeats; repeat++) {
		await page.reload();
		while ((await page.evaluate(loadFigures)).allMs === 0) await sleep(QUIET_MS);
		loads.push(await page.evaluate(loadFigures));
		const reconnect = () => page.evaluate(() => dispatchEvent(new Event("online")));
		updatesMs.push(await probe.cpuMsOf(() => Promise.all([page.waitForResponse(/\/rpc\//), reconnect()])));
	}
	return {
		filesKiB: median(loads.map(({ sizeBytes }) => sizeBytes / 1024)),
		firstDataMs: median(loads.map(({ firstMs }) => firstMs)),
		worstFirstDataMs: Math.max(...loads.map(({ firstMs }) => firstMs)),
		allDataMs: median(loads.map(({ allMs }) => allMs)),
		worstAllDataMs: Math.max(...loads.map(({ allMs }) => allMs)),
		updateCpuMs: median(updatesMs),
		worstUpdateCpuMs: Math.max(...updatesMs),
	};
}
