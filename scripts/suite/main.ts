/** `npm run test:shard -- NAME...` and `npm run test:all`. Without a name, it lists the shards. */
import { parseArgs } from "node:util";
import { printSummary, readReports } from "../test-summary.ts";
import { reportOutcomes, runPart } from "./outcomes.ts";
import { reportPath } from "./report.ts";
import { EXTENDED, PART_NAMES, SHARDS, SIMULATED } from "./shards.ts";

const { values, positionals } = parseArgs({ options: { all: { type: "boolean" } }, allowPositionals: true });
const names = values.all ? PART_NAMES : positionals;
const unknown = names.find((name) => !PART_NAMES.includes(name));

if (unknown !== undefined) {
	console.error(`There is no shard named ${unknown}. Choose from ${PART_NAMES.join(", ")}.`);
	process.exitCode = 2;
} else if (names.length === 0) {
	console.log("SHARD           MINUTES  NEEDS");
	for (const { name, minutes, needs = [] } of [
		{ ...EXTENDED, needs: [] },
		{ ...SIMULATED, needs: [] },
		...SHARDS,
	])
		console.log(`${name.padEnd(16)}${minutes.toFixed(1).padStart(7)}  ${needs.join(" ")}`);
} else {
	reportOutcomes(names.map(runPart));
	printSummary(readReports(names.map(reportPath)));
}
