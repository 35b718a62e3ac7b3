/** `npm run simulate`: plays scenarios, and exits with 1 if one fails. See ../README.md. */
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { Command, InvalidArgumentError, Option } from "commander";
import { BUGS } from "../planted/bugs.ts";
import { searchForBug } from "../planted/search.ts";
import { generateScenario, type Restrictions } from "./generate.ts";
import { STEP_KINDS } from "./kinds.ts";
import { compareRuns, describeReport, listFailureNames, type Report } from "./report.ts";
import { Runner } from "./runner.ts";
import type { Scenario, StepKind } from "./scenario.ts";
import { shrinkScenario } from "./shrink.ts";
import { Summary } from "./summary.ts";
import { VARIANTS } from "./variants.ts";

const FOLDER = "reports/simulator";

interface Flags extends Restrictions {
	readonly seeds: readonly [number, number];
	readonly seed?: number;
	readonly file?: string;
	readonly summarize?: string[];
	readonly minutes?: number;
	readonly workers: number;
	readonly report: string;
	readonly replay: boolean;
	readonly requireRareStates?: true;
	readonly shrink?: true | string;
	readonly shrinkRuns: number;
	readonly plant?: string[];
}

const flags = new Command("npm run simulate --")
	.option("--seeds <first..last>", "play a range of seeds, and print a summary", parseRange, [1, 100])
	.option("--seed <number>", "play one seed, and print its story", parseNumber)
	.option("--file <json>", "play a saved scenario, and print its story")
	.option("--summarize <jsonl...>", "print the summary of earlier reports")
	.option("--with <kinds>", `give every scenario these steps: ${STEP_KINDS.join(", ")}`, parseKinds)
	.option("--without <kinds>", "leave out these steps", parseKinds)
	.option("--members <number>", "the size of every federation, from 2 to 7", parseMembers)
	.option("--slowest-seconds <number>", "the longest time of a slow site for one contribution", parseNumber)
	.addOption(
		new Option("--variant <name>", "apply this variant to every scenario").choices(Object.keys(VARIANTS)),
	)
	.option("--minutes <number>", "begin no scenario after this time", parseNumber)
	.option("--workers <number>", "the number of processes", parseNumber, 1)
	.option("--report <jsonl>", "the file that gets one line for each scenario", `${FOLDER}/report.jsonl`)
	.option("--require-rare-states", "fail if no scenario reaches one of the rare states")
	.option("--no-replay", "do not play failing seeds a second time")
	.option("--shrink [code]", `shrink the first scenario of each failure, or of this one, into ${FOLDER}`)
	.option("--shrink-runs <number>", "the most runs for shrinking one scenario", parseNumber, 40)
	.option("--plant <bugs>", `plant past bugs in turn: ${Object.keys(BUGS).join(", ")}`, parseBugs)
	.parse()
	.opts<Flags>();

// Exiting removes the runners' folders, which a signal's default action would not.
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(130));
const summary = new Summary();
const shrunkFailures = new Set<string>();

if (flags.summarize !== undefined) summarizeFiles(flags.summarize);
else if (flags.file !== undefined) await playOne(JSON.parse(readFileSync(flags.file, "utf8")));
else if (flags.seed !== undefined) await playOne(generateScenario(flags.seed, flags));
else if (flags.plant !== undefined) await searchForBugs(flags.plant);
else await playRange();
if (summary.failed > 0) process.exitCode = 1;
if (flags.requireRareStates)
	for (const state of summary.listUnreachedStates()) {
		console.log(`No scenario reached ${state}.`);
		process.exitCode = 1;
	}

function summarizeFiles(files: readonly string[]): void {
	for (const file of files)
		for (const line of readFileSync(file, "utf8").split("\n")) if (line !== "") summary.add(JSON.parse(line));
	console.log(`${summary.describeCoverage()}\n\n${summary.describeOutcome()}`);
}

async function playOne(scenario: Scenario): Promise<void> {
	const runner = new Runner();
	for (const bug of flags.plant ?? [undefined]) {
		const report = await runner.play(scenario, bug);
		summary.add(report);
		console.log(`${describeReport(report)}\nDigest ${report.digest}, ${report.cpuMs} ms of CPU time.`);
		await shrinkNewFailures(runner, scenario, report, bug);
	}
	await runner.close();
}

/** Fails if a bug is not found. */
async function searchForBugs(bugs: readonly string[]): Promise<void> {
	const [runner, control] = [new Runner(), new Runner()];
	const shrinkRuns = flags.shrink ? flags.shrinkRuns : 0;
	for (const bug of bugs) {
		let played = 0;
		function onPlayed(report: Report): void {
			played++;
			console.log(`${bug}, seed ${report.seed}: ${listFailureNames(report).join(", ") || "passes"}`);
		}
		const found = await searchForBug(bug, generateRange(), { runner, control, shrinkRuns, onPlayed });
		const outcome = found ? `found by seed ${found.seed}, and saved as ${save(bug, found)}` : "not found";
		console.log(`${bug} was ${outcome}. Scenarios played: ${played}.`);
		if (found === undefined) process.exitCode = 1;
	}
	await Promise.all([runner.close(), control.close()]);
}

/** Yields the scenarios of `--seeds` until `--minutes` have passed. */
function* generateRange(): Generator<Scenario> {
	const deadlineMs = Date.now() + 60_000 * (flags.minutes ?? Number.POSITIVE_INFINITY);
	const [first, last] = flags.seeds;
	for (let seed = first; seed <= last && Date.now() < deadlineMs; seed++) yield generateScenario(seed, flags);
}

/** Returns the file's path. */
function save(name: string, scenario: Scenario): string {
	const file = `${FOLDER}/${name}.json`;
	mkdirSync(FOLDER, { recursive: true });
	writeFileSync(file, `${JSON.stringify(scenario, undefined, "\t")}\n`);
	return file;
}

async function playRange(): Promise<void> {
	const scenarios = generateRange();
	mkdirSync(dirname(flags.report), { recursive: true });
	writeFileSync(flags.report, "");

	async function work(runner: Runner): Promise<void> {
		for (const scenario of scenarios) {
			let report = await runner.play(scenario);
			const names = listFailureNames(report);
			if (names.length > 0) console.log(`${names.join(", ")}: ${describeReplay(scenario.seed)}`);
			if (names.length > 0 && flags.replay)
				report = { ...report, replay: compareRuns(report, await runner.play(scenario)) };
			appendFileSync(flags.report, `${JSON.stringify(report)}\n`);
			summary.add(report);
			await shrinkNewFailures(runner, scenario, report);
		}
		await runner.close();
	}
	const runners = Array.from({ length: flags.workers }, () => new Runner());
	await Promise.all(runners.map(work));
	const seconds = runners.reduce((sum, { cpuMs }) => sum + cpuMs / 1000, 0);
	console.log(`\n${summary.describeCoverage()}\n\n${summary.describeOutcome()}`);
	console.log(`With loading, founding, replays and shrinking, the CPU time was ${seconds.toFixed(0)} s.`);
}

async function shrinkNewFailures(
	runner: Runner,
	scenario: Scenario,
	report: Report,
	bug?: string,
): Promise<void> {
	for (const name of listFailureNames(report)) {
		if ((flags.shrink !== true && flags.shrink !== name) || shrunkFailures.has(name)) continue;
		shrunkFailures.add(name);
		let smallest = report;
		async function stillFails(candidate: Scenario): Promise<boolean> {
			const played = await runner.play(candidate, bug);
			const isSame = listFailureNames(played).includes(name);
			if (isSame) smallest = played;
			return isSame;
		}
		const shrunk = await shrinkScenario(scenario, stillFails, flags.shrinkRuns);
		const file = save(`${name.replaceAll(/\W/g, "-")}-${scenario.seed}`, shrunk);
		console.log(
			`\nShrunk from ${scenario.steps.length} to ${shrunk.steps.length} steps.\n${describeReport(smallest)}`,
		);
		console.log(`Replay it with: npm run simulate -- --file ${file}${bug ? ` --plant ${bug}` : ""}\n`);
	}
}

/** The restrictions are part of what a seed means. */
function describeReplay(seed: number): string {
	const { without, members, variant, slowestSeconds } = flags;
	const given = Object.entries({
		seed,
		with: flags.with,
		without,
		members,
		variant,
		"slowest-seconds": slowestSeconds,
	});
	const options = given.flatMap(([name, value]) => (value === undefined ? [] : `--${name} ${value}`));
	return `npm run simulate -- ${options.join(" ")}`;
}

function parseNumber(text: string): number {
	if (!/^\d+(\.\d+)?$/.test(text)) throw new InvalidArgumentError("Give a number.");
	return Number(text);
}

function parseMembers(text: string): number {
	if (!/^[2-7]$/.test(text)) throw new InvalidArgumentError("Give a number from 2 to 7.");
	return Number(text);
}

function parseRange(text: string): [number, number] {
	const [, first, last] = /^(\d+)\.\.(\d+)$/.exec(text) ?? [];
	if (first === undefined) throw new InvalidArgumentError("Give a range such as 1..100.");
	return [Number(first), Number(last)];
}

function parseBugs(text: string): string[] {
	const names = text.split(",");
	if (!names.every((name) => Object.hasOwn(BUGS, name)))
		throw new InvalidArgumentError(`Choose among ${Object.keys(BUGS).join(",")}.`);
	return names;
}

function parseKinds(text: string): StepKind[] {
	const kinds = text.split(",") as StepKind[];
	if (!kinds.every((kind) => STEP_KINDS.includes(kind)))
		throw new InvalidArgumentError(`Choose among ${STEP_KINDS.join(",")}.`);
	return kinds;
}
