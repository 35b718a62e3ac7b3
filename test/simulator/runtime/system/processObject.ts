/** Makes `process` refer to the simulated process: its id, signals, exit, output and uncaught errors. */
import os from "node:os";
import { createSystemError, currentProcess, intercept } from "./process.ts";

const OWN_EVENTS = new Set(["SIGTERM", "SIGINT", "SIGHUP", "uncaughtException", "exit", "message"]);

export function simulateProcessObject(): void {
	const { pid } = process;
	Object.defineProperty(process, "pid", { get: () => currentProcess()?.pid ?? pid });
	// The caller's code goes on to the end of its event, but can no longer write or send.
	intercept(process, "exit", (simulated, code = 0) => simulated.end(code));
	intercept(process, "kill", ({ host }, target, signal = "SIGTERM") => {
		const found = host.system.processes.get(target);
		if (found === undefined) throw createSystemError("ESRCH", "no such process", "kill");
		if (signal === "SIGKILL") found.end(signal);
		else if (signal !== 0) found.signal(signal);
		return true;
	});
	intercept(os, "availableParallelism", () => 2);

	process.on("unhandledRejection", (error) => {
		const simulated = currentProcess();
		if (simulated === undefined) throw error;
		simulated.throwUncaught(error, "unhandledRejection");
	});
	for (const name of ["on", "once", "off", "removeListener"] as const) {
		const real = process[name].bind(process) as (event: string, listener: () => void) => unknown;
		intercept(process, name, (simulated, event, listener) => {
			if (OWN_EVENTS.has(event)) simulated.listeners[name](event, listener);
			else real(event, listener);
			return process;
		});
	}

	for (const name of ["stdout", "stderr"] as const) {
		const stream = process[name];
		stream.isTTY = false;
		intercept(stream, "on", () => stream);
		intercept(stream, "write", (simulated, text, ...rest) => {
			if (simulated.isAlive) simulated.main.onOutput(name, Buffer.from(text).toString());
			const written = rest.at(-1);
			if (typeof written === "function") simulated.after(0, written);
			return true;
		});
	}
}
