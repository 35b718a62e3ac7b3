/** Watches the checks that a node runs by itself, so that none of them stops in silence. */
import { codeOf } from "../../crypto/error.ts";
import { CHECK_TITLES, type CheckName, type CheckView } from "../api/compliance/automaticChecks.ts";
import type { DoctorReport } from "../api/operations/node.ts";
import type { Logger } from "../logging/logger.ts";

/** A run that has made no progress for this long is behind. */
const BEHIND_MS = 15 * 60_000;

/** Reports how many of a run's records or entries it has read. */
export type OnProgress = (done: number, total: number) => void;

interface Running {
	readonly name: CheckName;
	advancedMs: number;
	progress?: CheckView["progress"];
}

export class CheckWatch {
	readonly #log: Pick<Logger, "warn">;
	readonly #running = new Set<Running>();
	/** The checks whose last run failed, with the time of the first failure in a row. */
	readonly #failures = new Map<CheckName, { readonly code: string; readonly since: string }>();

	constructor(log: Pick<Logger, "warn">) {
		this.#log = log;
	}

	/**
	 * Runs a check, and passes on its result or error. An error is logged, and shown until a run succeeds.
	 * @param signal a run that it aborts is neither a failure nor a success
	 */
	async run<T>(
		name: CheckName,
		check: (onProgress: OnProgress) => Promise<T>,
		signal: AbortSignal,
	): Promise<T> {
		const running: Running = { name, advancedMs: performance.now() };
		this.#running.add(running);
		try {
			const result = await check((done, total) => {
				running.advancedMs = performance.now();
				running.progress = { done, total };
			});
			this.#failures.delete(name);
			return result;
		} catch (error) {
			if (!signal.aborted) {
				const { since = new Date().toISOString() } = this.#failures.get(name) ?? {};
				this.#failures.set(name, { code: codeOf(error), since });
				this.#log.warn({ err: error, check: name }, `${CHECK_TITLES[name]} could not run`);
			}
			throw error;
		} finally {
			this.#running.delete(running);
		}
	}

	hasFailed(name: CheckName): boolean {
		return this.#failures.has(name);
	}

	list(): CheckView[] {
		return (Object.keys(CHECK_TITLES) as CheckName[]).map((name) => {
			const running = [...this.#running].find((one) => one.name === name);
			const progress = running?.progress && { progress: running.progress };
			const failure = this.#failures.get(name);
			const title = CHECK_TITLES[name];
			if (failure !== undefined) {
				const problem = `${title} could not run since ${failure.since} (${failure.code})`;
				return { name, state: "failed", problem, ...progress };
			}

			const stillMs = performance.now() - (running?.advancedMs ?? Infinity);
			if (stillMs < BEHIND_MS) return { name, state: running ? "running" : "ok", ...progress };
			const problem = `${title} has made no progress for ${Math.floor(stillMs / 60_000)} minutes`;
			return { name, state: "behind", problem, ...progress };
		});
	}

	/** Returns a warning of `althing doctor` for each check that has failed or is behind. */
	doctorChecks(): DoctorReport["checks"] {
		return this.list().flatMap(({ state, problem }) => {
			if (problem === undefined) return [];
			const remedy =
				state === "failed"
					? "the node's log has the cause; the node tries again by itself"
					: "check the load of the machine and its disk, then restart the node";
			return { name: "automatic checks", state: "warning", detail: problem, remedy } as const;
		});
	}
}

/** Ignores the error of a run that nobody waits for. {@link CheckWatch.run} has logged it, and shows it. */
export function reportedByWatch(): void {}
