/**
 * A real Ray cluster on this machine, for tests and benchmarks. It has a network with only loopback, which the node's
 * driver enters through the `python` of {@link LocalRay.config}. ALTHING_RAY_PACKAGES names the folder that holds Ray.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import type { RayConfig } from "../../node/config/ray.ts";
import { quoteForShell } from "../../src/shell.ts";
import { canRunIsolated, ISOLATED, processFile, withDescendants } from "./isolation.ts";

const HEAD = "127.0.0.1:6379";
export const CLIENT_ADDRESS = "ray://127.0.0.1:10001";

export function canRunRay(...modules: string[]): boolean {
	const { PATH, ALTHING_RAY_PACKAGES } = process.env;
	return canRunIsolated({ PATH, PYTHONPATH: ALTHING_RAY_PACKAGES }, "ray", ...modules);
}

export class LocalRay {
	readonly #folder = mkdtempSync(join(tmpdir(), "ray-"));
	readonly config: RayConfig = {
		address: HEAD,
		keyFile: join(this.#folder, "cluster.key"),
		python: join(this.#folder, "isolated-python"),
	};
	/** Holds the namespaces until its input ends, so the cluster cannot outlive this process. */
	readonly #holder = spawn("env", [...ISOLATED, "sh", "-c", "echo ready && read line"]);
	readonly #ended = once(this.#holder, "close");
	readonly #machines: ChildProcess[] = [];

	/**
	 * Starts a head without CPUs.
	 * @param program the `althing.mjs` of the workers
	 */
	async start(program: string, { withClientServer = false } = {}): Promise<void> {
		await untilPrinted(this.#holder, "ready");
		const folder = this.#folder;
		const tokenFile = join(folder, "token");
		for (const path of [this.config.keyFile, tokenFile])
			await writeFile(path, randomBytes(32).toString("hex"), { mode: 0o600 });
		const variables = {
			PATH: [folder, process.env.PATH].join(delimiter),
			HOME: folder,
			PYTHONPATH: process.env.ALTHING_RAY_PACKAGES ?? "",
			PYTHONUNBUFFERED: 1,
			ALTHING_CLUSTER_KEY_FILE: this.config.keyFile,
			RAY_USAGE_STATS_ENABLED: 0,
			RAY_AUTH_MODE: "token",
			RAY_AUTH_TOKEN_PATH: tokenFile,
			RAY_health_check_period_ms: 1000,
		};
		const [, first] = withDescendants([this.#holder.pid!]);
		await writeScript(join(folder, "althing"), [process.execPath, program]);
		await writeScript(this.config.python, [
			...["env", "-i", ...Object.entries(variables).map(([name, value]) => `${name}=${value}`)],
			...["nsenter", `--target=${first}`, "--net", "--pid", "--mount", "python3"],
		]);
		await this.#startMachine([
			...["--head", "--port=6379", "--num-cpus=0", "--include-dashboard=false", `--temp-dir=${folder}`],
			...(withClientServer ? ["--ray-client-server-port=10001"] : []),
		]);
	}

	/** Starts a machine with one CPU. @returns the id of its first process */
	addWorker(): Promise<number> {
		return this.#startMachine([`--address=${HEAD}`, "--num-cpus=1"]);
	}

	/** The processes from which all others of the cluster descend, except drivers. */
	get roots(): number[] {
		const isRunning = ({ exitCode, signalCode }: ChildProcess) => exitCode === null && signalCode === null;
		return [this.#holder, ...this.#machines].filter(isRunning).map(({ pid }) => pid!);
	}

	mapProcesses(roots = this.roots): number[] {
		return withDescendants(roots).filter((pid) => processFile(pid, "cmdline").includes("map-worker"));
	}

	/** Ends all processes of a worker at once, like a power cut. */
	kill(worker: number): void {
		// The first process is outside the namespace, and ends by itself.
		for (const pid of withDescendants([worker]).slice(1))
			try {
				process.kill(pid, "SIGKILL");
			} catch {
				// It ended with its parent.
			}
	}

	async end(): Promise<void> {
		this.#holder.stdin.destroy();
		await this.#ended;
		await rm(this.#folder, { recursive: true, force: true });
	}

	async #startMachine(options: readonly string[]): Promise<number> {
		const machine = spawn(this.config.python, [
			...["-m", "ray.scripts.scripts", "start", "--block", "--disable-usage-stats"],
			...["--node-ip-address=127.0.0.1", "--object-store-memory=200000000", ...options],
		]);
		this.#machines.push(machine);
		await untilPrinted(machine, "Ray runtime started");
		return machine.pid!;
	}
}

function writeScript(path: string, command: readonly string[]): Promise<void> {
	const words = command.map(quoteForShell);
	return writeFile(path, `#!/bin/sh\nexec ${words.join(" ")} "$@"\n`, { mode: 0o700 });
}

function untilPrinted(child: ChildProcess, text: string): Promise<void> {
	return new Promise((resolve, reject) => {
		let printed = "";
		for (const stream of [child.stdout, child.stderr])
			stream?.on("data", (chunk) => {
				printed += chunk;
				if (printed.includes(text)) resolve();
			});
		child.once("close", () => reject(new Error(`Ray did not start:\n${printed}`)));
	});
}
