/**
 * Starts the daemon's parts in order and stops them in reverse, within a deadline.
 *
 *     const lifecycle = createLifecycle({ log });
 *     lifecycle.handleSignals();
 *     await lifecycle.start(async (start) => {
 *         const store = await start("store", () => openStore());
 *         await start("rpc", () => serve(store));
 *     });
 *     process.exit(await lifecycle.stopped);
 */
import { AlthingError } from "../../crypto/error.ts";
import type { Logger } from "../logging/logger.ts";
import { EXIT, type ExitCode, exitCodeOf } from "./exitCodes.ts";

/** A running part of the daemon. */
export interface Part {
	/** Finishes work that needs other parts. Runs before a graceful shutdown, and must enforce its own deadline. */
	drain?(): Promise<void>;
	stop(): Promise<void>;
}

/**
 * Starts one part and registers it for shutdown. If `open` fails, the earlier parts are stopped and its error is thrown.
 * @throws AlthingError `lifecycle.stopping` once a shutdown has begun
 */
export type StartPart = <Started extends Part>(
	name: string,
	open: () => Started | Promise<Started>,
) => Promise<Started>;

export interface Lifecycle {
	/** True from the end of start-up until a shutdown begins. */
	readonly ready: boolean;
	/** Resolves with the exit code once every part has stopped or the deadline has passed. */
	readonly stopped: Promise<ExitCode>;
	/**
	 * Runs `startUp`, which must start the parts one at a time, and returns its result.
	 * @throws AlthingError `lifecycle.stopping` if a shutdown begins in the meantime
	 */
	start<Result>(startUp: (start: StartPart) => Promise<Result>): Promise<Result>;
	/**
	 * Drains, then stops the parts in reverse order. Parts that miss the deadline are abandoned. Idempotent.
	 */
	stop(reason: string): Promise<ExitCode>;
	/**
	 * Stops without draining after a fatal error, such as a failed journal write, and uses that error's exit
	 * code.
	 */
	fail(error: unknown): Promise<ExitCode>;
	/**
	 * Stops the node on SIGTERM or SIGINT. A second signal exits immediately with code 1. An uncaught exception
	 * or rejection is logged and exits with code 70, because the process's state is unknown and the journal
	 * makes an abrupt exit safe.
	 */
	handleSignals(): void;
}

export const STOP_DEADLINE_MS = 10_000;

/** @param options.explain converts a part's error into one that the operator can act on */
export function createLifecycle(options: {
	log: Logger;
	stopDeadlineMs?: number;
	explain?: (error: unknown) => unknown;
}): Lifecycle {
	const { log, stopDeadlineMs = STOP_DEADLINE_MS, explain = (error) => error } = options;
	return new OrderedLifecycle(log, stopDeadlineMs, explain);
}

class OrderedLifecycle implements Lifecycle {
	readonly stopped: Promise<ExitCode>;
	readonly #resolveStopped: (code: ExitCode) => void;
	readonly #log: Logger;
	readonly #stopDeadlineMs: number;
	readonly #explain: (error: unknown) => unknown;
	readonly #started: { name: string; part: Part }[] = [];
	#starting: Promise<unknown> = Promise.resolve();
	#stopping: Promise<ExitCode> | undefined;
	#ready = false;
	/** The first fatal error. One that interrupts the start-up must not pass for a request to stop. */
	#failure: unknown;
	readonly #failed = Promise.withResolvers<ExitCode>();

	constructor(log: Logger, stopDeadlineMs: number, explain: (error: unknown) => unknown) {
		this.#log = log;
		this.#explain = explain;
		this.#stopDeadlineMs = stopDeadlineMs;
		const { promise, resolve } = Promise.withResolvers<ExitCode>();
		this.stopped = promise;
		this.#resolveStopped = resolve;
	}

	get ready(): boolean {
		return this.#ready;
	}

	async start<Result>(startUp: (start: StartPart) => Promise<Result>): Promise<Result> {
		const result = await startUp((name, open) => this.#startPart(name, open));
		if (this.#stopping) throw this.#interrupted();
		this.#ready = true;
		return result;
	}

	async #startPart<Started extends Part>(
		name: string,
		open: () => Started | Promise<Started>,
	): Promise<Started> {
		if (this.#stopping) throw this.#interrupted();
		const opening = (async () => open())();
		// A shutdown that begins now waits for this part, and then stops it too.
		this.#starting = opening.catch(() => undefined);
		try {
			const part = await opening;
			this.#started.push({ name, part });
			this.#log.debug({ component: name }, "started");
			return part;
		} catch (cause) {
			const error = this.#explain(cause);
			this.#log.error({ ...reported(error), component: name }, "could not start");
			await this.#stopOnce(`${name} could not start`, exitCodeOf(error));
			throw error;
		}
	}

	stop(reason: string): Promise<ExitCode> {
		return this.#stopOnce(reason, EXIT.stopped);
	}

	fail(cause: unknown): Promise<ExitCode> {
		const error = this.#explain(cause);
		this.#log.fatal(reported(error), "the node cannot continue");
		this.#failure ??= error;
		this.#failed.resolve(exitCodeOf(error));
		return this.#stopOnce("an error", exitCodeOf(error));
	}

	handleSignals(): void {
		for (const signal of ["SIGTERM", "SIGINT"] as const) {
			process.on(signal, () => {
				if (this.#stopping) {
					this.#log.warn({ signal }, "second signal: exiting immediately");
					process.exit(EXIT.forced);
				}
				void this.stop(signal);
			});
		}
		process.on("uncaughtException", (error, origin) => {
			this.#log.fatal({ err: error, origin }, "uncaught error: exiting");
			process.exit(EXIT.internalError);
		});
	}

	#stopOnce(reason: string, code: ExitCode): Promise<ExitCode> {
		this.#stopping ??= this.#stopAll(reason, code);
		return this.#stopping;
	}

	async #stopAll(reason: string, asked: ExitCode): Promise<ExitCode> {
		const isOrderly = this.#ready && asked === EXIT.stopped;
		this.#ready = false;
		this.#log.info({ reason }, "stopping");
		// A node that cannot persist write-ahead records must not continue a round.
		const code = isOrderly ? await Promise.race([this.#drain(), this.#failed.promise]) : asked;
		let timer: NodeJS.Timeout | undefined;
		const deadline = new Promise<"late">((resolve) => {
			timer = setTimeout(() => resolve("late"), this.#stopDeadlineMs);
		});
		const outcome = await Promise.race([this.#stopStarted(), deadline]);
		clearTimeout(timer);
		if (outcome === "late") {
			this.#log.error(
				{ deadlineMs: this.#stopDeadlineMs, waitingFor: this.#started.at(-1)?.name },
				"shutdown deadline passed: giving up",
			);
		}
		const exitCode = code === EXIT.stopped && outcome !== "drained" ? EXIT.forced : code;
		this.#resolveStopped(exitCode);
		return exitCode;
	}

	async #drain(): Promise<ExitCode> {
		try {
			await Promise.all(this.#started.map(({ part }) => part.drain?.()));
			return EXIT.stopped;
		} catch (error) {
			this.#log.error({ err: error }, "could not drain");
			return EXIT.forced;
		}
	}

	async #stopStarted(): Promise<"drained" | "failed"> {
		await this.#starting;
		// Let `#startPart` register the part that has just started.
		await new Promise(setImmediate);
		let outcome: "drained" | "failed" = "drained";
		for (let component = this.#started.at(-1); component; component = this.#started.at(-1)) {
			try {
				await component.part.stop();
				this.#log.debug({ component: component.name }, "stopped");
			} catch (error) {
				outcome = "failed";
				this.#log.error({ err: error, component: component.name }, "could not stop cleanly");
			}
			this.#started.pop();
		}
		return outcome;
	}

	#interrupted(): unknown {
		return (
			this.#failure ?? new AlthingError("lifecycle.stopping", "The node was asked to stop during start-up.")
		);
	}
}

/** Returns the log fields for an error. Stack traces are logged only for bugs. */
function reported(error: unknown): object {
	if (!(error instanceof AlthingError) || exitCodeOf(error) === EXIT.internalError) return { err: error };
	return { code: error.code, reason: error.message };
}
