/** `althing train` from a file that nobody has described. What it writes, and what the node then shows, is compared. */
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { AlthingError } from "../../../crypto/error.ts";
import { createOutput } from "../../../node/cli/common/output.ts";
import { createSession } from "../../../node/cli/common/session.ts";
import { buildProgram } from "../../../node/cli/main.ts";
import { TABLE_FILE } from "../harness/nodes.ts";
import type { Run } from "../harness/run.ts";
import { nodeContext } from "../process/nodeContext.ts";
import { type Case, caseOf } from "./case.ts";
import { clinic } from "./tables.ts";

/** The command's own output is for the operator, who has the file. @returns why it was refused, if it was */
async function train(run: Run, flags: readonly string[]): Promise<string | undefined> {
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
function trainCase(name: string, label: "class" | "number", ...attempts: readonly string[][]): Case {
	const act: Case["act"] = async (run) => {
		let refusal: string | undefined;
		for (const flags of attempts) refusal = await train(run, flags);
		if (refusal !== undefined) run.refusals.push(refusal);
	};
	// The rounded number of records is a public input of the whole command.
	const only = /^(?!across)/;
	return caseOf(`althing train/${name}`, clinic(label), act, { members: 1, isRegistered: false, only });
}

/** Enough for a schema of a hundred records. */
const GENEROUS = ["--epsilon", "40"];

export const trainCases: readonly Case[] = [
	trainCase("measured schema", "class", GENEROUS),
	trainCase("after a refusal", "class", ["--epsilon", "0.5"], GENEROUS),
	trainCase("regression by trees", "number", [...GENEROUS, "--model", "boosted_trees"]),
];
