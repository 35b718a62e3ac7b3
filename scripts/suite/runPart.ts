/**
 * Runs one part of the suite, and writes reports/tests/PART.json.
 * Usage: `node scripts/suite/runPart.ts PART [Vitest's filters and options]`.
 */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { relative } from "node:path";
import { createVitest, parseCLI } from "vitest/node";
import { printSummary, type Report } from "../test-summary.ts";
import { partsLoading, ROOT, tagsFilterOf } from "./placement.ts";
import { progressReporter } from "./progress.ts";
import { failure, ownResults, reportPath, writeReport } from "./report.ts";
import { CORE, SHARDS } from "./shards.ts";

const [part = CORE.name, ...args] = process.argv.slice(2);
const { filter, options } = parseCLI(["vitest", "run", ...args]);
const script = SHARDS.find(({ name }) => name === part)?.script;
// Vitest sets variables such as NODE_ENV, which a user's installation does not have.
const env = { ...process.env };
writeReport(part, { testResults: [failure(part, "The run did not finish.")] });

Object.assign(process.env, { NODE_ENV: "test", VITEST: "true" });
const vitest = await createVitest({
	...options,
	root: ROOT,
	watch: false,
	reporters: ["default", progressReporter(part), ["json", { outputFile: reportPath(part) }]],
});
await vitest.standalone();
const specifications = (await vitest.globTestSpecifications(filter)).flatMap(({ project, moduleId }) => {
	const file = relative(ROOT, moduleId);
	if (!partsLoading(file).has(part)) return [];
	return project.createSpecification(moduleId, { testTagsFilter: [tagsFilterOf(part, file)] });
});
const { unhandledErrors } = await vitest.runTestSpecifications(specifications, true);

const all: Report = JSON.parse(readFileSync(reportPath(part), "utf8"));
const testResults = [
	...all.testResults.map((result) => ownResults(part, result, process.env.ALTHING_TEST_ALL !== "1")),
	...unhandledErrors.map((error) => failure(part, `Unhandled error: ${(error as Error).message}`)),
];
if (specifications.length === 0)
	testResults.push(failure(part, "No file matches. Run a file of any shard with npx vitest run FILE."));
if (script !== undefined && spawnSync("npm", ["run", script], { env, stdio: "inherit" }).status !== 0)
	testResults.push(failure(part, `npm run ${script} failed.`));

const report = { seconds: Math.round(process.uptime()), testResults };
writeReport(part, report);
console.log(`Vitest counts the tests of other shards as skipped. The tests of ${part}:`);
process.exitCode = printSummary(report) ? 0 : 1;
await vitest.exit();
