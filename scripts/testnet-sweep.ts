/**
 * Runs the testnet for each example job at the sizes that it allows, one run at a time, and prints a line per
 * run.
 * Usage: `node scripts/testnet-sweep.ts [--sizes smallest|all|N,N] [--rounds N] [--minutes N] [JOB.yaml ...]`
 *
 * `--rounds` caps the rounds of training jobs (default 20, the minimum at which the testnet kills nodes).
 * `--minutes` caps each run (default 15). Exits with 1 if a run failed, and keeps that run's directory.
 */
import { execFile } from "node:child_process";
import { cpSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { parseArgs } from "node:util";
import { AlthingError } from "../crypto/error.ts";
import { testnetJob } from "../testnet/job.ts";
import { MAX_NODES, MIN_NODES } from "../testnet/options.ts";
import { MIN_ROUNDS_FOR_SCRIPT } from "../testnet/scenario.ts";
import buildPackage, { BUILT } from "./builtPackage.ts";

const JOBS = join(import.meta.dirname, "../configs/jobs");
const ALL_SIZES = Array.from({ length: MAX_NODES - MIN_NODES + 1 }, (_, i) => MIN_NODES + i);

const { values, positionals } = parseArgs({
	options: {
		sizes: { type: "string", default: "smallest" },
		rounds: { type: "string", default: String(MIN_ROUNDS_FOR_SCRIPT) },
		minutes: { type: "string", default: "15" },
	},
	allowPositionals: true,
});

function positive(option: string, text: string): number {
	if (/^[1-9]\d*$/.test(text)) return Number(text);
	throw new AlthingError("usage.invalid", `${option} requires positive integers, not "${text}".`);
}

const maxRounds = positive("--rounds", values.rounds);
const timeoutMs = positive("--minutes", values.minutes) * 60_000;
const isListed = values.sizes !== "smallest" && values.sizes !== "all";
const sizes = isListed ? values.sizes.split(",").map((size) => positive("--sizes", size)) : ALL_SIZES;
const jobs = positionals.length > 0 ? positionals : readdirSync(JOBS).map((name) => join(JOBS, name));

const stopping = new AbortController();
for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => stopping.abort());

/** Returns the testnet's arguments, or undefined if the job does not allow this size. */
async function argumentsFor(job: string, nodes: number): Promise<string[] | undefined> {
	try {
		const { training } = await testnetJob({ job, nodes });
		const isLong = training !== undefined && training.training.rounds > maxRounds;
		return ["--json", "--job", job, "--nodes", String(nodes), ...(isLong ? ["--rounds", values.rounds] : [])];
	} catch (error) {
		if (error instanceof AlthingError && error.facts.sizes !== undefined) return undefined;
		throw error;
	}
}

/** @returns whether the run passed, and a summary of its events */
function run(program: string, args: readonly string[]): Promise<{ held: boolean; note: string }> {
	return new Promise((resolve) => {
		const options = { timeout: timeoutMs, maxBuffer: 2 ** 28 };
		const child = execFile(process.execPath, [program, ...args], options, (error, stdout, stderr) => {
			stopping.signal.removeEventListener("abort", stop);
			const lines = stdout.split("\n").filter((line) => line.startsWith("{"));
			const events = lines.map((line) => JSON.parse(line) as { event: string; directory?: string });
			const count = (suffix: string) => events.filter(({ event }) => event.endsWith(suffix)).length;
			if (error === null)
				return resolve({ held: true, note: `${count(".killed")} kills, ${count(".takeover")} takeovers` });
			const cause = error.killed ? "stopped before it finished" : (lines.at(-1) ?? stderr).slice(0, 600);
			resolve({ held: false, note: `${cause} ${events[0]?.directory ?? ""}` });
		});
		// The testnet stops its nodes before it exits.
		const stop = () => child.kill();
		stopping.signal.addEventListener("abort", stop);
	});
}

await buildPackage();
// Run from a copy, because editing a source during the sweep would replace the build.
const copy = mkdtempSync(`${BUILT}-sweep-`);
try {
	cpSync(BUILT, copy, { recursive: true, verbatimSymlinks: true });
	for (const job of jobs)
		for (const nodes of sizes) {
			if (stopping.signal.aborted) break;
			const args = await argumentsFor(job, nodes);
			if (args === undefined) continue;
			const startedMs = performance.now();
			const { held, note } = await run(join(copy, "bin/testnet.mjs"), args);
			const seconds = Math.round((performance.now() - startedMs) / 1000);
			process.stdout.write(
				`${held ? "held" : "FAILED"}\t${basename(job)}\t${nodes}\t${seconds} s\t${note}\n`,
			);
			if (!held) process.exitCode = 1;
			if (values.sizes === "smallest") break;
		}
} finally {
	rmSync(copy, { recursive: true, force: true });
}
