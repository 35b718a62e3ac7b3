/** Runs a user's training script next to one organization's node, as that organization would. */

import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, existsSync, openSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { availableParallelism } from "node:os";
import { delimiter, join } from "node:path";
import { fileURLToPath } from "node:url";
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
/** Generous, because every organization loads its own copy of a possibly large model. */
const ATTACH_TIMEOUT_MS = 600_000;
/** The time that a script gets to process the trained model. */
const END_TIMEOUT_MS = 120_000;
const KILL_AFTER_MS = 5000;

/** Patterns in Python's output that indicate common mistakes, each with a fix. */
const HINTS: readonly (readonly [said: RegExp, hint: string])[] = [
	[
		/No module named '?althing_node/,
		`This Python has no althing_node. Install it: pip install "${locateShipped("sdk/python")}[torch]".`,
	],
	[
		/No module named '?(?<module>[\w.]+)/,
		"This Python has no $<module>. Start the testnet with your environment active, or name its Python after --: -- venv/bin/python train.py",
	],
	[
		/FileNotFoundError.*?'(?<file>[^']+)'/,
		'The script runs in its organization\'s own folder, which has its share of the records. Read other files from beside the script: Path(__file__).parent / "$<file>"',
	],
	[
		/There is no trainer (?<name>\S+) at the node/,
		"The testnet gave this trainer another name. Set the right one in the folder's job.yaml: model: { kind: trainer, name: $<name> }",
	],
];

interface ScriptSetting {
	readonly organization: Organization;
	readonly command: readonly string[];
	/** The script's working directory. */
	readonly folder: string;
	/** Its organization's share of the records, which sent code finds in the same way. */
	readonly records?: string;
}

/** Whether Python wrote the line, or the SDK when the testnet killed its node. */
function isWarning(line = ""): boolean {
	return /\.py:\d+: \w*Warning: |Lost the node, and will reattach/.test(line);
}

export class Script {
	readonly #setting: ScriptSetting;
	readonly #onFailure: (error: AlthingError) => void;
	#child: ChildProcess | undefined;
	#hasAttached = false;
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
				ALTHING_DATA_DIR: organization.dataDirectory,
				ALTHING_RECORDS: records,
				PYTHONPATH: (existsSync(PACKAGE) ? [PACKAGE, ...others] : others).join(delimiter),
				PYTHONUNBUFFERED: "1",
				// Do not write to the user's folder.
				PYTHONDONTWRITEBYTECODE: "1",
			},
			stdio: ["ignore", log, log],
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
		child.kill("SIGTERM");
		const killed = setTimeout(() => child.kill("SIGKILL"), KILL_AFTER_MS);
		await this.#gone;
		clearTimeout(killed);
	}

	/** Kills the process without waiting, for when the launcher itself is exiting. */
	killNow(): void {
		this.#child?.kill("SIGKILL");
	}

	get #what(): string {
		return `the script of ${this.#setting.organization.name}`;
	}

	async #printed(): Promise<string[]> {
		const text = await readFile(this.logFile, "utf8").catch(() => "");
		// Progress bars return to the start of their line.
		return text
			.replaceAll("\t", "    ")
			.trimEnd()
			.split(/[\r\n]+/)
			.map(printable);
	}

	async #failure(how: string): Promise<AlthingError> {
		const lines = await this.#printed();
		const end = lines.slice(-SHOWN_LINES).join("\n");
		const [said, hint] = HINTS.find(([pattern]) => pattern.test(end)) ?? [];
		const help = said === undefined ? "" : `\n${said.exec(end)![0].replace(said, hint!)}`;
		const message = `${this.#what} ended before its job (${how}). The end of what it printed, ${this.logFile}:\n\n${end}\n${help}`;
		return new AlthingError("testnet.script_ended", message, {
			organization: this.#setting.organization.name,
			how,
		});
	}
}
