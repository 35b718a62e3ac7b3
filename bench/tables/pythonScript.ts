/** Calls the Python modules that write a benchmark's raw files and score predictions on them. */
import { execFile } from "node:child_process";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { AlthingError } from "../../crypto/error.ts";

export interface Script {
	readonly python: string;
	readonly folder: string;
}

export interface PythonModule {
	readonly name: string;
	/** The packages that it imports, in words. */
	readonly needs: string;
}

const ROOT = join(import.meta.dirname, "../..");

/**
 * Runs `python -m MODULE COMMAND FOLDER TABLES`, and returns the JSON that it prints.
 * @throws AlthingError `bench.failed`
 */
export async function callScript<Result>(
	{ python, folder }: Script,
	module: PythonModule,
	[command, tables]: readonly [command: "write" | "score", tables: string],
	input = "",
): Promise<Result> {
	const args = ["-B", "-m", module.name, command, resolve(folder), tables];
	const running = promisify(execFile)(python, args, { cwd: ROOT, maxBuffer: 2 ** 26 });
	// A script that ends early reports its own error.
	running.child.stdin!.on("error", () => undefined).end(input);
	try {
		return JSON.parse((await running).stdout);
	} catch (cause) {
		const message = `${(cause as Error).message.trim()}\n--python must name a Python with ${module.needs}.`;
		throw new AlthingError("bench.failed", message, {}, { cause });
	}
}
