/** `npm run replay`: runs the replay audit and prints one line for each case. README.md describes the options. */
import { hash } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { ALL_CASES } from "./cases/allCases.ts";
import { CONTROLS } from "./cases/controls.ts";
import { techniqueAt } from "./generated/jobs.ts";
import { auditSeed, type JobReport, summarize } from "./generated/sweep.ts";
import { Audit, type CaseReport } from "./harness/audit.ts";
import { FINDINGS_EXIT_CODE } from "./harness/command.ts";
import { declareHiddenMechanisms } from "./harness/hiddenMechanisms.ts";
import { MlflowListener } from "./harness/mlflow.ts";
import type { Pair } from "./harness/neighbours.ts";
import { Nodes } from "./harness/nodes.ts";

const { values: options } = parseArgs({
	options: {
		case: { type: "string", default: "" },
		neighbour: { type: "string", default: "" },
		sample: { type: "boolean", default: false },
		quick: { type: "boolean", default: false },
		controls: { type: "boolean", default: false },
		generated: { type: "string" },
		seed: { type: "string", default: "0" },
		shard: { type: "string", default: "1/1" },
		json: { type: "boolean", default: false },
	},
});

const SHOWN_DIFFERENCES = 12;

const [shard = 1, shards = 1] = options.shard.split("/").map(Number);
const isInShard = (_: unknown, index: number) => index % shards === shard - 1;
const isChosenNeighbour = (name: string) => new RegExp(options.neighbour).test(name);
const secondsSince = (startedMs: number) => ((performance.now() - startedMs) / 1000).toFixed(1);

function figuresOf({ neighbours, mechanisms, largestRatio, chargeRatio }: CaseReport): string {
	const loss = chargeRatio === 0 ? "" : `, loss ${chargeRatio.toFixed(3)} of the charge`;
	return `${neighbours} neighbours, ${mechanisms} mechanisms, distance ${largestRatio.toFixed(3)}${loss}`;
}

function printFindings({ findings }: CaseReport): void {
	for (const { neighbour, what } of findings)
		console.log([`  ${neighbour}:`, ...what.slice(0, SHOWN_DIFFERENCES)].join("\n    "));
}

function printCase(report: CaseReport, seconds: string): void {
	const verdict = report.findings.length === 0 ? "holds" : "FAILS";
	console.log(`${verdict}  ${report.name}: ${figuresOf(report)} (${report.runs} runs, ${seconds} s)`);
	printFindings(report);
}

function printJob({ seed, technique, verdict, cases }: JobReport, seconds: string): void {
	console.log(`${verdict}  seed ${seed}, ${technique} (${seconds} s)`);
	if (cases.length === 0) console.log("  every candidate was passed over");

	for (const report of cases) {
		console.log(`  ${report.name} at node ${report.changed}: ${figuresOf(report)}`);
		for (const { neighbour, why } of report.skipped) console.log(`    idle ${neighbour}: ${why}`);
		printFindings(report);
		if (report.findings.length > 0)
			console.log(`  --generated 1 --seed ${seed} repeats ${JSON.stringify(report.file)}`);
	}
}

/** A sample takes one neighbour of each case, chosen by the case's name. */
function chosen(caseName: string, pairs: readonly Pair[]): readonly Pair[] {
	const named = pairs.filter(({ name }) => isChosenNeighbour(name));
	if (!options.sample || named.length === 0) return named;
	// A capped job may be refused at the cap, and would then run no mechanism.
	const running = named.length === 1 ? named : named.filter(({ name }) => name !== "across a cap");
	return [running[hash("sha256", caseName, "buffer").readUInt32LE() % running.length]!];
}

/** @returns whether there are no findings */
async function auditCases(audit: Audit): Promise<boolean> {
	const cases = (options.controls ? CONTROLS : ALL_CASES)
		.filter(
			({ name, isSlow }) =>
				new RegExp(options.case).test(name) && !((options.sample || options.quick) && isSlow),
		)
		.filter(isInShard);
	if (cases.length === 0) throw new Error("No case matches the options.");

	let holds = true;
	for (const audited of cases) {
		const startedMs = performance.now();
		const report = await audit.of(audited, (pairs) => chosen(audited.name, pairs));
		holds &&= report.findings.length === 0;
		if (options.json) console.log(JSON.stringify(report));
		else printCase(report, secondsSince(startedMs));
	}
	return holds;
}

/** @returns whether there are no findings */
async function auditGenerated(audit: Audit): Promise<boolean> {
	const [count, first] = [Number(options.generated), Number(options.seed)];
	if (![count, first].every((number) => Number.isSafeInteger(number) && number >= 0))
		throw new Error("--generated and --seed take whole numbers.");
	const seeds = Array.from({ length: count }, (_, index) => first + index)
		.filter((seed) => new RegExp(options.case).test(techniqueAt(seed)))
		.filter(isInShard);

	const reports: JobReport[] = [];
	for (const seed of seeds) {
		const startedMs = performance.now();
		const report = await auditSeed(audit, seed, isChosenNeighbour);
		reports.push(report);
		if (options.json) console.log(JSON.stringify(report));
		else printJob(report, secondsSince(startedMs));
	}

	if (!options.json) console.table(summarize(reports));
	if (reports.every(({ verdict }) => verdict === "skipped")) throw new Error("No generated job was audited.");
	return reports.every(({ verdict }) => verdict !== "FAILS");
}

declareHiddenMechanisms();
const folder = await mkdtemp(join(tmpdir(), "althing-replay-"));
const mlflow = new MlflowListener();
const audit = new Audit(new Nodes(folder, await mlflow.listen()), mlflow);
const auditAll = options.generated === undefined ? auditCases : auditGenerated;
const holds = await auditAll(audit).finally(() => rm(folder, { recursive: true, force: true }));
process.exit(holds ? 0 : FINDINGS_EXIT_CODE);
