/** `althing train` from a file that nobody has described. What it writes, and what the node then shows, is compared. */
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { AlthingError } from "#crypto/error.ts";
import { createOutput } from "#node/cli/common/output.ts";
import { createSession } from "#node/cli/common/session.ts";
import { buildProgram } from "#node/cli/main.ts";
import { TABLE_FILE } from "../harness/nodes.ts";
import type { Run } from "../harness/run.ts";
import { nodeContext } from "../process/nodeContext.ts";
import { type Case, caseOf } from "./case.ts";
import { clinic, type Tables, withPersons } from "./tables.ts";

/** The command's own output is for the operator, who has the file. @returns why it was refused, if it was */
export async function train(run: Run, flags: readonly string[]): Promise<string | undefined> {
	const { directory } = run.nodes[0]!;
	const output = join(directory, "model");
	const silent = new PassThrough().resume();
	const out = createOutput(true, { stdout: silent, stderr: silent, env: {} } as never);
	const program = buildProgram((command, handler) => {
		command.action(async () => {
			await handler(createSession(command.optsWithGlobals(), out), command.args, command.opts());
		});
	});
	const args = ["--data-dir", directory, "train", join(directory, TABLE_FILE), "--label", "outcome"];
	try {
		await nodeContext.run(0, () =>
			program.parseAsync([...args, "--output", output, ...flags], { from: "user" }),
		);
	} catch (error) {
		if (error instanceof AlthingError) return error.message;
		throw error;
	}
	for (const name of await readdir(output)) run.facts.add(`file ${name}`, await readFile(join(output, name)));
	for (const { id } of (await run.nodes[0]!.admin.call("job.list", {})).jobs) await run.observeJob(id);
	return undefined;
}

/** @param attempts flags of each run of the command; the last must succeed */
function trainCase(name: string, tables: Tables, ...attempts: readonly string[][]): Case {
	const act: Case["act"] = async (run) => {
		let refusal: string | undefined;
		for (const flags of attempts) refusal = await train(run, flags);
		if (refusal !== undefined) run.refusals.push(refusal);
	};
	// The rounded number of records is a public input of the whole command.
	const only = /^(?!across)/;
	const mustMove = attempts.flat().includes("--person");
	return caseOf(name, tables, act, { members: 1, isRegistered: false, only, mustMove });
}

/** Enough for a schema of a hundred records. */
const GENEROUS = ["--epsilon", "22"];

const TREES = ["--model", "boosted_trees"];
const PER_PERSON = [...GENEROUS, "--person", "patient"];
const [classes, numbers] = [clinic(), clinic("number")];
const [visits, numberVisits] = [withPersons(classes), withPersons(numbers)];

export const trainCases: readonly Case[] = [
	trainCase("althing train/measured schema", classes, GENEROUS),
	trainCase("althing train/after a refusal", classes, ["--epsilon", "0.5"], GENEROUS),
	trainCase("althing train/regression by trees", numbers, [...GENEROUS, ...TREES]),
	trainCase("person/althing train, measured schema", visits, PER_PERSON),
	trainCase("person/althing train, after a refusal", visits, [...PER_PERSON, "--epsilon", "0.5"], PER_PERSON),
	trainCase("person/althing train, regression by trees", numberVisits, [...PER_PERSON, ...TREES]),
];
