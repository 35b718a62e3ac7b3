/** Runs conversionWorker.ts in a process of its own. Records reach the node through a pipe. */
import { spawn } from "node:child_process";
import { json } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import type { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { builtScript } from "#node/workers/builtScript.ts";
import { unreadable } from "../fileKind.ts";
import { type Conversion, EXIT_CODES, PROGRAMS } from "./conversion.ts";

/** The exit code, the signal that killed the process, or the reason why it did not start. */
type Ending = number | NodeJS.Signals | NodeJS.ErrnoException;

/**
 * Yields the process's output. Ending the iteration ends the process.
 * @throws AlthingError `data.unreadable`, and the signal's reason
 */
export async function* converted(conversion: Conversion, signal?: AbortSignal): AsyncGenerator<Buffer> {
	const script = fileURLToPath(builtScript(new URL("./conversionWorker.ts", import.meta.url)));
	// The node's passphrase and other secrets stay out of the process. Its own errors may quote a record.
	const env = { LD_LIBRARY_PATH: process.env.LD_LIBRARY_PATH };
	const child = spawn(process.execPath, [script], { env, signal, stdio: ["pipe", "pipe", "ignore"] });
	const exit = new Promise<Ending>((resolve) => {
		child.once("exit", (code, killer) => resolve(code ?? killer!)).on("error", resolve);
	});
	// The ending explains a process that reads no request.
	child.stdin.on("error", () => {}).end(JSON.stringify(conversion));

	try {
		yield* child.stdout;
		const ending = await exit;
		signal?.throwIfAborted();
		if (ending !== 0) throw explainEnding(conversion, ending);
	} finally {
		child.kill();
	}
}

/** Returns the answer to a task that prints JSON. @throws AlthingError as {@link converted} */
export async function answerTo<Answer>(
	conversion: Conversion,
	shape: z.ZodType<Answer>,
	signal?: AbortSignal,
): Promise<Answer> {
	const answer = await json(converted(conversion, signal)).catch((error: unknown) => {
		// A syntax error quotes the text.
		if (!(error instanceof SyntaxError)) throw error;
	});
	const { data } = shape.safeParse(answer);
	if (data === undefined) throw unreadable(conversion.path, "its reader gave no valid answer");
	return data;
}

function explainEnding({ path, format, catalog }: Conversion, ending: Ending): AlthingError {
	const refuse = (why: string, facts = {}) =>
		new AlthingError("data.unreadable", `Data file ${path} ${why}`, { path, ...facts });
	const reader = `was not read, because the process that reads ${PROGRAMS[format]} files`;
	if (ending instanceof Error)
		return refuse(
			`${reader} did not start (${ending.code}). Check the node's limits on memory and processes.`,
		);
	if (typeof ending === "string")
		return refuse(`${reader} was killed by ${ending}. ${adviseOnSignal(ending)}`, { signal: ending });

	switch (ending) {
		case EXIT_CODES.otherEncoding:
			return refuse(
				"has text that does not fit its encoding. Save it in Unicode. For a SAS transport file, or Stata before version 14, you can also pass --encoding, such as windows-1252.",
			);
		case EXIT_CODES.severalTables:
			return refuse("contains several tables. Export only the table with the records.");
		case EXIT_CODES.badCatalog:
			return refuse(
				`has its labels in ${catalog}, which cannot be read. Export the catalog again, or move it away to read the codes.`,
			);
		case EXIT_CODES.tooLarge:
			return refuse(
				"has more than 4 GiB of labels and long texts (strL), which its reader must hold in memory. Drop the variables that you do not need, or export it as CSV.",
			);
		case EXIT_CODES.damaged:
			return unreadable(path, `this ${PROGRAMS[format]} file is damaged or cut short`);
		case EXIT_CODES.cannotOpen:
			return unreadable(path, "it cannot be opened");
		default:
			return refuse(`${reader} ended with exit code ${ending}. Check the disk, and Althing's installation.`);
	}
}

function adviseOnSignal(signal: NodeJS.Signals): string {
	if (signal === "SIGSYS")
		return "A system call filter sends that signal. In the node's systemd unit, set SystemCallErrorNumber=EPERM.";
	if (signal === "SIGKILL" || signal === "SIGABRT")
		return "It may have run out of memory. Check the node's memory limit, and the kernel's log.";
	return "Try again.";
}
