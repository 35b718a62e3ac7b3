/** Runs one organization's daemon as a child process that can be started, killed and restarted. */
import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { open, readFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { AlthingError } from "../crypto/error.ts";
import type { NodeStatus } from "../node/api/operations/node.ts";
import { createRpcClient, type RpcClient } from "../node/rpc/client.ts";
import { until, within } from "./deadline.ts";
import { SMALL_HEAP } from "./nodeFlags.ts";
import type { Organization } from "./organizations.ts";

const EXECUTABLE = fileURLToPath(new URL("../bin/althing.mjs", import.meta.url));
/** Only for a node that hangs, since one that exits is reported at once. A start on a busy machine can take minutes. */
const START_TIMEOUT_MS = 300_000;
/** Exceeds the daemon's own drain deadline of 10 s. */
const STOP_TIMEOUT_MS = 15_000;
const TAIL_BYTES = 4096;
const ONE_ARENA = { MALLOC_ARENA_MAX: "1", GLIBC_TUNABLES: "" };

/** The errors of calls to a node that is not ready yet. */
const NOT_YET = new Set(["rpc.not_running", "rpc.connection_lost", "rpc.stopping"]);

export class Daemon {
	readonly organization: Organization;
	readonly #onUnexpectedEnd: (error: AlthingError) => void;
	readonly #program: string;
	readonly #preload: string | undefined;
	readonly #savesMemory: boolean;
	readonly #launcher: readonly string[];
	#child: ChildProcess | undefined;
	#client: RpcClient | undefined;
	#wanted = false;

	/**
	 * @param onUnexpectedEnd called if the process exits unexpectedly
	 * @param preload a module to load first, which turns this node into an attacker
	 * @param program the CLI script to run; defaults to this package's
	 * @param savesMemory false to start the process with the heap and allocator settings of `althing start`
	 * @param launcher a command that replaces itself with the one in its arguments, such as `nsenter`
	 */
	constructor(
		organization: Organization,
		onUnexpectedEnd: (error: AlthingError) => void,
		{
			preload,
			program = EXECUTABLE,
			savesMemory = true,
			launcher = [],
		}: {
			readonly preload?: string | undefined;
			readonly program?: string;
			readonly savesMemory?: boolean;
			readonly launcher?: readonly string[];
		} = {},
	) {
		this.organization = organization;
		this.#program = program;
		this.#preload = preload;
		this.#savesMemory = savesMemory;
		this.#launcher = launcher;
		this.#onUnexpectedEnd = onUnexpectedEnd;
	}

	get name(): string {
		return this.organization.name;
	}

	get attacks(): boolean {
		return this.#preload !== undefined;
	}

	get peer(): string {
		return this.organization.peer;
	}

	get logFile(): string {
		return join(this.organization.dataDirectory, "..", "node.log");
	}

	/** The process ID, once the process has started. */
	get pid(): number | undefined {
		return this.#child?.pid;
	}

	/** Whether the process is running and has not been asked to stop. */
	get running(): boolean {
		return this.#wanted;
	}

	/** @throws AlthingError `testnet.not_running` between a kill and the next start */
	get client(): RpcClient {
		if (this.#client !== undefined) return this.#client;
		throw new AlthingError("testnet.not_running", `The node of ${this.name} is not running.`);
	}

	/**
	 * Starts the process and waits until its admin RPC answers.
	 * @param variables added to the process's environment
	 */
	async start(signal: AbortSignal, variables: Readonly<Record<string, string>> = {}): Promise<NodeStatus> {
		const { dataDirectory, passphraseFile } = this.organization;
		const log = openSync(this.logFile, "a", 0o600);
		const [command, ...prefix] = [...this.#launcher, process.execPath];
		const child = spawn(
			command,
			[
				...prefix,
				...(this.#savesMemory ? SMALL_HEAP : []),
				...(this.#preload === undefined ? [] : ["--import", this.#preload]),
				...[this.#program, "--data-dir", dataDirectory, "start", "--passphrase-file", passphraseFile],
			],
			{
				stdio: ["ignore", log, log],
				env: { ...(this.#savesMemory ? ONE_ARENA : {}), ...process.env, ...variables },
			},
		);
		closeSync(log);
		this.#child = child;
		this.#wanted = true;
		const ended = new Promise<never>((_, reject) => {
			child.once("error", reject);
			child.once("exit", (code, by) => {
				if (this.#child !== child || !this.#wanted) return;
				this.#wanted = false;
				this.#client = undefined;
				void this.#unexpectedEnd(by ?? `exit code ${code}`).then((error) => {
					reject(error);
					this.#onUnexpectedEnd(error);
				});
			});
		});
		// Nothing awaits this after startup. The callback reports later exits.
		ended.catch(() => undefined);
		const deadline = {
			what: `the node of ${this.name} to answer (log: ${this.logFile})`,
			timeoutMs: START_TIMEOUT_MS,
			signal,
		};
		return Promise.race([ended, until(() => this.#answer(), deadline)]);
	}

	/** Sends SIGKILL to simulate a crash. Resolves when the process has exited. */
	async kill(): Promise<void> {
		await this.#end("SIGKILL");
	}

	/**
	 * Suspends the process, except on Windows, which has no signal for that.
	 * @returns a function that resumes it
	 */
	suspend(): () => void {
		const child = process.platform === "win32" ? undefined : this.#child;
		child?.kill("SIGSTOP");
		return () => void child?.kill("SIGCONT");
	}

	/** Sends SIGTERM, followed by SIGKILL if the node does not drain in time. */
	async stop(): Promise<void> {
		await this.#end("SIGTERM");
	}

	/** Kills the process without waiting, for when the launcher itself is exiting. */
	killNow(): void {
		this.#wanted = false;
		this.#child?.kill("SIGKILL");
	}

	/** The last lines of the log. */
	async logTail(): Promise<string> {
		try {
			const file = await open(this.logFile, "r");
			try {
				const { size } = await file.stat();
				const buffer = Buffer.alloc(Math.min(size, TAIL_BYTES));
				await file.read(buffer, 0, buffer.length, size - buffer.length);
				return buffer.toString("utf8").trimEnd();
			} finally {
				await file.close();
			}
		} catch {
			return "(there is no log)";
		}
	}

	async #answer(): Promise<NodeStatus | undefined> {
		const { dataDirectory } = this.organization;
		try {
			const token = (await readFile(join(dataDirectory, "admin.token"), "utf8")).trim();
			const client = createRpcClient({ endpoint: { socketPath: join(dataDirectory, "rpc.sock") }, token });
			const status = await client.call("node.status", {});
			this.#client = client;
			return status;
		} catch (error) {
			const { code } = error as { code?: unknown };
			if (code === "ENOENT" || (typeof code === "string" && NOT_YET.has(code))) return undefined;
			throw error;
		}
	}

	async #end(by: "SIGKILL" | "SIGTERM"): Promise<void> {
		const child = this.#child;
		this.#wanted = false;
		this.#client = undefined;
		if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
		const gone = new Promise<void>((resolve) => child.once("exit", () => resolve()));
		child.kill(by);
		const deadline = {
			what: `the node of ${this.name} to stop`,
			timeoutMs: STOP_TIMEOUT_MS,
			signal: new AbortController().signal,
		};
		await within(gone, deadline).catch(async () => {
			child.kill("SIGKILL");
			await gone;
		});
	}

	async #unexpectedEnd(how: string): Promise<AlthingError> {
		return new AlthingError(
			"testnet.node_died",
			`The node of ${this.name} exited unexpectedly (${how}). The end of its log, ${this.logFile}:\n${await this.logTail()}`,
			{ organization: this.name, how },
		);
	}
}
