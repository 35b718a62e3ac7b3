/** Plays scenarios in a child process, and replaces that process when it hangs, dies or has grown large. */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createRoot, PLANT_VARIABLE, ROOT_VARIABLE, SIMULATOR_FLAGS } from "../runtime/command.ts";
import type { Report } from "./report.ts";
import type { Scenario } from "./scenario.ts";

/** Real time. It includes loading, and founding seven members on a busy machine. */
const TIMEOUT_MS = 240_000;
const MAXIMUM_MEMORY_BYTES = 3 * 2 ** 30;

export interface Answer {
	readonly report: Report;
	readonly totalCpuMs: number;
	readonly memoryBytes: number;
}

export class Runner {
	/** All that its processes have used, including loading and founding. */
	cpuMs = 0;
	readonly #root = createRoot();
	readonly #timeoutMs: number;
	#child: ChildProcess | undefined;
	#childCpuMs = 0;
	#bug: string | undefined;

	constructor(timeoutMs = TIMEOUT_MS) {
		this.#timeoutMs = timeoutMs;
	}

	/**
	 * Plays one scenario at a time. A hang or the end of the process is a failure in the report.
	 * @param bug the name of a bug to plant. Changing it takes a new process.
	 */
	async play(scenario: Scenario, bug?: string): Promise<Report> {
		if (bug !== this.#bug) await this.close();
		this.#bug = bug;
		const child = this.#child ?? this.#startChild();
		const waiting = new AbortController();
		const signal = AbortSignal.any([waiting.signal, AbortSignal.timeout(this.#timeoutMs)]);
		child.send(scenario);
		const outcome = await Promise.race([
			once(child, "message", { signal }).then(([answer]) => answer as Answer),
			once(child, "exit", { signal }).then(([code, name]) => ({
				code: "died",
				message: `The process ended with ${code ?? name}.`,
			})),
		]).catch((error) => ({ code: signal.aborted ? "hung" : "died", message: `${error.cause ?? error}` }));
		waiting.abort();

		if ("report" in outcome) {
			this.cpuMs += outcome.totalCpuMs - this.#childCpuMs;
			this.#childCpuMs = outcome.totalCpuMs;
			const isSuspect = outcome.report.failures.some(({ check }) => check === "simulator");
			if (isSuspect || outcome.memoryBytes > MAXIMUM_MEMORY_BYTES) await this.close();
			return outcome.report;
		}
		await this.close();
		const { seed, members } = scenario;
		const failures = [{ check: "simulator", ...outcome }];
		return {
			seed,
			members,
			failures,
			digest: "",
			cpuMs: 0,
			simulatedMs: 0,
			counts: {},
			story: [JSON.stringify(scenario)],
		};
	}

	/** Ends the process. The next scenario starts another. */
	async close(): Promise<void> {
		const child = this.#child;
		this.#child = undefined;
		if (child?.kill("SIGKILL")) await once(child, "exit");
	}

	#startChild(): ChildProcess {
		this.#childCpuMs = 0;
		this.#child = fork(join(import.meta.dirname, "worker.ts"), {
			execArgv: SIMULATOR_FLAGS,
			env: { ...process.env, [ROOT_VARIABLE]: this.#root, [PLANT_VARIABLE]: this.#bug },
		});
		return this.#child;
	}
}
