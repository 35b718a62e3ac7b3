/** A trainer process that the node starts automatically when a job needs it. */
import { type ChildProcess, spawn } from "node:child_process";
import { open, rename } from "node:fs/promises";
import { AlthingError } from "../../crypto/error.ts";

export interface TrainerCommand {
	/** An argument list, which is not passed through a shell. */
	readonly command: readonly string[];
	/** The working directory. */
	readonly directory: string;
}

export class TrainerProcess {
	readonly #command: TrainerCommand;
	readonly #dataDirectory: string;
	readonly #logPath: string;
	#child: ChildProcess | undefined;
	/** The start in progress, if any. */
	#starting: Promise<void> | undefined;

	/**
	 * @param logPath receives the process's output, which may reveal records and is readable only by the node's
	 *   user
	 */
	constructor(command: TrainerCommand, dataDirectory: string, logPath: string) {
		this.#command = command;
		this.#dataDirectory = dataDirectory;
		this.#logPath = logPath;
	}

	/**
	 * Starts the process unless it is already running.
	 * @throws AlthingError `trainer.cannot_start`
	 */
	async start(): Promise<void> {
		if (this.#child !== undefined) return;
		this.#starting ??= this.#start().finally(() => {
			this.#starting = undefined;
		});
		await this.#starting;
	}

	async #start(): Promise<void> {
		const { command, directory } = this.#command;
		const [program = "", ...given] = command;
		const { PATH = "", HOME = "" } = process.env;
		// The previous output says why that process failed. A first start has none.
		await rename(this.#logPath, `${this.#logPath}.1`).catch(() => {});
		const log = await open(this.#logPath, "w", 0o600);
		try {
			const child = spawn(program, given, {
				cwd: directory,
				// Pass nothing else from the node's environment, which may contain a passphrase.
				env: { PATH, HOME, ALTHING_DATA_DIR: this.#dataDirectory },
				stdio: ["ignore", log.fd, log.fd],
			});
			this.#child = child;
			child.once("exit", () => {
				if (this.#child === child) this.#child = undefined;
			});
			await new Promise((started, failed) => child.once("spawn", started).once("error", failed));
		} catch (cause) {
			this.#child = undefined;
			throw new AlthingError(
				"trainer.cannot_start",
				`the trainer's command failed to start (${cause instanceof Error ? cause.message : cause}): ${program} in ${directory}`,
				{ program },
				{ cause },
			);
		} finally {
			await log.close();
		}
	}

	/**
	 * Stops the process. A new one can be started immediately.
	 * @param graceMs time for a process that is already exiting to print its error
	 */
	stop(graceMs = 0): void {
		const child = this.#child;
		this.#child = undefined;
		if (graceMs === 0) return void child?.kill();
		const kill = setTimeout(() => child?.kill(), graceMs).unref();
		child?.once("exit", () => clearTimeout(kill));
	}
}
