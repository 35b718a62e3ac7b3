import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, describe, expect, it, vi } from "vitest";
import { checkLinks } from "../../bench/peers/links.ts";
import { readSetting } from "../../bench/peers/node/measurement.ts";
import { watchSteadyRounds } from "../../bench/peers/rows/steadyRounds.ts";
import { type Outcome, Runner } from "../../bench/peers/runner.ts";
import { inSandbox, type Program, requireSandbox } from "../../bench/peers/sandbox.ts";
import { cellsOf } from "../../bench/peers/table.ts";
import { innerPid, launchedIn, memoryOf } from "../../bench/processes.ts";

const folder = mkdtempSync(join(tmpdir(), "althing-peers-"));
afterAll(() => rmSync(folder, { recursive: true }));
afterEach(() => vi.unstubAllEnvs());

describe("the table", () => {
	const took = (system: string, seconds: number): Outcome => ({ system, figures: { seconds } });
	const failed: Outcome = { system: "A", figures: {}, failure: "exit 1" };
	const row = {
		work: "sum",
		unit: "s",
		figure: "seconds",
		ours: took("Althing", 3),
		limit: 0.12345,
	};

	it("compares with the best peer, and shows one that failed", () => {
		expect(cellsOf({ ...row, peers: [failed, took("B", 10), took("C", 2)] })).toEqual({
			work: "sum",
			Althing: "3 s",
			"best peer": "C 2 s",
			"Althing / peer": "1.5",
			limit: "0.123 s",
			"other peers": "B 10 s; A failed (exit 1)",
		});
	});

	it("gives no ratio where Althing failed", () => {
		expect(cellsOf({ ...row, ours: failed, peers: [took("B", 1)] })).toMatchObject({
			Althing: "failed (exit 1)",
			"Althing / peer": "-",
		});
	});
});

describe("the check of the links", () => {
	const links = { sites: 5, roundTripMs: 80, megabitsPerSecond: 100 };
	const probed = { roundTripMs: 81, uplink: 96, downlink: 97 };

	it("accepts what TCP gets on such links", () => {
		expect(() => checkLinks(links, probed)).not.toThrow();
	});

	it.each([
		["no delay", { ...probed, roundTripMs: 0.1 }],
		["a late emulator", { ...probed, roundTripMs: 90 }],
		["an uplink for each connection", { ...probed, uplink: 386 }],
		["a slow downlink", { ...probed, downlink: 60 }],
		["a failed probe", {}],
	])("refuses %s", (_, figures) => {
		expect(() => checkLinks(links, figures)).toThrow("The links should have 80 ms");
	});
});

describe("steady rounds", () => {
	afterEach(() => vi.restoreAllMocks());

	/** Watches one round of warm-up and two timed ones. */
	function watch(...rounds: { round: number; survivors?: number; atMs: number }[]) {
		const now = vi.spyOn(performance, "now").mockReturnValue(0);
		const next = async () => {
			const report = rounds.shift();
			if (report === undefined) return { event: "result", messages: 44 };
			now.mockReturnValue(report.atMs);
			return { event: "round", ...report };
		};
		return watchSteadyRounds({ pid: 0, home: "", startedMs: 0, next }, { warmUp: 1, timed: 2, stretched: 0 });
	}

	it("are timed without the warm-up", async () => {
		const figures = await watch(
			{ round: 1, atMs: 9000 },
			{ round: 2, atMs: 10_000 },
			{ round: 3, atMs: 13_000 },
		);
		expect(figures).toMatchObject({ seconds: 2, messages: 44 });
	});

	it.each([{ round: 3 }, { round: 2, survivors: 4 }])("fail after a report of %o", async (report) => {
		await expect(watch({ round: 1, atMs: 1 }, { ...report, atMs: 2 })).rejects.toMatchObject({
			code: "bench.wrong_result",
		});
	});
});

it("refuses to measure without a sandbox", async () => {
	expect(readSetting).toThrow("loopback-only");
	vi.stubEnv("PATH", folder);
	await expect(requireSandbox()).rejects.toMatchObject({ code: "bench.no_sandbox" });
});

const hasSandbox = await requireSandbox().then(
	() => true,
	() => false,
);

describe.runIf(hasSandbox)("a sandbox", () => {
	const script = (code: string): Program => ({ command: [process.execPath, "-e", code] });
	const limits = { logFile: join(folder, "log"), timeoutMs: 30_000 };

	it("has loopback alone, telemetry off, and none of the caller's variables", async () => {
		vi.stubEnv("CALLERS", "1");
		const program = script(
			`console.log(JSON.stringify({ event: "result", links: Object.keys(os.networkInterfaces()), ...process.env }))`,
		);
		const seen = await inSandbox(program, limits, ({ next }) => next("result"));
		expect(seen).toMatchObject({ links: ["lo"], FLWR_TELEMETRY_ENABLED: "0", ORT_DISABLE_TELEMETRY: "1" });
		expect(seen).not.toHaveProperty("CALLERS");
	});

	it("measures and ends what its program detached", async () => {
		const child = `globalThis.kept = Buffer.alloc(1e8, 1); setInterval(() => {}, 1000); console.log(JSON.stringify({ event: "idle", pid: process.pid }))`;
		const program = script(
			`child_process.spawn(process.execPath, ["-e", '${child}'], { detached: true, stdio: "inherit" })`,
		);
		const launched = await inSandbox(program, limits, async ({ pid, next }) => {
			const idle = await next("idle");
			const pids = launchedIn(pid);
			expect(pids.map(innerPid)).toEqual([idle.pid]);
			const { rssMB, pssMB } = memoryOf(pids);
			expect(pssMB).toBeGreaterThan(100);
			expect(rssMB).toBeGreaterThan(pssMB);
			return pids;
		});
		expect(memoryOf(launched).rssMB).toBe(0);
	});

	it("gives up on a program that hangs", async () => {
		const hanging = inSandbox(
			script("setInterval(() => {}, 1000)"),
			{ ...limits, timeoutMs: 500 },
			({ next }) => next("result"),
		);
		await expect(hanging).rejects.toThrow("no result in 0.5 s");
	});

	it("reports a peer that is not installed as failed", async () => {
		const runner = new Runner(folder, folder);
		const outcome = await runner.measure("sum", "Flower", runner.python("flower", "flower_sum", {}));
		expect(outcome).toEqual({ system: "Flower", figures: {}, failure: "exit 127" });
	});
});
