/**
 * A small pool of worker threads for everything that would hold up the event loop for more
 * than about 5 ms: training, mask expansion, share checks, hashing of big vectors.
 *
 *     const pool = createWorkerPool<Task, Result>({ script: new URL("./taskWorker.ts", import.meta.url), threads: 2 });
 *     const result = await pool.run(task, { group: jobId, timeoutMs: 60_000, transfer: [task.input.buffer] });
 *
 * The script answers through `serveTasks` (serveTasks.ts). Scripts are TypeScript run by
 * Node's type stripping, or their compiled form.
 */
import { type Transferable, Worker } from "node:worker_threads";
import { AlthingError } from "../../crypto/error.ts";
import { UninterruptedCalls } from "../../src/uninterrupted.ts";
import { builtScript } from "./builtScript.ts";
import { FairQueue, type Served } from "./fairQueue.ts";
import { NOTICE, type ReplyMessage, restoreError, type TaskMessage } from "./messages.ts";

interface RunOptions {
	/**
	 * Groups, such as jobs, share thread time evenly (see FairQueue). By default all tasks are in one group.
	 */
	readonly group?: string;
	/** Measured from the start of the computation, excluding the wait. Default: {@link DEFAULT_TIMEOUT_MS}. */
	readonly timeoutMs?: number;
	/** Buffers to transfer instead of copying. The caller cannot use them afterward. */
	readonly transfer?: readonly Transferable[];
	/** Removes a waiting task from the queue, or terminates the worker that runs it. */
	readonly signal?: AbortSignal;
	/** Called with the task's waiting and running time when it leaves its thread, whatever the outcome. */
	readonly onMeasured?: (times: TaskTimes) => void;
}

export interface TaskTimes {
	readonly waitedMs: number;
	readonly ranMs: number;
}

export interface WorkerPool<Task, Result> extends AsyncDisposable {
	/**
	 * Runs a task on a free worker. Rejects with the task's own error, or with
	 * `workers.crashed` (the thread died), `workers.timeout`, `workers.memory`, `workers.queue_full`,
	 * `workers.aborted`, `workers.stopped`, `workers.not_transferable`.
	 */
	run(task: Task, options?: RunOptions): Promise<Result>;
	/** Returns the number of waiting and running tasks. */
	load(): { readonly waiting: number; readonly running: number };
	/** Sends a notification to every started thread immediately, bypassing the queue. Replies are ignored. */
	tell(notice: Task): void;
	/** Terminates all workers. Waiting and running tasks reject with `workers.stopped`. */
	stop(): Promise<void>;
}

export interface WorkerPoolOptions {
	readonly script: URL;
	/** The number of threads, at least 1. Each starts with its first task. */
	readonly threads: number;
	/**
	 * The memory limit per thread, for objects and buffers, in MiB. A thread that stays above it is terminated.
	 * Memory allocated by native libraries is not counted. Default: no limit.
	 */
	readonly maximumMemoryMiB?: number;
	/**
	 * The size limit of a thread's young generation, which excludes typed arrays. V8's default is up to 192
	 * MiB. Starting Node.js with `--max-semi-space-size` overrides it.
	 */
	readonly youngGenerationMiB?: number;
	/** The maximum number of waiting tasks per group. Further tasks of that group are refused. */
	readonly maximumWaiting?: number;
	/**
	 * Decides whether a thread that has been idle for {@link IDLE_MS} may exit and free its memory. By default,
	 * threads keep running and keep their state.
	 */
	readonly mayEndIdle?: () => boolean;
	/** Default `performance.now`. */
	readonly nowMs?: () => number;
	/** Passed to each worker as its `workerData`. */
	readonly workerData?: unknown;
}

const DEFAULT_TIMEOUT_MS = 300_000;
/** A timeout is counted in steps, so that a suspension of the process or machine uses up only one of them. */
const DEADLINE_STEPS = 10;
const IDLE_MS = 20_000;
const DEFAULT_MAXIMUM_WAITING = 1024;
/**
 * The interval between memory checks, and how many in a row must exceed the limit. A single reading may be
 * mostly garbage.
 */
const MEMORY_LOOK_MS = 250;
const MEMORY_LOOKS = 4;
/**
 * V8's heap limit, as a multiple of ours. Reaching V8's limit can abort the whole process, so our check must
 * fire first.
 */
const HEAP_ROOM = 2;
const MiB = 2 ** 20;
/** Node's error code for a thread that exceeds its heap limit. */
const OUT_OF_MEMORY = "ERR_WORKER_OUT_OF_MEMORY";
/** A script that is still loading after this time is terminated anyway. */
const LONGEST_LOAD_MS = 10_000;

export function createWorkerPool<Task, Result>(options: WorkerPoolOptions): WorkerPool<Task, Result> {
	if (!Number.isInteger(options.threads) || options.threads < 1) {
		throw new AlthingError(
			"workers.bad_threads",
			`A worker pool requires at least one thread, not ${options.threads}.`,
		);
	}
	return new ThreadPool<Task, Result>(options);
}

interface Job<Task, Result> {
	readonly id: number;
	readonly task: Task;
	readonly group: string;
	readonly timeoutMs: number;
	readonly transfer: readonly Transferable[];
	readonly resolve: (result: Result) => void;
	readonly reject: (error: Error) => void;
	readonly queuedAtMs: number;
	readonly onMeasured: ((times: TaskTimes) => void) | undefined;
}

/** A thread's current task. */
interface Running<Task, Result> {
	readonly job: Job<Task, Result>;
	readonly settle: (cost: number) => void;
	readonly sinceMs: number;
}

interface Thread<Task, Result> {
	readonly worker: Worker;
	readonly loaded: Promise<unknown>;
	readonly exited: Promise<unknown>;
	readonly calls: UninterruptedCalls;
	running: Running<Task, Result> | undefined;
	deadline: NodeJS.Timeout | undefined;
	memoryWatch: NodeJS.Timeout | undefined;
	idleWatch: NodeJS.Timeout | undefined;
}

class ThreadPool<Task, Result> implements WorkerPool<Task, Result> {
	readonly #options: WorkerPoolOptions;
	readonly #threads = new Set<Thread<Task, Result>>();
	/** Pending terminations of removed threads. */
	readonly #ending = new Set<Promise<void>>();
	readonly #waiting = new FairQueue<Job<Task, Result>>();
	#nextId = 1;
	#stopped = false;

	constructor(options: WorkerPoolOptions) {
		this.#options = options;
	}

	run(task: Task, options: RunOptions = {}): Promise<Result> {
		const maximumWaiting = this.#options.maximumWaiting ?? DEFAULT_MAXIMUM_WAITING;
		if (this.#stopped) return Promise.reject(stopped());
		if (options.signal?.aborted) return Promise.reject(aborted());
		const group = options.group ?? "";
		if (this.#waiting.waiting(group) >= maximumWaiting) {
			return Promise.reject(
				new AlthingError(
					"workers.queue_full",
					`The worker queue already holds ${maximumWaiting} tasks of this kind. Try again later.`,
					{ maximumWaiting, group },
				),
			);
		}
		return new Promise<Result>((resolve, reject) => {
			const { signal } = options;
			const job: Job<Task, Result> = {
				id: this.#nextId++,
				task,
				group,
				timeoutMs: options.timeoutMs ?? DEFAULT_TIMEOUT_MS,
				transfer: options.transfer ?? [],
				queuedAtMs: this.#nowMs(),
				onMeasured: options.onMeasured,
				resolve: (result) => {
					signal?.removeEventListener("abort", abort);
					resolve(result);
				},
				reject: (error) => {
					signal?.removeEventListener("abort", abort);
					reject(error);
				},
			};
			const abort = () => this.#abort(job);
			signal?.addEventListener("abort", abort);
			this.#waiting.push(job.group, job);
			this.#assign();
		});
	}

	load(): { waiting: number; running: number } {
		let running = 0;
		for (const thread of this.#threads) if (thread.running) running += 1;
		return { waiting: this.#waiting.length, running };
	}

	tell(notice: Task): void {
		for (const { worker } of this.#threads)
			worker.postMessage({ id: NOTICE, task: notice } satisfies TaskMessage);
	}

	async stop(): Promise<void> {
		this.#stopped = true;
		for (let next = this.#waiting.shift(); next; next = this.#waiting.shift()) next.item.reject(stopped());
		for (const thread of this.#threads) this.#end(thread, stopped());
		await Promise.all(this.#ending);
	}

	[Symbol.asyncDispose] = this.stop;

	/** Gives waiting jobs to idle threads, starting threads up to the limit. */
	#assign(): void {
		while (this.#waiting.length > 0) {
			const thread = this.#idleThread();
			if (thread === undefined) return;
			const next = this.#waiting.shift();
			if (next !== undefined) this.#begin(thread, next);
		}
	}

	#idleThread(): Thread<Task, Result> | undefined {
		for (const thread of this.#threads) if (thread.running === undefined) return thread;
		return this.#threads.size < this.#options.threads ? this.#startThread() : undefined;
	}

	#startThread(): Thread<Task, Result> {
		const { script, workerData, maximumMemoryMiB, youngGenerationMiB, mayEndIdle } = this.#options;
		const resourceLimits = {
			maxYoungGenerationSizeMb: youngGenerationMiB,
			maxOldGenerationSizeMb: maximumMemoryMiB && HEAP_ROOM * maximumMemoryMiB,
		};
		const calls = new UninterruptedCalls();
		const worker = calls.watch(() => new Worker(builtScript(script), { workerData, resourceLimits }));
		const thread: Thread<Task, Result> = {
			worker,
			calls,
			exited: new Promise((resolve) => worker.once("exit", resolve)),
			loaded: new Promise((resolve) => {
				worker.once("message", resolve);
				setTimeout(resolve, LONGEST_LOAD_MS).unref();
			}),
			running: undefined,
			deadline: undefined,
			memoryWatch: undefined,
			idleWatch:
				mayEndIdle &&
				setInterval(() => {
					if (thread.running === undefined && mayEndIdle()) this.#end(thread, stopped());
				}, IDLE_MS).unref(),
		};
		this.#threads.add(thread);
		worker.on("message", (reply: ReplyMessage) => this.#finish(thread, reply));
		worker.on("error", (cause) => {
			const outOfMemory = cause instanceof Error && "code" in cause && cause.code === OUT_OF_MEMORY;
			const error = outOfMemory ? this.#tooMuchMemory(thread) : crashed("it threw outside a task", cause);
			this.#end(thread, error);
		});
		worker.on("messageerror", (cause) => {
			this.#end(thread, crashed("its reply could not be read", cause));
		});
		worker.on("exit", (exitCode) => {
			this.#end(thread, crashed(`it exited with code ${exitCode}`));
		});
		// An idle pool does not keep the process alive.
		worker.unref();
		return thread;
	}

	#begin(thread: Thread<Task, Result>, { item: job, settle }: Served<Job<Task, Result>>): void {
		try {
			thread.worker.postMessage({ id: job.id, task: job.task } satisfies TaskMessage, [...job.transfer]);
		} catch (cause) {
			settle(0);
			job.reject(
				new AlthingError(
					"workers.not_transferable",
					"The task cannot be sent to a worker. The node's log has the details.",
					{},
					{ cause },
				),
			);
			return;
		}
		thread.running = { job, settle, sinceMs: this.#nowMs() };
		thread.worker.ref();
		// A computation cannot be interrupted, so a timeout terminates the thread.
		let stepsLeft = DEADLINE_STEPS;
		thread.deadline = setInterval(() => {
			if (--stepsLeft > 0) return;
			this.#end(
				thread,
				new AlthingError(
					"workers.timeout",
					`A worker task took longer than ${job.timeoutMs} ms and was terminated.`,
					{
						timeoutMs: job.timeoutMs,
						group: job.group,
					},
				),
			);
		}, job.timeoutMs / DEADLINE_STEPS);
		this.#watchMemory(thread);
	}

	/** Terminates the thread if its memory stays above the limit. */
	#watchMemory(thread: Thread<Task, Result>): void {
		const { maximumMemoryMiB } = this.#options;
		if (maximumMemoryMiB === undefined) return;
		const { running } = thread;
		let above = 0;
		let looking = false;
		const look = async () => {
			looking = true;
			const { total_heap_size, external_memory } = await thread.worker.getHeapStatistics();
			looking = false;
			if (thread.running !== running) return;
			above = total_heap_size + external_memory > maximumMemoryMiB * MiB ? above + 1 : 0;
			if (above >= MEMORY_LOOKS) this.#end(thread, this.#tooMuchMemory(thread));
		};
		thread.memoryWatch = setInterval(() => {
			// A thread that is starting or exiting has no heap statistics.
			if (!looking)
				look().catch(() => {
					looking = false;
				});
		}, MEMORY_LOOK_MS).unref();
	}

	#tooMuchMemory({ running }: Thread<Task, Result>): AlthingError {
		const { maximumMemoryMiB } = this.#options;
		return new AlthingError(
			"workers.memory",
			`A worker task exceeded the limit of ${maximumMemoryMiB} MiB per thread and was terminated.`,
			{ maximumMemoryMiB, ...(running === undefined ? {} : { group: running.job.group }) },
		);
	}

	#finish(thread: Thread<Task, Result>, reply: ReplyMessage): void {
		const job = thread.running?.job;
		if (job === undefined || job.id !== reply.id) return;
		this.#leave(thread);
		thread.worker.unref();
		thread.idleWatch?.refresh();
		if ("error" in reply) job.reject(restoreError(reply.error));
		else job.resolve(reply.result as Result);
		this.#assign();
	}

	/** Removes a thread and rejects its task. A new thread starts if tasks are waiting. */
	#end(thread: Thread<Task, Result>, error: AlthingError): void {
		if (!this.#threads.delete(thread)) return;
		clearInterval(thread.idleWatch);
		const job = thread.running?.job;
		this.#leave(thread);
		job?.reject(error);
		if (!this.#stopped) this.#assign();
		const ending = terminate(thread).finally(() => this.#ending.delete(ending));
		this.#ending.add(ending);
	}

	/** Clears the thread's task, if any, and charges its group for the time. */
	#leave(thread: Thread<Task, Result>): void {
		clearInterval(thread.deadline);
		clearInterval(thread.memoryWatch);
		const { running } = thread;
		thread.running = undefined;
		if (running === undefined) return;
		const { job, settle, sinceMs } = running;
		const ranMs = this.#nowMs() - sinceMs;
		settle(ranMs);
		job.onMeasured?.({ waitedMs: sinceMs - job.queuedAtMs, ranMs });
	}

	#nowMs(): number {
		return (this.#options.nowMs ?? performance.now.bind(performance))();
	}

	#abort(job: Job<Task, Result>): void {
		if (this.#waiting.remove(job.group, job)) {
			job.reject(aborted());
			return;
		}
		for (const thread of this.#threads) if (thread.running?.job === job) this.#end(thread, aborted());
	}
}

/**
 * Waits for a safe moment: terminating a thread while it loads modules or runs native code can abort the
 * process.
 */
async function terminate<Task, Result>({
	worker,
	loaded,
	exited,
	calls,
}: Thread<Task, Result>): Promise<void> {
	worker.ref();
	await Promise.race([exited, loaded.then(() => calls.end())]);
	await worker.terminate();
}

function crashed(how: string, cause?: unknown): AlthingError {
	return new AlthingError(
		"workers.crashed",
		`The worker running this task crashed: ${how}. The task did not finish, and a new worker will handle later tasks.`,
		{},
		{ cause },
	);
}

function stopped(): AlthingError {
	return new AlthingError("workers.stopped", "The worker pool has stopped, so the task did not finish.");
}

function aborted(): AlthingError {
	return new AlthingError("workers.aborted", "The task was aborted by its caller.");
}
