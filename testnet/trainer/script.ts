/** Runs a user's training script next to one organization's node, as that organization would. */

import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, existsSync, openSync } from "node:fs";
import { open, readFile } from "node:fs/promises";
import { availableParallelism } from "node:os";
import { delimiter, join } from "node:path";
import { StringDecoder } from "node:string_decoder";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { stripVTControlCharacters } from "node:util";
import { AlthingError } from "../../crypto/error.ts";
import type { TrainerView } from "../../node/api/jobs/trainers.ts";
import { printable } from "../../node/cli/common/text.ts";
import { locateShipped } from "../../node/installation.ts";
import type { RpcClient } from "../../node/rpc/client.ts";
import { until, within } from "../deadline.ts";
import type { Organization } from "../organizations.ts";

/** The Python SDK in a clone or its build. Elsewhere, the SDK must be installed. */
const PACKAGE = fileURLToPath(
	new URL(`${import.meta.url.endsWith(".js") ? ".." : "../.."}/sdk/python/src`, import.meta.url),
);
const SHOWN_LINES = 20;
/** The most lines that are shown in order to include the start of a traceback. */
const TRACEBACK_LINES = 120;
const FOLLOW_INTERVAL_MS = 250;
/** Generous, because every organization loads its own copy of a possibly large model. */
const ATTACH_TIMEOUT_MS = 600_000;
/** The time that a script gets to process the trained model. */
const END_TIMEOUT_MS = 120_000;
const KILL_AFTER_MS = 5000;

const MISSING_MODULE = /No module named '?(?<module>[\w.]+)/;

/** A pattern in Python's output that indicates a common mistake, and its fix. */
type Hint = readonly [said: RegExp, hint: string];

const MISSING_SDK: Hint = [
	/No module named '?althing_node/,
	`althing_node is not installed in this Python environment. Install it: pip install "${locateShipped("sdk/python")}[torch]".`,
];

const APP_HINTS: readonly Hint[] = [
	[MISSING_SDK[0], MISSING_SDK[1].replace("[torch]", "")],
	[
		/No module named 'flwr\.|cannot import name '\w+' from 'flwr[.']/,
		"The project imports a name that this version of flwr lacks. Install the version that it was written for.",
	],
	[
		MISSING_MODULE,
		"$<module> is not installed in this Python environment. Install the project's dependencies, and start the testnet with that environment active or with --python PROGRAM.",
	],
	[
		/the following arguments are required: (?<flag>--[\w-]+)/,
		'Pass a script\'s arguments as in --client-args="$<flag> {partition-id}" for Flower, or after -- for FLARE.',
	],
	[
		/FileNotFoundError.*site-\d+/,
		"If the project has data for fewer sites, pass their number with --nodes. Relative paths are resolved in a copy of the project's folder.",
	],
];

const HINTS: readonly Hint[] = [
	MISSING_SDK,
	[
		MISSING_MODULE,
		"$<module> is not installed in this Python environment. Start the testnet with your environment active, or name its Python after --: -- venv/bin/python train.py",
	],
	// This comes before the next hint, because its traceback also has a FileNotFoundError, for the token.
	[
		/There is no trainer (?<name>\S+) at the node/,
		"The testnet gave this trainer another name. Set the right one in the folder's job.yaml: model: { kind: trainer, name: $<name> }",
	],
	[
		/FileNotFoundError.*?'(?<file>[^']+)'/,
		'The script runs in its organization\'s own folder, which has its share of the records. Read other files relative to the script: Path(__file__).parent / "$<file>"',
	],
];

interface ScriptSetting {
	readonly organization: Organization;
	readonly command: readonly string[];
	/** The script's working directory. */
	readonly folder: string;
	/** Its organization's share of the records, which sent code finds in the same way. */
	readonly records?: string | undefined;
	/** Whether the command runs a Flower or FLARE project. */
	readonly isApp?: boolean;
}

/** Whether Python wrote the line, or the SDK when the testnet killed its node. */
function isWarning(line = ""): boolean {
	return /\.py:\d+: \w*Warning: |Lost the node, and will reattach/.test(line);
}

function cleanLine(line: string): string {
	return printable(stripVTControlCharacters(line).replaceAll("\t", "    ")).trimEnd();
}

/** Sends a signal to a process and to those that it has started. */
function signalGroup(child: ChildProcess, signal: NodeJS.Signals): void {
	if (child.pid === undefined) return;
	if (process.platform === "win32") return void child.kill(signal);
	try {
		process.kill(-child.pid, signal);
	} catch (error) {
		// The group has ended. macOS says so with EPERM.
		if (!["ESRCH", "EPERM"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
	}
}

export class Script {
	readonly #setting: ScriptSetting;
	readonly #onFailure: (error: AlthingError) => void;
	#child: ChildProcess | undefined;
	#hasAttached = false;
	#hasTrained = false;
	/** Resolves when the process has exited for any reason. */
	#gone: Promise<void> = Promise.resolve();

	/** @param onFailure called if the process exits without a trained model */
	constructor(setting: ScriptSetting, onFailure: (error: AlthingError) => void) {
		this.#setting = setting;
		this.#onFailure = onFailure;
	}

	get logFile(): string {
		return join(this.#setting.organization.home, "trainer.log");
	}

	/** @param sharers the number of processes that share this machine's cores */
	start(sharers: number): void {
		const { command, folder, organization, records } = this.#setting;
		const [program = "", ...given] = command;
		const threads = String(Math.max(1, Math.floor(availableParallelism() / sharers)));
		const others = process.env.PYTHONPATH === undefined ? [] : [process.env.PYTHONPATH];
		const log = openSync(this.logFile, "w", 0o600);
		const child = spawn(program, given, {
			cwd: folder,
			env: {
				OMP_NUM_THREADS: threads,
				...process.env,
				// With these, the script would attach to a real node, and replace the trainer there.
				ALTHING_TRAINER_CREDENTIALS: undefined,
				ALTHING_DATA_DIR: organization.dataDirectory,
				ALTHING_RECORDS: records,
				PYTHONPATH: (existsSync(PACKAGE) ? [PACKAGE, ...others] : others).join(delimiter),
				PYTHONUNBUFFERED: "1",
				// Do not write to the user's folder.
				PYTHONDONTWRITEBYTECODE: "1",
			},
			stdio: ["ignore", log, log],
			// A process group of its own, so that its workers end with it.
			detached: process.platform !== "win32",
		});
		closeSync(log);
		this.#child = child;
		this.#gone = new Promise((resolve) => {
			const end = async (how: string | undefined) => {
				// A deliberate kill or a successful exit is not a failure.
				if (this.#child === child && how !== undefined) this.#onFailure(await this.#failure(how));
				this.#child = undefined;
				resolve();
			};
			child.once("error", (error) => void end(error.message));
			child.once("exit", (code, by) => {
				signalGroup(child, "SIGKILL");
				if (code === 0) void end(this.#hasAttached ? undefined : "it never asked for a job");
				else void end(by ?? `exit code ${code}`);
			});
		});
	}

	/** Waits until the process has attached to its node, and returns the trainer's status. */
	async untilAttached(name: string, client: RpcClient, signal: AbortSignal): Promise<TrainerView> {
		const attached = await until(
			async () => {
				const view = await client.call("trainer.show", { name });
				return view.attached ? view : undefined;
			},
			{
				what: `${this.#what} to ask for a job (log: ${this.logFile})`,
				timeoutMs: ATTACH_TIMEOUT_MS,
				signal,
			},
		);
		this.#hasAttached = true;
		return attached;
	}

	/** Passes on each line of output until the process has ended. Of a progress bar, it passes on the last state. */
	async follow(onLine: (line: string) => void): Promise<void> {
		const file = await open(this.logFile);
		const decoder = new StringDecoder();
		let [rest, isLast] = ["", false];
		try {
			while (!isLast) {
				isLast = await Promise.race([this.#gone.then(() => true), sleep(FOLLOW_INTERVAL_MS, false)]);
				// Each call continues where the last one has ended.
				const lines = (rest + decoder.write(await file.readFile())).split(/\r?\n/);
				rest = lines.pop()!;
				for (const line of lines.map((one) => cleanLine(one.split("\r").at(-1)!)))
					if (line !== "") onLine(line);
			}
		} finally {
			await file.close();
		}
	}

	/** From now on, an error is no longer reported as one before the job. */
	expectEnd(): void {
		this.#hasTrained = true;
	}

	/**
	 * Waits for the script to exit after the job.
	 * @returns the last line that it printed, if any
	 */
	async untilEnded(signal: AbortSignal): Promise<string | undefined> {
		const what = `${this.#what} to end after its job`;
		await within(this.#gone, { what, timeoutMs: END_TIMEOUT_MS, signal });
		// Python follows a warning with the indented line that caused it.
		return (await this.#printed()).findLast(
			(line, i, all) => !isWarning(line) && !(/^\s/.test(line) && isWarning(all[i - 1])),
		);
	}

	async stop(): Promise<void> {
		const child = this.#child;
		this.#child = undefined;
		if (child === undefined) return;
		signalGroup(child, "SIGTERM");
		const killed = setTimeout(() => signalGroup(child, "SIGKILL"), KILL_AFTER_MS);
		await this.#gone;
		clearTimeout(killed);
	}

	/** Kills the process without waiting, for when the launcher itself is exiting. */
	killNow(): void {
		if (this.#child !== undefined) signalGroup(this.#child, "SIGKILL");
	}

	get #what(): string {
		return `the script of ${this.#setting.organization.name}`;
	}

	async #printed(): Promise<string[]> {
		const text = await readFile(this.logFile, "utf8").catch(() => "");
		// Progress bars return to the start of their line.
		return text
			.trimEnd()
			.split(/[\r\n]+/)
			.map(cleanLine);
	}

	async #failure(how: string): Promise<AlthingError> {
		const lines = await this.#printed();
		const recent = lines.slice(-TRACEBACK_LINES);
		const traceback = recent.findIndex((line) => line.includes("Traceback (most recent call last)"));
		const end = recent
			.slice(-Math.max(SHOWN_LINES, traceback < 0 ? 0 : recent.length - traceback))
			.join("\n");
		const [said, hint] =
			(this.#setting.isApp ? APP_HINTS : HINTS).find(([pattern]) => pattern.test(end)) ?? [];
		const help = said === undefined ? "" : `\n${said.exec(end)![0].replace(said, hint!)}`;
		const message = `${this.#what} ${this.#hasTrained ? "failed after the last round" : "exited before its job had finished"} (${how}). These are the last lines of its output, from ${this.logFile}:\n\n${end}\n${help}`;
		return new AlthingError("testnet.script_ended", message, {
			organization: this.#setting.organization.name,
			how,
		});
	}
}
