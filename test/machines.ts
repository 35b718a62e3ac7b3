/**
 * Runs `althing` as real processes. For the tests in test/simulated, simulator/runtime/machines.ts takes this module's
 * place, so that the same fixtures serve both.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createRpcClient, type RpcClient } from "#node/rpc/client.ts";
import { builtProgram } from "#scripts/builtPackage.ts";
import { quoteForShell } from "#src/shell.ts";

/** A preloaded module changes sources, so it needs the program that runs from them. */
const PROGRAM_FROM_SOURCE = join(import.meta.dirname, "../bin/althing.mjs");

export interface LaunchOptions {
	/** The whole environment. */
	readonly env: Record<string, string>;
	readonly cwd?: string | undefined;
	readonly input?: string | undefined;
	readonly onOutput: (stream: "stdout" | "stderr", text: string) => void;
	/** A module that is loaded into the process and its threads before anything else. */
	readonly preload?: string | undefined;
	/** The `althing.mjs` to run, instead of this checkout's. */
	readonly program?: string | undefined;
	/** A command that replaces itself with the one in its arguments, such as `nsenter`. */
	readonly launcher?: readonly string[] | undefined;
}

export interface ShellOptions extends Pick<LaunchOptions, "cwd" | "onOutput"> {
	readonly env: NodeJS.ProcessEnv;
}

export interface Launched {
	readonly ended: Promise<{ readonly code: number | null; readonly signal: NodeJS.Signals | null }>;
	/** Returns false if the process has ended. */
	signal(name: NodeJS.Signals): boolean;
}

/** Starts `althing ...args`. */
export function launch(args: readonly string[], options: LaunchOptions): Launched {
	const { preload, launcher = [], cwd } = options;
	const program = options.program ?? (preload ? PROGRAM_FROM_SOURCE : builtProgram("althing.mjs"));
	const env = { ...options.env, ...(preload && { NODE_OPTIONS: `--import ${preload}` }) };
	const [command, ...prefix] = [...launcher, process.execPath];
	const child = spawn(command, [...prefix, program, ...args], { env, cwd });
	for (const stream of ["stdout", "stderr"] as const)
		child[stream].setEncoding("utf8").on("data", (text: string) => options.onOutput(stream, text));
	child.stdin.end(options.input ?? "");
	return {
		ended: once(child, "close").then(([code, signal]) => ({ code, signal })),
		signal: (name) => child.kill(name),
	};
}

/** The text of the program `althing` that {@link launchShell} needs on its PATH. */
export const ALTHING_SCRIPT = `#!/bin/sh
exec ${quoteForShell(process.execPath)} ${quoteForShell(builtProgram("althing.mjs"))} "$@"
`;

/** Runs a line in `sh`, until a command fails. A signal reaches the shell and all of its commands. */
export function launchShell(line: string, { env, cwd, onOutput }: ShellOptions): Launched {
	const child = spawn("sh", ["-ec", line], { env, cwd, detached: true, stdio: ["ignore", "pipe", "pipe"] });
	for (const stream of ["stdout", "stderr"] as const)
		child[stream].setEncoding("utf8").on("data", (text: string) => onOutput(stream, text));
	return {
		ended: once(child, "close").then(([code, signal]) => ({ code, signal })),
		signal(name) {
			try {
				return process.kill(-child.pid!, name);
			} catch {
				return false;
			}
		},
	};
}

/** Returns a client of the node in a data directory. */
export function connect(directory: string, token: string, user?: string): RpcClient {
	return createRpcClient({ endpoint: { socketPath: join(directory, "rpc.sock") }, token, user });
}

/** Runs code that needs the sockets, clock or threads of the machine with this data directory. */
export function runOn<Result>(_directory: string, work: () => Promise<Result>): Promise<Result> {
	return work();
}

/** Waits for something that the nodes or commands do. Simulated time passes only during such a wait. */
export function waitFor<Result>(outcome: Promise<Result>): Promise<Result> {
	return outcome;
}

/** Calls back after a delay on the machines' clock. Returns a function that cancels the call. */
export function after(delayMs: number, callback: () => void): () => void {
	const timer = setTimeout(callback, delayMs);
	return () => clearTimeout(timer);
}

/** Returns the machines' time, in ms since 1970. */
export function readClock(): number {
	return Date.now();
}
