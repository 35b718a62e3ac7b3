/** Runs `althing` commands in simulated processes, including the nodes that they start in the background. */
import childProcess, { type SpawnOptions } from "node:child_process";
import { EventEmitter } from "node:events";
import { syncBuiltinESMExports } from "node:module";
import { recordSelection } from "#node/cli/common/commandLine.ts";
import { main } from "#node/cli/main.ts";
import { realFs } from "./disk/disk.ts";
import type { Site } from "./site.ts";
import { intercept, SimulatedProcess, type Surroundings } from "./system/process.ts";
import { PROGRAM } from "./system/surroundings.ts";

/** How long a child takes to load, and so to listen for messages. */
const LOADING_MS = 100;

export function startCommand(site: Site, surroundings: Surroundings, delayMs = 0): SimulatedProcess {
	const command = new SimulatedProcess(site);
	command.surroundings = surroundings;
	command.onEnd(() => site.internet.closeEndpoints(site));
	command.after(delayMs, async () => {
		// All commands share this module's state.
		recordSelection(undefined);
		command.end(await main(surroundings.args));
	});
	return command;
}

/** Returns the part of a `ChildProcess` that `startInBackground` uses. */
function startBackgroundNode(parent: SimulatedProcess, args: readonly string[], options: SpawnOptions) {
	const child = new EventEmitter();
	const node = startCommand(parent.host as Site, {
		args,
		env: options.env as Record<string, string>,
		cwd: process.cwd(),
		input: "",
		send(message, sent) {
			parent.after(0, () => child.emit("message", structuredClone(message)));
			node.after(0, sent);
		},
	});

	// The parent closes its own descriptor of the log.
	const log = realFs.openSync(`/dev/fd/${options.stdio![1]}`, "a");
	node.onOutput = (_, text) => realFs.writeSync(log, text);
	node.onEnd(() => {
		realFs.closeSync(log);
		parent.after(0, () => child.emit("disconnect"));
	});
	return Object.assign(child, {
		send: (message: unknown) => node.after(LOADING_MS, () => node.listeners.emit("message", message)),
		unref() {},
	});
}

const { spawn } = childProcess;
intercept(childProcess, "spawn", (parent, program: string, args: string[], options: SpawnOptions) => {
	const script = program === process.execPath ? args.indexOf(PROGRAM) : -1;
	if (script < 0) return spawn(program, args, options);
	return startBackgroundNode(parent, args.slice(script + 1), options);
});
syncBuiltinESMExports();
