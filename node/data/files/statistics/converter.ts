/** Runs convertTable.py, which needs a Python with pyreadstat. Records reach the node through a pipe. */
import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import type { z } from "zod";
import { AlthingError } from "../../../../crypto/error.ts";
import { quotePath } from "../../../../src/shell.ts";
import { type StatisticsFormat, unreadable } from "../fileKind.ts";
import { PROGRAMS, type StatisticsTable } from "./statisticsTable.ts";

export interface Conversion {
	readonly task: "variables" | "survey" | "text";
	readonly path: string;
	readonly format: StatisticsFormat;
	readonly catalog?: string | undefined;
	readonly encoding?: string | null | undefined;
	readonly labelled?: readonly number[];
	readonly respelled?: StatisticsTable["respelled"];
}

/** The Python package, relative to this file or, in a build, to dist/. */
const SDK = join(import.meta.dirname, import.meta.url.endsWith(".js") ? ".." : "../../../..", "sdk/python");
/** Where the advice installs the reader. Many systems forbid pip outside such an environment. */
const ENVIRONMENT = join(SDK, ".venv");
const OWN_PYTHON = join(ENVIRONMENT, "bin/python");
/** The node's passphrase and other secrets stay out of the process. */
const INHERITED = /^(PATH|HOME|LANG|LC_.*|LD_LIBRARY_PATH|PYENV_.*|PYTHON.*)$/;

const EXIT = { notInstalled: 70, damaged: 71, otherEncoding: 72, severalTables: 73, badCatalog: 74 };

/**
 * Yields the script's output. Ending the iteration ends the process.
 * @throws AlthingError `data.wrong_format` if the reader is not installed, `data.unreadable`
 */
export async function* converted(conversion: Conversion): AsyncGenerator<Buffer> {
	const python = process.env.ALTHING_PYTHON || (existsSync(OWN_PYTHON) ? OWN_PYTHON : "python3");
	const script = fileURLToPath(new URL("./convertTable.py", import.meta.url));
	const inherited = Object.entries(process.env).filter(([name]) => INHERITED.test(name));
	// NumPy would start a thread for each core. Python's own errors may quote a record.
	const env = { ...Object.fromEntries(inherited), OPENBLAS_NUM_THREADS: "1" };
	const child = spawn(python, [script], { env, stdio: ["pipe", "pipe", "ignore"] });
	const exit = new Promise<number | null>((resolve) => {
		child.once("exit", resolve).on("error", () => resolve(EXIT.notInstalled));
	});
	// The exit code explains a process that reads no request.
	child.stdin.on("error", () => {}).end(JSON.stringify(conversion));

	try {
		yield* child.stdout;
		const code = await exit;
		if (code !== 0) throw failure(conversion, code);
	} finally {
		child.kill();
	}
}

/** Returns the answer to a task that prints JSON. @throws AlthingError as {@link converted} */
export async function answerTo<Answer>(conversion: Conversion, shape: z.ZodType<Answer>): Promise<Answer> {
	const answer = await json(converted(conversion)).catch((error: unknown) => {
		// A syntax error quotes the text.
		if (!(error instanceof SyntaxError)) throw error;
	});
	const { data } = shape.safeParse(answer);
	if (data === undefined) throw unreadable(conversion.path, "Python printed something besides its answer");
	return data;
}

function failure({ path, format, catalog }: Conversion, code: number | null): AlthingError {
	const refusal = (kind: string, why: string) => new AlthingError(kind, `Data file ${path} ${why}`, { path });
	switch (code) {
		case EXIT.notInstalled:
			return refusal(
				"data.wrong_format",
				`is from ${PROGRAMS[format]}, and reading it takes Python 3.10 or later with pyreadstat. On this machine, as the user who installed Althing, run:\n  ${installCommand()}\nThe node needs no restart.`,
			);
		case EXIT.otherEncoding:
			return refusal(
				"data.unreadable",
				`has text that does not fit its encoding. Save it in Unicode. For a SAS transport file, or Stata before version 14, you can also pass --encoding, such as windows-1252.`,
			);
		case EXIT.severalTables:
			return refusal("data.unreadable", "holds several tables. Export the one with the records by itself.");
		case EXIT.badCatalog:
			return refusal(
				"data.unreadable",
				`has its labels in ${catalog}, which pyreadstat cannot read. Export the catalog again, or move it away to read the codes.`,
			);
		case EXIT.damaged:
			return unreadable(path, `pyreadstat finds this ${PROGRAMS[format]} file damaged or cut short`);
		default:
			return unreadable(path, "Python ended unexpectedly, and may lack memory or have an old pyreadstat");
	}
}

function installCommand(): string {
	const chosen = process.env.ALTHING_PYTHON;
	const install = `${quotePath(chosen || OWN_PYTHON)} -m pip install ${quotePath(`${SDK}[statistics]`)}`;
	return chosen ? install : `python3 -m venv ${quotePath(ENVIRONMENT)} && ${install}`;
}
