/** One organization: its machine, its node, and the person who operates it. */
import { join } from "node:path";
import { stringify } from "yaml";
import { WEAK_PASSPHRASE_COST_FOR_TESTS } from "#crypto/primitives/passphraseEncryption.ts";
import { ADMIN_TOKEN_FILE, CONFIG_FILE, SOCKET_NAME } from "#node/api/paths.ts";
import { type DaemonOptions, startDaemon } from "#node/daemon/daemon.ts";
import { createKeystore } from "#node/keystore/keystore.ts";
import { exitCodeOf } from "#node/lifecycle/exitCodes.ts";
import { createRpcClient, type RpcClient } from "#node/rpc/client.ts";
import { Disk, realFs, type UnsyncedFate } from "./disk/disk.ts";
import type { Internet, NetworkHost } from "./network/internet.ts";
import { type Exit, SimulatedProcess, type System, type ThreadTask } from "./system/process.ts";

export const PASSPHRASE = "a passphrase for simulated nodes";
const TASK_MS = 2;

export interface CommandResult {
	readonly exit: Exit;
	readonly stdout: string;
	readonly stderr: string;
}

/** A line of a node's log. Text that is not JSON has the level `raw`. */
export interface LogLine extends Record<string, unknown> {
	readonly level: string;
	readonly msg: string;
}

export class Site implements NetworkHost {
	/** Also the organization's name. */
	readonly name: string;
	readonly ip: string;
	readonly system: System;
	readonly internet: Internet;
	/** Holds the data directory, and nothing else. */
	readonly disk: Disk;
	readonly dataDirectory: string;
	/** A folder for tables and backups, on a disk without faults. */
	readonly home: string;
	readonly passphraseFile: string;
	/** How far the wall clock is ahead. Assign to it to make the clock jump. */
	clockOffsetMs = 0;
	/** The duration of each task in which this site computes its contribution to a round. */
	contributionMs = TASK_MS;
	/** The peer id at the last start. A restore changes it. */
	peer = "";
	/** How each run of the node has ended. A crash or kill is `SIGKILL`. */
	readonly exits: { readonly atMs: number; readonly exit: Exit }[] = [];
	/** Is called when a run of the node has ended, outside any simulated process. */
	onExit: (exit: Exit) => void = () => {};
	readonly #output: string[] = [];
	#daemon: SimulatedProcess | undefined;
	#hasPower = true;

	constructor(index: number, folder: string, system: System, internet: Internet) {
		this.name = `Site ${index + 1}`;
		this.ip = `10.0.${index + 1}.2`;
		this.system = system;
		this.internet = internet;
		this.disk = new Disk(join(folder, `${index + 1}`, "disk"), system);
		this.dataDirectory = join(this.disk.folder, "node");
		this.home = join(folder, `${index + 1}`, "home");
		realFs.mkdirSync(this.home, { recursive: true, mode: 0o700 });
		this.passphraseFile = this.writeFile("passphrase", PASSPHRASE);
		internet.wires.setSilent(this, false);
	}

	/** Whether the node's process exists. It may be starting, stopping or paused. */
	get isRunning(): boolean {
		return this.#daemon?.isAlive === true;
	}

	get isPaused(): boolean {
		return this.#daemon?.isPaused === true;
	}

	/** The log of all runs so far. */
	get log(): LogLine[] {
		return this.#output.map((text) =>
			text.startsWith("{") ? JSON.parse(text) : { level: "raw", msg: text },
		);
	}

	/** The operator's client. Its calls fail with `rpc.not_running` while the node is down. */
	get rpc(): RpcClient {
		const path = join(this.dataDirectory, ADMIN_TOKEN_FILE);
		const token = realFs.existsSync(path) ? realFs.readFileSync(path, "utf8").trim() : "";
		return createRpcClient({ endpoint: { socketPath: join(this.dataDirectory, SOCKET_NAME) }, token });
	}

	call: RpcClient["call"] = (method, params, options) => this.rpc.call(method, params, options);

	/** Returns a task's simulated duration. Assign to it for other speeds than {@link contributionMs} gives. */
	timeTask = ({ task }: ThreadTask): number => (isContribution(task) ? this.contributionMs : TASK_MS);

	/** Creates a new identity and the configuration, as `althing init` does. */
	async initialize(config: object = {}): Promise<void> {
		const cost = WEAK_PASSPHRASE_COST_FOR_TESTS;
		await this.run(() => createKeystore({ directory: this.dataDirectory, passphrase: PASSPHRASE, cost }));
		this.configure(config);
	}

	/** Replaces node.yaml, which the next start reads. */
	configure(config: object): void {
		const text = stringify({ organization: { name: this.name }, ...config });
		writeUnobserved(join(this.dataDirectory, CONFIG_FILE), text);
	}

	/** Writes a file into {@link home}, and returns its path. */
	writeFile(name: string, content: string): string {
		const path = join(this.home, name);
		writeUnobserved(path, content);
		const seconds = Math.floor(this.system.epochMs + this.system.scheduler.nowMs) / 1000;
		realFs.utimesSync(path, seconds, seconds);
		return path;
	}

	/**
	 * Starts the node, and resolves when it is ready.
	 * @throws the error of `startDaemon`, or an Error if the process ends before that
	 */
	async start(options: Pick<DaemonOptions, "haltsJobs" | "consent"> = {}): Promise<void> {
		if (this.isRunning) throw new Error(`${this.name} is running already.`);
		const daemon = new SimulatedProcess(this);
		this.#daemon = daemon;
		daemon.onOutput = (_, text) => this.#output.push(text);
		daemon.onEnd((exit) => {
			this.exits.push({ atMs: this.system.scheduler.nowMs, exit });
			if (this.#hasPower) this.#closeLinks();
			this.onExit(exit);
		});
		this.#hasPower = true;
		this.#closeLinks();

		const { dataDirectory, passphraseFile } = this;
		await this.#runIn(daemon, async () => {
			try {
				const started = await startDaemon({
					dataDirectory,
					passphrase: PASSPHRASE,
					passphraseFile,
					...options,
				});
				this.peer = started.status.peer;
				void started.stopped.then((code) => daemon.end(code));
			} catch (error) {
				daemon.after(0, () => daemon.end(exitCodeOf(error)));
				throw error;
			}
		}).catch(async (error) => {
			await daemon.ended;
			throw error;
		});
	}

	/** Sends SIGTERM, and resolves with the exit code. */
	async stop(): Promise<Exit | undefined> {
		this.#daemon?.signal("SIGTERM");
		return this.#daemon?.ended;
	}

	/** Kills the node. Its writes survive in the page cache, and its peers notice at once. */
	kill(): void {
		this.#daemon?.end("SIGKILL");
	}

	/** Cuts the power, which also ends the site's commands. Its peers notice only the silence. */
	crash(unsynced: UnsyncedFate = "random"): void {
		this.#hasPower = false;
		this.internet.wires.setSilent(this, true);
		for (const process of [...this.system.processes.values()])
			if (process.host === this) process.end("SIGKILL");
		this.disk.losePower(unsynced);
	}

	/** Freezes the node, as SIGSTOP does. */
	pause(): void {
		if (!this.isRunning) return;
		this.#daemon?.pause();
		this.internet.wires.setSilent(this, true);
	}

	resume(): void {
		if (!this.isPaused) return;
		this.#daemon?.resume();
		this.internet.wires.setSilent(this, false);
	}

	/** Kills the node, and replaces its disk by an empty one. */
	loseDisk(): void {
		this.kill();
		realFs.rmSync(this.dataDirectory, { recursive: true, force: true });
	}

	/**
	 * Runs `althing --data-dir DIRECTORY ...args` in a process of its own, without a terminal. Use {@link start} instead of
	 * the commands that start a node.
	 */
	async cli(...args: string[]): Promise<CommandResult> {
		const { main } = await import("#node/cli/main.ts");
		const command = new SimulatedProcess(this);
		const output = { stdout: "", stderr: "" };
		command.onOutput = (stream, text) => {
			output[stream] += text;
		};
		command.after(0, async () => command.end(await main(["--data-dir", this.dataDirectory, ...args])));
		return { exit: await command.ended, ...output };
	}

	/**
	 * Calls a function of the product, such as `backUp`, in a process of its own on this machine.
	 * @throws the function's error, or an Error if a crash ends the process
	 */
	async run<Result>(work: () => Promise<Result>): Promise<Result> {
		const command = new SimulatedProcess(this);
		try {
			return await this.#runIn(command, work);
		} finally {
			command.end(0);
		}
	}

	#runIn<Result>(process: SimulatedProcess, work: () => Promise<Result>): Promise<Result> {
		return new Promise((resolve, reject) => {
			process.later(0, work).then(resolve, reject);
			void process.ended.then((exit) => reject(new Error(`A process of ${this.name} ended with ${exit}.`)));
		});
	}

	#closeLinks(): void {
		this.internet.closeEndpoints(this);
		this.internet.wires.setSilent(this, false);
	}
}

function isContribution(task: unknown): boolean {
	const { kind, name } = Object(task);
	return kind === "site" && name === "contribute";
}

/** Node.js writes text in one native call, which no simulated fault reaches. */
function writeUnobserved(path: string, text: string): void {
	realFs.writeFileSync(path, text, { mode: 0o600, encoding: "utf8" });
}
