/**
 * Runs the shards `extended` and `simulated`, and then as many others as fit in CI's time. It names the rest.
 * Usage: `node scripts/suite/ci.ts --elapsed-seconds N [--install]`. CONTRIBUTING.md describes its variables.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { type Outcome, reportOutcomes, runPart } from "./outcomes.ts";
import { partsLoading, ROOT } from "./placement.ts";
import { fits, inOrder, isTouched } from "./plan.ts";
import { reportPath } from "./report.ts";
import { CORE, EXTENDED, type Need, SHARDS, type Shard, SIMULATED } from "./shards.ts";

/** On the main branch, the commits of this long before the last one count as the change. */
const CHANGE_SECONDS = 6 * 3600;

function git(...args: string[]): string {
	return execFileSync("git", args, { cwd: ROOT, encoding: "utf8", maxBuffer: 2 ** 26 }).trim();
}

/** Returns the commit before the change, or "" if the history does not reach it. */
function baseCommit(): string {
	if (process.env.ALTHING_CI_BASE) return process.env.ALTHING_CI_BASE;

	const hasMain = git("for-each-ref", "refs/remotes/origin/main") !== "";
	if (hasMain && git("rev-list", "-1", "origin/main..HEAD") !== "")
		return git("merge-base", "origin/main", "HEAD");

	const lastSeconds = Number(git("log", "-1", "--format=%ct"));
	return git("rev-list", "-1", "--first-parent", `--min-age=${lastSeconds - CHANGE_SECONDS}`, "HEAD");
}

function touchedShards(base: string): readonly Shard[] {
	if (base === "") return SHARDS;

	const changed = git("diff", "--name-only", "--no-renames", "-z", base, "--").split("\0");
	const files = globSync("test/**/*.test.ts", { cwd: ROOT });
	const parts = files.map(partsLoading);
	const filesOf = ({ name }: Shard) => files.filter((_, i) => parts[i]!.has(name));
	return SHARDS.filter((shard) => isTouched(shard, filesOf(shard), changed));
}

function install(needs: readonly Need[]): Outcome {
	const startedMs = performance.now();
	const { status } = spawnSync("bash", [".ci/install", ...needs], { cwd: ROOT, stdio: "inherit" });
	const minutes = (performance.now() - startedMs) / 60_000;
	return { name: `install ${needs.join(" ")}`, minutes, hasPassed: status === 0 };
}

const namesOf = (shards: readonly Shard[]) => shards.map(({ name }) => name).join(" ") || "none";

const { values } = parseArgs({
	options: { "elapsed-seconds": { type: "string", default: "0" }, install: { type: "boolean" } },
});
const coreMinutes = (JSON.parse(readFileSync(reportPath(CORE.name), "utf8")).seconds ?? 0) / 60;
const turn = Number(process.env.ALTHING_CI_TURN ?? git("rev-list", "--count", "HEAD"));
if (!Number.isInteger(turn) || turn < 0) throw new Error("ALTHING_CI_TURN must be a whole number.");
const base = baseCommit();
const touched = touchedShards(base);
console.log(`== turn ${turn}; touched since ${base || "the first commit"}: ${namesOf(touched)}`);

const installed: Need[] = [];
const outcomes: Outcome[] = [runPart(EXTENDED.name), runPart(SIMULATED.name)];
const leftOut: Shard[] = [];
for (const shard of inOrder(touched, turn)) {
	const missing = (shard.needs ?? []).filter((need) => values.install && !installed.includes(need));
	const elapsedMinutes = (Number(values["elapsed-seconds"]) + process.uptime()) / 60;
	if (!fits(shard, missing, { elapsedMinutes, coreMinutes })) {
		leftOut.push(shard);
		continue;
	}

	if (missing.length > 0) outcomes.push(install(missing));
	installed.push(...missing);
	outcomes.push(runPart(shard.name));
}

reportOutcomes(outcomes);
console.log(`== touched, but left out for time: ${namesOf(leftOut.filter((one) => touched.includes(one)))}`);
console.log(`== left to a later turn: ${namesOf(leftOut.filter((one) => !touched.includes(one)))}`);
