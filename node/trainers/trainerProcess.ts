/** A trainer process that the node starts automatically when a job needs it. */
import { type ChildProcess, spawn } from "node:child_process";
import { type FileHandle, open, rename } from "node:fs/promises";
import { AlthingError } from "../../crypto/error.ts";
import { keepRotating } from "../logging/rotation.ts";
import { visibleText } from "./bundle.ts";
import type { StartedProcess } from "./processStart.ts";
import { TRACEBACK_CHARACTERS } from "./traceback.ts";
import { MAX_LOG_BYTES } from "./trainerLog.ts";

/** How long a trainer may take to attach after the command that launched it, such as `docker run -d`, has ended. */
const LAUNCHED_MS = 60_000;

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
	readonly #onLogError: (error: unknown) => void;
	#child: ChildProcess | undefined;
	#stopRotating: (() => void) | undefined;
	/** The process, from the moment that its start begins. */
	#running: Promise<StartedProcess> | undefined;

	/**
	 * @param logPath receives the process's output, which may reveal records and is readable only by the node's
	 *   user
	 */
	constructor(
		command: TrainerCommand,
		dataDirectory: string,
		logPath: string,
		onLogError: (error: unknown) => void,
	) {
		this.#onLogError = onLogError;
		this.#command = command;
		this.#dataDirectory = dataDirectory;
		this.#logPath = logPath;
	}

	/**
	 * Starts the process unless it is already running.
	 * @throws AlthingError `trainer.cannot_start`
	 */
	start(): Promise<StartedProcess> {
		if (this.#running !== undefined) return this.#running;

		const running = this.#start();
		this.#running = running;
		const forget = () => {
			if (this.#running === running) this.#running = undefined;
		};
		running.then(({ ended }) => ended.then(forget), forget);
		return running;
	}

	async #start(): Promise<StartedProcess> {
		const { command, directory } = this.#command;
		const [program = "", ...given] = command;
		const { PATH = "", HOME = "" } = process.env;
		// The previous output says why that process failed. A first start has none.
		await rename(this.#logPath, `${this.#logPath}.1`).catch(() => {});
		const log = await open(this.#logPath, "a+", 0o600);
		// It goes on after the command has ended, because a process that the command launched may still write.
		this.#stopRotating ??= keepRotating(
			this.#logPath,
			{ maximumBytes: MAX_LOG_BYTES, keptFiles: 1 },
			this.#onLogError,
		);
		try {
			const child = spawn(program, given, {
				cwd: directory,
				// Pass nothing else from the node's environment, which may contain a passphrase.
				env: { PATH, HOME, ALTHING_DATA_DIR: this.#dataDirectory },
				stdio: ["ignore", log.fd, log.fd],
			});
			this.#child = child;
			const exited = new Promise<number | null>((resolve) => child.once("exit", resolve));
			await new Promise((started, failed) => child.once("spawn", started).once("error", failed));
			const ended = exited.then(async (exitCode) => ({ exitCode, output: await readEndAndClose(log) }));
			return { ended, launchesMs: LAUNCHED_MS };
		} catch (cause) {
			this.#child = undefined;
			await log.close();
			throw new AlthingError(
				"trainer.cannot_start",
				`the trainer's command failed to start (${cause instanceof Error ? cause.message : cause}): ${program} in ${directory}`,
				{ program },
				{ cause },
			);
		}
	}

	/**
	 * Stops the process. A new one can be started immediately.
	 * @param graceMs time for a process that is already exiting to print its error
	 */
	stop(graceMs = 0): void {
		const child = this.#child;
		this.#child = undefined;
		this.#running = undefined;
		this.#stopRotating?.();
		this.#stopRotating = undefined;
		if (child?.exitCode !== null || graceMs === 0) return void child?.kill();
		const kill = setTimeout(() => child.kill(), graceMs).unref();
		child.once("exit", () => clearTimeout(kill));
	}
}

/** Reads through the handle, because the next start renames the file. A log that cannot be read has no text. */
async function readEndAndClose(log: FileHandle): Promise<string> {
	try {
		const position = Math.max(0, (await log.stat()).size - TRACEBACK_CHARACTERS);
		const { buffer, bytesRead } = await log.read(Buffer.alloc(TRACEBACK_CHARACTERS), { position });
		return visibleText(buffer.toString("utf8", 0, bytesRead).replace(/\r\n?/g, "\n"));
	} catch {
		return "";
	} finally {
		await log.close().catch(() => {});
	}
}
