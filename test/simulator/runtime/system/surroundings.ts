/** Gives a simulated command its own arguments, environment, working directory and standard input. */
import fs from "node:fs";
import os from "node:os";
import { isAbsolute, join } from "node:path";
import { Readable } from "node:stream";
import { currentProcess, intercept } from "./process.ts";

/** The number of leading arguments that are paths. The asynchronous functions all call these. */
// biome-ignore format: a plain list
const PATH_ARGUMENTS = {
	accessSync: 1, appendFileSync: 1, chmodSync: 1, chownSync: 1, copyFileSync: 2, existsSync: 1, linkSync: 2,
	lstatSync: 1, mkdirSync: 1, mkdtempSync: 1, openSync: 1, readFileSync: 1, readdirSync: 1, readlinkSync: 1,
	realpathSync: 1, renameSync: 2, rmSync: 1, rmdirSync: 1, statSync: 1, statfsSync: 1, truncateSync: 1,
	unlinkSync: 1, utimesSync: 1,
} as const;

/** The script that a simulated command finds in `process.argv`. */
export const PROGRAM = "althing";

function findSurroundings() {
	return currentProcess()?.main.surroundings;
}

export function simulateSurroundings(): void {
	let { env } = process;
	Object.defineProperty(process, "env", {
		get: () => findSurroundings()?.env ?? env,
		set: (replacement) => {
			env = replacement;
		},
	});
	let { argv, send } = process;
	Object.defineProperty(process, "argv", {
		get() {
			const args = findSurroundings()?.args;
			return args === undefined ? argv : [process.execPath, PROGRAM, ...args];
		},
		set: (replacement) => {
			argv = replacement;
		},
	});
	Object.defineProperty(process, "send", {
		get: () => (currentProcess() === undefined ? send : findSurroundings()?.send),
		set: (replacement) => {
			send = replacement;
		},
	});
	const stdin = Object.getOwnPropertyDescriptor(process, "stdin")!.get!;
	Object.defineProperty(process, "stdin", {
		get() {
			const input = findSurroundings()?.input;
			return input === undefined ? stdin.call(process) : Readable.from([Buffer.from(input)]);
		},
	});
	const [{ cwd }, { homedir }] = [process, os];
	intercept(process, "cwd", ({ main }) => main.surroundings?.cwd ?? cwd());
	intercept(os, "homedir", ({ main }) => main.surroundings?.env.HOME ?? homedir());

	for (const [name, paths] of Object.entries(PATH_ARGUMENTS)) {
		const call = fs[name as keyof typeof PATH_ARGUMENTS] as (...given: unknown[]) => unknown;
		intercept(fs, name as keyof typeof PATH_ARGUMENTS, ({ main }, ...given) => {
			const folder = main.surroundings?.cwd;
			for (const [index, path] of given.slice(0, paths).entries())
				if (folder && typeof path === "string" && !isAbsolute(path)) given[index] = join(folder, path);
			return call(...given);
		});
	}
}
