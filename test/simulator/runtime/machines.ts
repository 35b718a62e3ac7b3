/**
 * Takes the place of test/machines.ts. Each data directory gets a simulated machine, and each `althing` command a
 * simulated process. The test itself runs outside them, and the clock stands still unless the test waits for them.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
// These read the clock or draw a number as they load, which must not depend on the test that first needs them.
import "#node/monitoring/doctor.ts";
import "#src/data/occurrenceCounter.ts";
import { createRpcClient, type RpcClient } from "#node/rpc/client.ts";
import type { Launched, LaunchOptions, ShellOptions } from "../../machines.ts";
import { startCommand } from "./commands.ts";
import { runShell } from "./shell.ts";
import { Simulation } from "./simulation.ts";
import type { Site } from "./site.ts";
import { SimulatedProcess, type Surroundings } from "./system/process.ts";

const EPOCH_MS = Date.parse("2027-01-15T12:00:00Z");
const LATENCY_MS = [1, 3] as const;
/** A wait that lasts longer has hung. */
const LONGEST_WAIT_MS = 2 * 3_600_000;
/** A real command takes this long to load. Without it, the commands of a script would exceed the node's rate limit. */
const SHELL_DELAY_MS = 500;

class Machines {
	readonly #folder = mkdtempSync(join(tmpdir(), "althing-machines-"));
	readonly simulation = new Simulation({
		seed: process.env.ALTHING_SIMULATOR_SEED ?? "1",
		folder: this.#folder,
		epochMs: EPOCH_MS,
		latencyMs: LATENCY_MS,
	});
	/** The process in which the test's own calls run, by data directory. */
	readonly #operators = new Map<string, SimulatedProcess>();
	#waits = 0;
	#hasEnded = false;
	#running: Promise<void> | undefined;

	findOperator(directory: string): SimulatedProcess {
		return this.#operators.getOrInsertComputed(
			directory,
			() => new SimulatedProcess(this.simulation.addSite()),
		);
	}

	async waitFor<Result>(outcome: Promise<Result>): Promise<Result> {
		const { promise, resolve, reject } = Promise.withResolvers<Result>();
		const hung = new Error(`The test has waited for ${LONGEST_WAIT_MS / 60_000} simulated minutes.`);
		const cancel = this.simulation.after(LONGEST_WAIT_MS, () => reject(hung));
		outcome.then(resolve, reject);
		this.#waits++;
		this.#running ??= this.#run();
		try {
			return await promise;
		} finally {
			cancel();
			this.#waits--;
		}
	}

	async #run(): Promise<void> {
		// A wait may begin between the scheduler's last look and this one.
		const isDone = () => this.#waits === 0 || this.#hasEnded;
		while (!isDone()) await this.simulation.runUntil(isDone);
		this.#running = undefined;
	}

	/** A wait that a test has left behind never settles. */
	end(): void {
		this.#hasEnded = true;
		this.simulation.end();
		rmSync(this.#folder, { recursive: true, force: true });
	}
}

let machines: Machines | undefined;

function findMachines(): Machines {
	machines ??= new Machines();
	return machines;
}

/** Ends all processes, so that the next test file begins with new machines and the same seed. */
export function discardMachines(): void {
	machines?.end();
	machines = undefined;
}

export function launch(args: readonly string[], options: LaunchOptions): Launched {
	return launchAfter(0, args, options);
}

function launchAfter(delayMs: number, args: readonly string[], options: LaunchOptions): Launched {
	const { env, cwd = process.cwd(), input = "" } = options;
	if (options.preload ?? options.program ?? options.launcher)
		throw new Error("A simulated process runs this checkout unchanged. This test belongs in test/daemon.");

	const command = startCommand(findSite({ args, env, cwd }), { args, env: { ...env }, cwd, input }, delayMs);
	command.onOutput = options.onOutput;
	return {
		ended: command.ended.then((exit) =>
			typeof exit === "number" ? { code: exit, signal: null } : { code: null, signal: exit },
		),
		signal: (name) => send(command, name),
	};
}

function findSite({ args, env, cwd }: Omit<Surroundings, "input">): Site {
	const flag = args.lastIndexOf("--data-dir");
	const directory = flag < 0 ? (env.ALTHING_DATA_DIR ?? `${env.HOME}/.althing`) : args[flag + 1]!;
	return findMachines().findOperator(resolve(cwd, directory)).host as Site;
}

export { ALTHING_SCRIPT } from "./shell.ts";

export function launchShell(line: string, options: ShellOptions): Launched {
	return runShell(line, options, (...given) => launchAfter(SHELL_DELAY_MS, ...given));
}

function send(command: SimulatedProcess, name: NodeJS.Signals): boolean {
	if (!command.isAlive) return false;
	if (name === "SIGKILL") command.end(name);
	else if (name === "SIGSTOP") command.pause();
	else if (name === "SIGCONT") command.resume();
	else if (name === "SIGTERM" || name === "SIGINT") command.signal(name);
	else throw new Error(`${name} is not simulated.`);
	return true;
}

export function connect(directory: string, token: string, user?: string): RpcClient {
	const client = createRpcClient({ endpoint: { socketPath: join(directory, "rpc.sock") }, token, user });
	return {
		call: (method, params, options) => runOn(directory, () => client.call(method, params, options)),
		download: (path) => runOn(directory, () => client.download(path)),
		// Following events is no wait, or the clock would never stand still.
		async *events(options) {
			const operator = findMachines().findOperator(directory);
			const events = client.events(options);
			yield* { [Symbol.asyncIterator]: () => ({ next: () => operator.later(0, () => events.next()) }) };
		},
	};
}

export function runOn<Result>(directory: string, work: () => Promise<Result>): Promise<Result> {
	return waitFor(findMachines().findOperator(directory).later(0, work));
}

export function waitFor<Result>(outcome: Promise<Result>): Promise<Result> {
	return findMachines().waitFor(outcome);
}

export function after(delayMs: number, callback: () => void): () => void {
	return findMachines().simulation.after(delayMs, callback);
}

export function readClock(): number {
	return Math.floor(EPOCH_MS + findMachines().simulation.nowMs);
}
