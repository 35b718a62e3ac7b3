import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { BUILT } from "#scripts/builtPackage.ts";

const FLAGS = [
	"--max-semi-space-size=4",
	"--heap-growing-percent=50",
	"--external-memory-accounted-in-global-limit",
];
const ARENAS = process.platform === "linux" ? "2" : undefined;
const TUNABLES = process.platform === "linux" ? "glibc.malloc.hugetlb=1" : undefined;
const REPORT = `data:text/javascript,process.on("exit", () => console.log(JSON.stringify(
	{ flags: process.execArgv.slice(0, -2), arenas: process.env.MALLOC_ARENA_MAX, tunables: process.env.GLIBC_TUNABLES })))`;

function lastLineOf(args: string[], env = {}) {
	return JSON.parse(
		execFileSync(process.execPath, args, { env, encoding: "utf8" }).trim().split("\n").at(-1)!,
	);
}

/** The options of the process that ends up running the command. */
function optionsOf(command: string, flags: string[] = [], env = {}) {
	const program = join(BUILT, "bin/althing.mjs");
	return lastLineOf([...flags, "--import", REPORT, program, ...command.split(" "), "--help"], env);
}

test.each(["--data-dir here start", "train", "relay", "federation join --start"])(
	"%s gets the options",
	(command) => {
		expect(optionsOf(command)).toEqual({ flags: FLAGS, arenas: ARENAS, tunables: TUNABLES });
	},
);

test.each(["job show start", "start --passphrase-file /dev/fd/3"])("%s is not restarted", (command) => {
	expect(optionsOf(command)).toEqual({ flags: [] });
});

test("the operator's values stand", () => {
	const env = { NODE_OPTIONS: "--max_semi_space_size=32", MALLOC_ARENA_MAX: "8", GLIBC_TUNABLES: "" };
	expect(optionsOf("start", [], env)).toEqual({ flags: FLAGS.slice(1), arenas: "8", tunables: "" });
});

test("a thread keeps the young generation that it asks for", () => {
	const script = `require(process.argv[1]).applyMemoryOptions([]);
		new worker_threads.Worker("console.log(require('v8').getHeapStatistics().heap_size_limit / 2 ** 20)",
			{ eval: true, resourceLimits: { maxYoungGenerationSizeMb: 3, maxOldGenerationSizeMb: 100 } })`;
	expect(lastLineOf([...FLAGS, "-e", script, join(BUILT, "bin/memoryOptions.mjs")])).toBe(103);
});

test.each(["configs/althing.service", "configs/althing-relay.service", "docs/reference/installation.md"])(
	"%s has the same options",
	(path) => {
		const text = readFileSync(new URL(`../../../${path}`, import.meta.url), "utf8");
		for (const option of [...FLAGS, "MALLOC_ARENA_MAX=2 GLIBC_TUNABLES=glibc.malloc.hugetlb=1"])
			expect(text).toContain(option);
	},
);
