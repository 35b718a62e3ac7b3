/** Every test has one place in the suite, and CI chooses among the shards. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { runInNewContext } from "node:vm";
import { describe, expect, it } from "vitest";
import { AREAS } from "../../bench/mutations/areas.ts";
import { LONG_TESTS, SHARDED_TESTS, SUPPLEMENT_TESTS } from "../../scripts/suite/longTests.ts";
import { isAmong, partOf, partsLoading, ROOT, tagsFilterOf } from "../../scripts/suite/placement.ts";
import { fits, inOrder, isTouched } from "../../scripts/suite/plan.ts";
import { progressReporter } from "../../scripts/suite/progress.ts";
import { ownResults } from "../../scripts/suite/report.ts";
import {
	ALWAYS,
	CORE,
	EXTENDED,
	INSTALL_MINUTES,
	PART_NAMES,
	SHARDS,
	SIMULATED,
} from "../../scripts/suite/shards.ts";

const FILES = globSync("test/**/*.test.ts", { cwd: ROOT });
const UNIT_FILE = "test/src/csv.test.ts";
const shard = (name: string) => SHARDS.find((one) => one.name === name)!;

describe("placement", () => {
	it("gives every file a part, and every part a file", () => {
		expect(new Set(FILES.flatMap((file) => [...partsLoading(file)]))).toEqual(new Set(PART_NAMES));
	});

	it.each([
		[UNIT_FILE, [], "core"],
		[UNIT_FILE, ["slow"], "techniques"],
		[UNIT_FILE, ["slow", "core"], "core"],
		[UNIT_FILE, ["python"], "python"],
		["test/limits/ledger.test.ts", ["slow"], "core"],
		["test/daemon/replayDefaults.test.ts", [], "extended"],
		["test/simulated/policy.test.ts", [], "simulated"],
		["test/protocols/training/coordinator.test.ts", [], "supplement"],
		["test/protocols/training/coordinator.test.ts", ["slow"], "protocols"],
		["test/protocols/training/coordinator.test.ts", ["core"], "core"],
		["test/protocols/mpc/mpc.test.ts", [], "protocols"],
		["test/daemon/connections.test.ts", [], "federation"],
		["test/daemon/connections.test.ts", ["slow"], "federation"],
		["test/daemon/connections.test.ts", ["core"], "core"],
	])("runs a test of %s tagged %j in %s alone", (file, tags: string[], part) => {
		const values = Object.fromEntries(["slow", ...PART_NAMES].map((tag) => [tag, tags.includes(tag)]));
		expect(PART_NAMES.filter((name) => runInNewContext(tagsFilterOf(name, file), values))).toEqual([part]);
		expect(partOf(file, tags)).toBe(part);
	});

	it("finds a tag behind a condition", () => {
		const file = "test/src/techniques/study/regression/glm.test.ts";
		expect(partsLoading(file)).toEqual(new Set(["core", "techniques"]));
	});

	it("refuses a test with no place, or two", () => {
		expect(() => partOf("test/new/a.test.ts", [])).toThrow("No shard runs");
		expect(() => partOf(UNIT_FILE, ["core", "r"])).toThrow("Keep one tag");
	});

	it("keeps the tests of limits, budgets, erasure and admission in what CI always runs", () => {
		const guards = [
			...Object.values(AREAS).flatMap(({ edgeTests, otherTests }) => [...edgeTests, ...otherTests]),
			...FILES.filter((file) => /budget|erasure|admission|deliveries|charges|refunds/i.test(file)),
		];
		function expected(file: string): string {
			if (file.startsWith("test/simulated/")) return SIMULATED.name;
			return /crash|statedFormats/.test(file) ? EXTENDED.name : CORE.name;
		}
		expect(guards.filter((file) => [...partsLoading(file)].join() !== expected(file))).toEqual([]);
	});

	it("leaves tests of every area in npm test", () => {
		const areaOf = (file: string) =>
			/^test\/(crypto|protocols|src\/techniques|src)\/\w+(?=\/)/.exec(file)?.[0];
		const inCore = FILES.filter((file) => partsLoading(file).has(CORE.name));
		expect(new Set(inCore.map(areaOf))).toEqual(new Set(FILES.map(areaOf)));
	});

	it("lists only what exists", () => {
		const tests = [
			...ALWAYS.unitTests,
			...LONG_TESTS,
			...SUPPLEMENT_TESTS,
			...SHARDED_TESTS,
			...[ALWAYS, ...SHARDS].flatMap((part) => part.tests),
		];
		expect(tests.filter((glob) => !FILES.some((file) => isAmong(file, [glob])))).toEqual([]);
		const sources = SHARDS.flatMap((one) => one.sources);
		expect(sources.filter((glob) => globSync(glob, { cwd: ROOT }).length === 0)).toEqual([]);
		const installer = readFileSync(join(ROOT, ".ci/install"), "utf8");
		expect(installer.match(/(?<=^install_)\w+/gm)).toEqual(Object.keys(INSTALL_MINUTES));
	});
});

describe("a report", () => {
	function statusesOfSkipped(part: string, tags: string[], maySkip: boolean): string[] {
		const assertionResults = [{ status: "skipped", tags }];
		const result = { name: join(ROOT, UNIT_FILE), status: "passed", assertionResults };
		return ownResults(part, result, maySkip).assertionResults.map(({ status }) => status);
	}

	it("leaves out the tests of other parts", () => {
		expect(statusesOfSkipped("techniques", [], false)).toEqual([]);
	});

	it("fails a skipped test where all must run", () => {
		expect(statusesOfSkipped("core", [], true)).toEqual(["skipped"]);
		expect(statusesOfSkipped("core", [], false)).toEqual(["failed"]);
	});

	it("fails a test whose shard does not load its file", () => {
		expect(statusesOfSkipped("core", ["r"], true)).toEqual(["failed"]);
	});
});

it("reports progress every 15 seconds, and at the end", () => {
	const lines: string[] = [];
	let nowMs = 0;
	const reporter = progressReporter(
		"core",
		(line) => void lines.push(line),
		() => nowMs,
	);
	reporter.onTestRunStart?.([{}, {}, {}] as never);
	for (nowMs of [14_999, 15_000, 16_000]) reporter.onTestModuleEnd?.({} as never);

	expect(lines).toEqual([
		"== core: 3 files to run",
		"== core: 2 of 3 files after 15 s",
		"== core: 3 of 3 files after 16 s",
	]);
});

describe("CI", () => {
	it.each([
		["sdk/r/R/client.R", true],
		["test/daemon/r.test.ts", true],
		["test/daemon/fleet.ts", true],
		["test/daemon/connections.test.ts", false],
		["README.md", false],
	])("takes %s to touch the R shard: %s", (path, expected) => {
		expect(isTouched(shard("r"), ["test/daemon/r.test.ts"], [path])).toBe(expected);
	});

	it("puts the supplement and touched shards first, and each other next in its turn", () => {
		const orders = SHARDS.map((_, turn) => inOrder([shard("data")], turn));
		for (const order of orders)
			expect([...order.slice(0, 2), new Set(order).size]).toEqual([
				shard("supplement"),
				shard("data"),
				SHARDS.length,
			]);
		expect(new Set(orders.map((order) => order[2])).size).toBe(SHARDS.length - 2);
	});

	it("starts a shard only if it ends in time", () => {
		const next = { ...shard("data"), minutes: 4 };
		const clock = { elapsedMinutes: 43, coreMinutes: CORE.minutes };
		expect(fits(next, [], clock)).toBe(true);
		expect(fits(next, ["python"], clock)).toBe(false);
		expect(fits(next, [], { ...clock, elapsedMinutes: 43.1 })).toBe(false);
		expect(fits(next, [], { ...clock, coreMinutes: 2 * CORE.minutes })).toBe(false);
	});

	it("has time for any one shard after the checks and the tests that always run", () => {
		const clock = {
			elapsedMinutes: 4 + CORE.minutes + EXTENDED.minutes + SIMULATED.minutes,
			coreMinutes: CORE.minutes,
		};
		expect(SHARDS.filter((one) => one.minutes >= 10 || !fits(one, one.needs ?? [], clock))).toEqual([]);
	});
});
