/** Drives the trainings on files, each on a thread of its own, and keeps those that wait for their caller's answer. */
import { toHex } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import type { CallContext } from "../api/call.ts";
import type { Spent, StartedTraining, TrainingProgress } from "../api/jobs/trainings.ts";
import { NO_TIME_LIMIT_MS } from "../api/untimedMethods.ts";
import type { MethodName } from "../rpc/methods/index.ts";
import { describeError, restoreError } from "../workers/messages.ts";
import { createWorkerPool, type WorkerPool } from "../workers/workerPool.ts";
import type { FileHalt, FileTask } from "./fileWorker.ts";
import type { Outcome } from "./pipeline.ts";
import type { FileRequest, NodeSteps } from "./run.ts";
import { nothingSpent, withCost } from "./spending.ts";

/** Calls a method with the rights of a call's caller. */
export type CallOnBehalf = (context: CallContext, method: MethodName, params: unknown) => Promise<unknown>;

/** @param ended aborts when the run is over */
type StepsFor = (context: CallContext, ended: AbortSignal) => NodeSteps;
type OnStarted = (request: FileRequest, started: StartedTraining) => Promise<void>;

interface FileRun {
	readonly id: string;
	readonly request: FileRequest;
	/** Only this token may answer. */
	readonly tokenId: string;
	readonly thread: WorkerPool<FileTask, FileHalt>;
	readonly ending: AbortController;
	spent: Spent;
	/** Set while it waits for an answer. */
	expiry?: NodeJS.Timeout | undefined;
}

/** A run holds a thread and a file's tallies. */
export const MAX_FILE_RUNS = 8;
/** Long enough for a person to answer a question. */
const PAUSE_MS = 3_600_000;

export class FileRuns {
	readonly #call: CallOnBehalf;
	readonly #stepsFor: StepsFor;
	readonly #onStarted: OnStarted;
	readonly #runs = new Map<string, FileRun>();

	constructor(call: CallOnBehalf, stepsFor: StepsFor, onStarted: OnStarted) {
		this.#onStarted = onStarted;
		this.#call = call;
		this.#stepsFor = stepsFor;
	}

	get size(): number {
		return this.#runs.size;
	}

	/**
	 * Only an admin may call it, because the thread reads the path before it makes any call that a role could be refused.
	 * @throws AlthingError `train.busy`, and the training's errors, which state what it has spent
	 */
	async start(request: FileRequest, context: CallContext): Promise<TrainingProgress> {
		const { tokenId } = context.caller;
		if (this.#runs.size >= MAX_FILE_RUNS)
			throw new AlthingError(
				"train.busy",
				`The node is already preparing ${MAX_FILE_RUNS} training runs from files. Try again when one has started its job.`,
			);

		const thread = createWorkerPool<FileTask, FileHalt>({
			script: new URL("./fileWorker.ts", import.meta.url),
			threads: 1,
		});
		const run = {
			id: toHex(randomBytes(16)),
			request,
			tokenId,
			thread,
			ending: new AbortController(),
			spent: nothingSpent(),
		};
		this.#runs.set(run.id, run);
		return this.#advance(run, { kind: "start", request }, context);
	}

	/** @throws AlthingError `train.not_found`, `train.cancelled`, and as {@link start} */
	async continue(
		id: string,
		answer: "yes" | "no" | "cancel",
		context: CallContext,
	): Promise<TrainingProgress> {
		const run = this.#runs.get(id);
		if (run?.expiry === undefined || run.tokenId !== context.caller.tokenId)
			throw new AlthingError(
				"train.not_found",
				"This training request has expired, or is not yours. Requests expire after an hour, or when the node restarts. Start the training again.",
			);
		clearTimeout(run.expiry);
		run.expiry = undefined;

		if (answer !== "cancel") return this.#advance(run, { kind: "answer", value: answer === "yes" }, context);
		const cancelled = new AlthingError(
			"train.cancelled",
			"The training was cancelled before its job was submitted.",
		);
		return this.#advance(run, { kind: "refusal", error: describeError(cancelled) }, context);
	}

	/** Runs a training until it pauses or ends. A caller who leaves meanwhile ends it. */
	async #advance(run: FileRun, first: FileTask, context: CallContext): Promise<TrainingProgress> {
		const { stepwise, epsilon } = run.request;
		const unseen: string[] = [];
		try {
			for (let task = first; ;) {
				const halt = await run.thread.run(task, { signal: context.signal, timeoutMs: NO_TIME_LIMIT_MS });
				const { spent } = halt;
				run.spent = spent;

				if (halt.kind === "failed") throw restoreError(halt.error);
				if (halt.kind === "ended") {
					if (halt.outcome.started !== undefined) await this.#onStarted(run.request, halt.outcome.started);
					return { spent, ...withWarnings(halt.outcome, unseen) };
				}
				if (halt.kind === "call" || halt.kind === "node") task = await this.#answer(run, halt, context);
				else if (stepwise) {
					run.expiry = setTimeout(() => void this.#end(run), PAUSE_MS).unref();
					return { spent, paused: { run: run.id, step: halt.step } };
				} else {
					if ("warnings" in halt.step) unseen.push(...halt.step.warnings);
					// Nobody is asked, and a line that could be a record must not become public names.
					task = { kind: "answer", value: halt.step.kind !== "header" };
				}
			}
		} catch (error) {
			throw error instanceof AlthingError ? withCost(error, run.spent, epsilon) : error;
		} finally {
			if (run.expiry === undefined) await this.#end(run);
		}
	}

	async #answer(
		{ ending }: FileRun,
		halt: Extract<FileHalt, { kind: "call" | "node" }>,
		context: CallContext,
	): Promise<FileTask> {
		try {
			const value =
				halt.kind === "call"
					? await this.#call(context, halt.method, halt.params)
					: await Reflect.apply(this.#stepsFor(context, ending.signal)[halt.name], undefined, halt.inputs);
			return { kind: "answer", value };
		} catch (error) {
			if (!(error instanceof AlthingError)) throw error;
			return { kind: "refusal", error: describeError(error) };
		}
	}

	async #end({ id, thread, ending }: FileRun): Promise<void> {
		ending.abort();
		this.#runs.delete(id);
		await thread.stop();
	}
}

/** Adds the warnings of the steps that nobody was shown. */
function withWarnings({ started, proposed }: Outcome, unseen: readonly string[]): Outcome {
	const after = (others: readonly string[]) => [...new Set([...unseen, ...others])];
	if (proposed !== undefined) return { proposed: { ...proposed, notices: after(proposed.notices) } };
	return { started: { ...started!, plan: { ...started!.plan, warnings: after(started!.plan.warnings) } } };
}
