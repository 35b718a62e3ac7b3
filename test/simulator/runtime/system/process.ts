/**
 * Simulated processes and threads. All code of a scenario runs in one of them, and only through its events, so dropping
 * those events kills it and holding them pauses it.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { EventEmitter } from "node:events";
import type { RandomStream } from "./randomness.ts";
import type { Scheduler } from "./scheduler.ts";

/** A task that is about to run in a worker thread. */
export interface ThreadTask {
	/** The file name of the thread's script, without `.ts`. */
	readonly script: string;
	readonly task: unknown;
}

/** The machine on which a process runs. */
export interface Host {
	readonly name: string;
	readonly system: System;
	/** How far the wall clock is ahead of the true time. */
	readonly clockOffsetMs: number;
	/** Returns the simulated duration of a task. */
	timeTask(task: ThreadTask): number;
}

/** What the processes of one scenario share. */
export interface System {
	readonly scheduler: Scheduler;
	readonly random: RandomStream;
	/** The true time at which the scenario began, in ms since 1970. */
	readonly epochMs: number;
	/** The running processes by id, without their threads. */
	readonly processes: Map<number, SimulatedProcess>;
	createPid(): number;
}

/** An exit code, or the signal that ended the process. */
export type Exit = number | "SIGKILL" | "SIGTERM" | "SIGINT";

/** What a command has in place of the real process's arguments, environment, working directory and standard input. */
export interface Surroundings {
	readonly args: readonly string[];
	readonly env: Record<string, string>;
	readonly cwd: string;
	readonly input: string;
	/** Its channel to the command that has started it. */
	readonly send?: (message: unknown, sent: () => void) => void;
}

const context = new AsyncLocalStorage<SimulatedProcess>();

/** Returns the process or thread that the running code belongs to, or undefined outside a scenario. */
export function currentProcess(): SimulatedProcess | undefined {
	return context.getStore();
}

/** Calls `work` with the real clock, files and output. */
export function runOutside<Result>(work: () => Result): Result {
	return context.exit(work);
}

export class SimulatedProcess {
	readonly host: Host;
	/** This process itself, or the one that owns this thread. */
	readonly main: SimulatedProcess;
	readonly pid: number;
	readonly startedAtMs: number;
	/** The listeners that its code has added to `process`. */
	readonly listeners = new EventEmitter();
	readonly ended: Promise<Exit>;
	exit: Exit | undefined;
	surroundings: Surroundings | undefined;
	onOutput: (stream: "stdout" | "stderr", text: string) => void = () => {};
	/** Receives an uncaught error for which the code has no listener. */
	onUncaught = (error: unknown): void => {
		this.main.onOutput("stderr", `${error instanceof Error ? error.stack : error}\n`);
		this.end(1);
	};
	readonly #cleanups = new Set<(exit: Exit) => void>();
	#held: (() => void)[] | undefined;

	/** @param parent makes this a thread of that process */
	constructor(host: Host, parent?: SimulatedProcess) {
		this.host = host;
		this.main = parent?.main ?? this;
		this.pid = parent?.pid ?? host.system.createPid();
		this.startedAtMs = parent?.startedAtMs ?? host.system.scheduler.nowMs;
		this.ended = new Promise((resolve) => this.onEnd(resolve));
		if (parent === undefined) {
			host.system.processes.set(this.pid, this);
			this.onEnd(() => host.system.processes.delete(this.pid));
		} else {
			this.onEnd(parent.onEnd((exit) => this.end(exit)));
		}
	}

	get isAlive(): boolean {
		return this.exit === undefined;
	}

	get isPaused(): boolean {
		return this.main.#held !== undefined;
	}

	/** The monotonic clock, which goes on during a pause. */
	nowMs(): number {
		return this.host.system.scheduler.readClock() - this.startedAtMs;
	}

	/** Calls back in this process, unless it has ended by then. Returns a function that cancels the call. */
	after(delayMs: number, callback: () => void): () => void {
		let isCanceled = false;
		const run = () => {
			if (isCanceled || !this.isAlive) return;
			const held = this.main.#held;
			if (held === undefined) this.run(callback);
			else held.push(run);
		};
		const cancel = this.host.system.scheduler.after(delayMs, run);
		return () => {
			isCanceled = true;
			cancel();
		};
	}

	/** Settles with the outcome of `work`, which runs in this process after the delay. */
	later<Result>(delayMs: number, work: () => Result | Promise<Result>): Promise<Result> {
		return new Promise((resolve, reject) => {
			this.after(delayMs, () => {
				try {
					resolve(work());
				} catch (error) {
					reject(error);
				}
			});
		});
	}

	/** Runs code in this process now. */
	run(callback: () => void): void {
		context.run(this, () => {
			try {
				callback();
			} catch (error) {
				this.throwUncaught(error, "uncaughtException");
			}
		});
	}

	throwUncaught(error: unknown, origin: NodeJS.UncaughtExceptionOrigin): void {
		if (this.isAlive && !this.listeners.emit("uncaughtException", error, origin)) this.onUncaught(error);
	}

	signal(name: "SIGTERM" | "SIGINT"): void {
		this.after(0, () => {
			if (!this.listeners.emit(name, name)) this.end(name);
		});
	}

	pause(): void {
		this.#held ??= [];
	}

	resume(): void {
		for (const run of this.#held ?? []) this.host.system.scheduler.after(0, run);
		this.#held = undefined;
	}

	/** Releases a resource when the process ends. Returns a function that withdraws this. */
	onEnd(cleanup: (exit: Exit) => void): () => void {
		this.#cleanups.add(cleanup);
		return () => void this.#cleanups.delete(cleanup);
	}

	end(exit: Exit): void {
		if (!this.isAlive) return;
		this.exit = exit;
		this.#held = undefined;
		for (const cleanup of this.#cleanups) runOutside(() => cleanup(exit));
		this.#cleanups.clear();
	}
}

/** Replaces a method for code that runs in a simulated process. All other code keeps the real one. */
export function intercept<Target extends object, Name extends keyof Target>(
	target: Target,
	name: Name,
	// biome-ignore lint/suspicious/noExplicitAny: the replaced functions of Node.js have many overloads
	simulated: (this: Target, process: SimulatedProcess, ...given: any[]) => unknown,
): void {
	const real = target[name] as (...given: unknown[]) => unknown;
	function intercepted(this: Target, ...given: unknown[]): unknown {
		const process = context.getStore();
		return process === undefined ? real.apply(this, given) : simulated.call(this, process, ...given);
	}
	// The properties include what `util.promisify` needs.
	Object.defineProperties(intercepted, Object.getOwnPropertyDescriptors(real));
	target[name] = intercepted as Target[Name];
}

export function createSystemError(code: string, description: string, syscall: string): NodeJS.ErrnoException {
	return Object.assign(new Error(`${code}: ${description}, ${syscall}`), { code, syscall });
}
