/** One organization's terminal: an empty folder, and the built package's `althing` command. */
import { type ChildProcess, execFile } from "node:child_process";
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { builtProgram } from "../../scripts/builtPackage.ts";
import { until } from "../../testnet/deadline.ts";
import { killNodesIn } from "../backgroundNodes.ts";

export const JOURNEY_TIMEOUT_MS = 600_000;
const WAIT_TIMEOUT_MS = 120_000;
const SHOWN_CHARACTERS = 3000;
/** The only settings that differ from the defaults, because the nodes share a machine. */
const FREE_PORTS = "network: { listen: [/ip4/127.0.0.1/tcp/0] }\nhealth: { port: 0 }\n";

/** Create it within a test. Its processes and its folder end with that test. */
export class Terminal {
	readonly #folder = mkdtempSync(join(tmpdir(), "althing-journey-"));
	readonly #processes = new Map<ChildProcess, Promise<string>>();
	#daemon: Promise<string> | undefined;

	constructor() {
		onTestFinished(async () => {
			for (const child of this.#processes.keys()) child.kill("SIGKILL");
			await Promise.allSettled(this.#processes.values());
			if (this.#daemon === undefined) killNodesIn(this.#folder);
			rmSync(this.#folder, { recursive: true, force: true, maxRetries: 3 });
			// The last words of a daemon that ended by itself explain the test's failure.
			await this.#daemon?.catch((error) => {
				if (!error.cause.killed) throw error;
			});
		});
	}

	write(file: string, text: string): void {
		writeFileSync(join(this.#folder, file), text, { mode: 0o600 });
	}

	read(file: string): string {
		return readFileSync(join(this.#folder, file), "utf8");
	}

	/**
	 * Runs `althing` and returns its standard output.
	 * @param line the arguments, separated by spaces
	 * @throws Error with the end of the output, if the command fails
	 */
	run(line: string): Promise<string> {
		return this.#spawn(line).output;
	}

	async json<Answer>(line: string): Promise<Answer> {
		return JSON.parse(await this.run(`${line} --json`));
	}

	/** Repeats a command until `find` returns something from its answer. The command may fail until then. */
	waitFor<Answer, Found>(line: string, find: (answer: Answer) => Found | undefined): Promise<Found> {
		let lastError = "";
		const probe = () =>
			this.json<Answer>(line).then(find, (error: Error) => {
				lastError = error.message;
				return undefined;
			});
		const deadline = {
			what: `althing ${line}`,
			timeoutMs: WAIT_TIMEOUT_MS,
			signal: new AbortController().signal,
		};
		return until(probe, deadline, () => lastError);
	}

	/** Runs `althing start` in the background, and waits until the node is running. */
	async start(): Promise<void> {
		if (!this.read("node/node.yaml").includes(FREE_PORTS))
			appendFileSync(join(this.#folder, "node/node.yaml"), FREE_PORTS);

		const { child, output } = this.#spawn("start");
		this.#daemon = output;
		const running = new Promise<void>((resolve) => {
			for (const stream of [child.stdout, child.stderr])
				stream?.on("data", (text: string) => text.includes("althing is running") && resolve());
		});
		await Promise.race([running, output]);
	}

	/** Runs `althing stop`. Throws unless the node lived until now and exits with code 0. */
	async stop(): Promise<void> {
		await Promise.all([this.#daemon, this.run("stop")]);
	}

	#spawn(line: string): { child: ChildProcess; output: Promise<string> } {
		const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith("ALTHING_"));
		const env = {
			...Object.fromEntries(inherited),
			ALTHING_DATA_DIR: "node",
			ALTHING_PASSPHRASE: "only for this journey",
		};
		const options = { cwd: this.#folder, env, maxBuffer: Number.POSITIVE_INFINITY };

		const { promise: output, resolve, reject } = Promise.withResolvers<string>();
		const words = [builtProgram("althing.mjs"), ...line.split(" ")];
		const child = execFile(process.execPath, words, options, (cause, stdout, stderr) => {
			if (cause === null) return resolve(stdout);
			reject(new Error(`althing ${line}:\n${(stdout + stderr).slice(-SHOWN_CHARACTERS)}`, { cause }));
		});
		child.stdin?.end();
		this.#processes.set(child, output);
		return { child, output };
	}
}
