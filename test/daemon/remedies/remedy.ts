/** Runs a table of mistakes and their remedies. */
import { expect, it } from "vitest";
import { Message } from "./message.ts";
import type { Shell } from "./shell.ts";

/** A rehearsal or a Python script starts many real processes. */
const CASE_TIMEOUT_MS = 300_000;

/** A command line that must succeed, or something that the user does outside the shell, such as editing a file. */
export type Step = string | ((shell: Shell) => unknown);

export interface Case {
	readonly name: string;
	readonly before?: readonly Step[];
	/** The command line that fails. */
	readonly mistake: string;
	/** The error's code, or its class if a Python script prints it. */
	readonly code: string;
	/** The steps that the message asks for. They end with the command that the user wanted to run. */
	readonly remedy: (message: Message) => readonly Step[];
	/** A step that succeeds only if the remedy had its effect. */
	readonly check?: Step;
}

/** Defines one test for each case. `openShell` gives each its own folder. */
export function followRemedies(cases: readonly Case[], openShell: () => Shell | Promise<Shell>): void {
	for (const { name, before = [], mistake, code, remedy, check } of cases)
		it(name, { timeout: CASE_TIMEOUT_MS }, async () => {
			const shell = await openShell();
			await takeSteps(shell, before);

			const { exitCode, text } = await shell.attempt(mistake);
			const message = new Message(mistake, text);
			message.find(code);
			expect(exitCode, text).toBeGreaterThan(0);

			await takeSteps(shell, [...remedy(message), check ?? []].flat());
		});
}

async function takeSteps(shell: Shell, steps: readonly Step[]): Promise<void> {
	for (const step of steps) await (typeof step === "string" ? shell.run(step) : step(shell));
}
