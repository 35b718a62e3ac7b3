/**
 * Protects the calls during which a worker thread must not be terminated, because that would abort the process.
 * The add-ons of ONNX Runtime and DuckDB throw a C++ exception that nothing catches. V8 fails a check if the thread is
 * importing a module that depends on a top-level await.
 *
 * A thread and its owner share one word, which holds the number of calls in progress and a termination flag.
 */
import { getEnvironmentData, setEnvironmentData } from "node:worker_threads";

const KEY = "althing/uninterrupted";
const ENDING = 1 << 30;
const LOOK_MS = 50;
/** Undefined in a thread that is never terminated. */
const own = getEnvironmentData(KEY) as Int32Array | undefined;

/**
 * Keeps this thread alive until the call has settled. If the thread is already ending, the call is not made
 * and the promise never settles.
 * @param call must not wait for another uninterrupted call
 */
export async function uninterrupted<Result>(call: () => Promise<Result>): Promise<Result> {
	if (own === undefined) return await call();
	try {
		if (Atomics.add(own, 0, 1) < ENDING) return await call();
	} finally {
		if (Atomics.sub(own, 0, 1) > ENDING) Atomics.notify(own, 0);
	}
	return await new Promise<never>(() => {});
}

/** Like {@link uninterrupted}, for a long call. Its signal aborts when the thread is to end. */
export async function uninterruptedUntilEnding<Result>(
	call: (ending: AbortSignal) => Promise<Result>,
): Promise<Result> {
	const ending = new AbortController();
	const look = own && setInterval(() => Atomics.load(own, 0) >= ENDING && ending.abort(), LOOK_MS);
	try {
		return await uninterrupted(() => call(ending.signal));
	} finally {
		clearInterval(look);
	}
}

/** Tracks one thread's uninterrupted calls on behalf of the thread's owner. */
export class UninterruptedCalls {
	readonly #word = new Int32Array(new SharedArrayBuffer(4));

	/** @param start creates the thread */
	watch<Thread>(start: () => Thread): Thread {
		setEnvironmentData(KEY, this.#word);
		try {
			return start();
		} finally {
			setEnvironmentData(KEY, undefined);
		}
	}

	/** Blocks new calls and resolves once none is running. Never resolves if the thread dies during a call. */
	async end(): Promise<void> {
		Atomics.or(this.#word, 0, ENDING);
		for (let seen = Atomics.load(this.#word, 0); seen !== ENDING; seen = Atomics.load(this.#word, 0))
			await Atomics.waitAsync(this.#word, 0, seen).value;
	}
}
