/**
 * `npm run mistakes -- [PATTERN]` plants each mistake in the memory of its own process, and prints what stops it. It fails
 * if that is not what the table says, or if a probe does not pass without a mistake. PATTERN matches "list: name".
 */
import { execFileSync } from "node:child_process";
import { parseArgs } from "node:util";
import { resolveSource } from "../imports/graph.ts";
import { importProblem } from "../imports/kernelBoundary.ts";
import { plantEdits } from "./edits.ts";
import { LISTS, MISTAKES } from "./mistakes.ts";
import { type Mistake, OUTCOMES } from "./outcomes.ts";

async function probe(name: Mistake["probe"]): Promise<string> {
	const { PROBES } = await import("./probes.ts");
	try {
		return (await PROBES[name]()) ?? "released";
	} catch (error) {
		const { code = "error", message } = error as NodeJS.ErrnoException;
		return `${code}: ${message.replace(/^Nothing was released, because |\. This is a bug.*/g, "")}`;
	}
}

function findOutcome({ name, file, wrong }: Mistake): string {
	for (const [, path = ""] of wrong.matchAll(/from "(.+?)"/g)) {
		const target = resolveSource(file, path) ?? path;
		const problem = importProblem({ file, target, isTypeOnly: false } as never);
		if (problem !== undefined) return `npm run imports: ${problem}`;
	}
	return execFileSync(process.execPath, [import.meta.filename, "--plant", name], { encoding: "utf8" }).trim();
}

/** @returns whether each mistake ends as expected */
async function printTable(mistakes: readonly Mistake[]): Promise<boolean> {
	for (const name of new Set(mistakes.map((one) => one.probe))) {
		const outcome = await probe(name);
		if (!/^(harmless|released)/.test(outcome))
			throw new Error(`The probe "${name}" fails without a mistake: ${outcome}`);
	}

	console.log("| Mistake | File | Outcome |\n|---|---|---|");
	const missed = mistakes.filter((mistake) => {
		const outcome = findOutcome(mistake);
		const isExpected = OUTCOMES[mistake.outcome].pattern.test(outcome);
		console.log(`| ${mistake.name} | ${mistake.file} | ${isExpected ? "" : "UNEXPECTED "}${outcome} |`);
		return !isExpected;
	});
	console.log(`\n${mistakes.length - missed.length} of ${mistakes.length} end as expected.`);
	return missed.length === 0;
}

const { values, positionals } = parseArgs({ options: { plant: { type: "string" } }, allowPositionals: true });
const planted = MISTAKES.find(({ name }) => name === values.plant);
if (planted === undefined) {
	const pattern = new RegExp(positionals[0] ?? "");
	const chosen = Object.entries(LISTS).flatMap(([list, mistakes]) =>
		mistakes.filter(({ name }) => pattern.test(`${list}: ${name}`)),
	);
	process.exit((await printTable(chosen)) ? 0 : 1);
}
plantEdits(planted.name, [planted]);
console.log(await probe(planted.probe));
process.exit(0);
