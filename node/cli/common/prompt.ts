/** Questions on a terminal. */
import { createInterface } from "node:readline/promises";
import { AlthingError } from "#crypto/error.ts";
import type { Output } from "./output.ts";

/** Shows a prompt and resolves with the answer, which is empty if the user only presses Enter. */
export type Ask = (question: string) => Promise<string>;

export function isInteractive({ json }: Pick<Output, "json">): boolean {
	return process.stdin.isTTY === true && process.stderr.isTTY === true && !json;
}

/** Redirected output or the variable CI indicates a script, even if it was started from a terminal. */
export function isAttended(out: Pick<Output, "json">): boolean {
	return isInteractive(out) && process.stdout.isTTY === true && !process.env.CI;
}

/** Asks a yes-no question, unless the command runs in a script. @throws AlthingError `usage.cancelled` */
export async function confirmOnTerminal({ json }: Pick<Output, "json">, message: string): Promise<void> {
	if (json || !process.stdin.isTTY || !process.stdout.isTTY) return;
	const { confirm } = await import("@clack/prompts");
	if ((await confirm({ message, initialValue: false })) !== true)
		throw new AlthingError("usage.cancelled", "Canceled. Nothing was sent.", {});
}

/**
 * @param atEnd what the end of the input (Ctrl-D) does to the remaining questions
 * @throws AlthingError `usage.invalid` if it cancels them
 */
export async function askingOnTerminal<Result>(
	use: (ask: Ask) => Promise<Result>,
	atEnd: "skip" | "cancel",
): Promise<Result> {
	using terminal = createInterface({ input: process.stdin, output: process.stderr });
	// Readline would treat Ctrl-C as the end of the input, and the command would continue.
	terminal.once("SIGINT", () => {
		terminal.close();
		process.kill(process.pid, "SIGINT");
	});
	const lines = terminal[Symbol.asyncIterator]();
	let isClosed = false;
	terminal.once("close", () => {
		isClosed = true;
	});
	return await use(async (question) => {
		const isAsked = !isClosed;
		if (isAsked) {
			terminal.setPrompt(question);
			terminal.prompt();
		}
		const { value, done } = await lines.next();
		if (done && isAsked) process.stderr.write("\n");
		if (done && atEnd === "cancel")
			throw new AlthingError("usage.invalid", "The questions were not answered.");
		return value ?? "";
	});
}

/** Repeats a prompt until the answer is valid. */
export async function until<Value>(
	ask: Ask,
	question: string,
	read: (answer: string) => Value | undefined,
): Promise<Value> {
	for (let asked = question; ; asked = `  invalid answer. ${question.trim().split("\n").at(-1)} `) {
		const value = read((await ask(asked)).trim());
		if (value !== undefined) return value;
	}
}
