/** `npm run replay`: runs the replay audit and prints one line for each case. README.md describes the options. */
import { hash } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { ALL_CASES } from "./cases/allCases.ts";
import { CONTROLS } from "./cases/controls.ts";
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
		shard: { type: "string", default: "1/1" },
		json: { type: "boolean", default: false },
	},
});

const SHOWN_DIFFERENCES = 12;

function print(report: CaseReport, seconds: number): void {
	const { name, neighbours, mechanisms, largestRatio, runs, findings } = report;
	const verdict = findings.length === 0 ? "holds" : "FAILS";
	const figures = `${neighbours} neighbours, ${mechanisms} mechanisms, distance ${largestRatio.toFixed(3)}`;
	console.log(`${verdict}  ${name}: ${figures} (${runs} runs, ${seconds.toFixed(1)} s)`);
	for (const { neighbour, what } of findings)
		console.log([`  ${neighbour}:`, ...what.slice(0, SHOWN_DIFFERENCES)].join("\n    "));
}

declareHiddenMechanisms();
const folder = await mkdtemp(join(tmpdir(), "althing-replay-"));
const mlflow = new MlflowListener();
const audit = new Audit(new Nodes(folder, await mlflow.listen()), mlflow);
const [shard = 1, shards = 1] = options.shard.split("/").map(Number);
const cases = (options.controls ? CONTROLS : ALL_CASES)
	.filter(
		({ name, isSlow }) =>
			new RegExp(options.case).test(name) && !((options.sample || options.quick) && isSlow),
	)
	.filter((_, index) => index % shards === shard - 1);
if (cases.length === 0) throw new Error("No case matches the options.");

/** A sample takes one neighbour of each case, chosen by the case's name. */
function chosen(caseName: string, pairs: readonly Pair[]): readonly Pair[] {
	const named = pairs.filter(({ name }) => new RegExp(options.neighbour).test(name));
	if (!options.sample || named.length === 0) return named;
	// A capped job may be refused at the cap, and would then run no mechanism.
	const running = named.length === 1 ? named : named.filter(({ name }) => name !== "across a cap");
	return [running[hash("sha256", caseName, "buffer").readUInt32LE() % running.length]!];
}

let holds = true;
try {
	for (const audited of cases) {
		const startedMs = performance.now();
		const report = await audit
			.of(audited, (pairs) => chosen(audited.name, pairs))
			.catch((error): CaseReport => {
				const findings = [{ neighbour: "the audit could not run", what: [`${error.stack}`] }];
				return {
					name: audited.name,
					neighbours: 0,
					mechanisms: 0,
					largestRatio: 0,
					runs: 0,
					sessions: [],
					techniques: [],
					personTechniques: [],
					findings,
				};
			});
		holds &&= report.findings.length === 0;
		if (options.json) console.log(JSON.stringify(report));
		else print(report, (performance.now() - startedMs) / 1000);
	}
} finally {
	await rm(folder, { recursive: true, force: true });
}
process.exit(holds ? 0 : FINDINGS_EXIT_CODE);
