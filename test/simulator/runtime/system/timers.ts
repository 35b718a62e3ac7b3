/** Gives each simulated process its own timers and clocks. */
import promised from "node:timers/promises";
import { currentProcess, intercept, type SimulatedProcess } from "./process.ts";

/** Lets the time move under code that polls with immediates. */
const IMMEDIATE_MS = 0.001;
const LONGEST_DELAY_MS = 2 ** 31 - 1;

class Timer {
	readonly #start: () => () => void;
	#cancel: () => void;
	#isCleared = false;

	constructor(process: SimulatedProcess, delayMs: number, callback: () => void, repeats = false) {
		this.#start = () =>
			process.after(delayMs, () => {
				if (repeats) this.#cancel = this.#start();
				callback();
			});
		this.#cancel = this.#start();
	}

	refresh(): this {
		this.#cancel();
		if (!this.#isCleared) this.#cancel = this.#start();
		return this;
	}

	close(): void {
		this.#isCleared = true;
		this.#cancel();
	}

	ref(): this {
		return this;
	}

	unref(): this {
		return this;
	}
}

/** Node.js replaces a delay that is out of range by 1 ms. */
function clampDelay(delayMs = 1): number {
	return delayMs >= 1 && delayMs <= LONGEST_DELAY_MS ? Math.trunc(delayMs) : 1;
}

function sleep<Value>(process: SimulatedProcess, delayMs: number, value: Value, signal?: AbortSignal) {
	return new Promise<Value>((resolve, reject) => {
		const cancel = process.after(delayMs, () => {
			signal?.removeEventListener("abort", abort);
			resolve(value);
		});
		function abort(): void {
			cancel();
			const error = new Error("The operation was aborted", { cause: signal?.reason });
			reject(Object.assign(error, { name: "AbortError", code: "ABORT_ERR" }));
		}
		if (signal?.aborted) abort();
		else signal?.addEventListener("abort", abort, { once: true });
	});
}

export function simulateTimers(): void {
	intercept(globalThis, "setTimeout", (process, callback, delayMs, ...given) => {
		return new Timer(process, clampDelay(delayMs), () => callback(...given));
	});
	intercept(globalThis, "setInterval", (process, callback, delayMs, ...given) => {
		return new Timer(process, clampDelay(delayMs), () => callback(...given), true);
	});
	intercept(globalThis, "setImmediate", (process, callback, ...given) => {
		return new Timer(process, IMMEDIATE_MS, () => callback(...given));
	});
	for (const name of ["clearTimeout", "clearInterval", "clearImmediate"] as const) {
		const real = globalThis[name] as (timer: unknown) => void;
		globalThis[name] = (timer: unknown) => (timer instanceof Timer ? timer.close() : real(timer));
	}
	intercept(promised, "setTimeout", (process, delayMs, value, options) =>
		sleep(process, clampDelay(delayMs), value, options?.signal),
	);
	intercept(promised, "setImmediate", (process, value, options) =>
		sleep(process, IMMEDIATE_MS, value, options?.signal),
	);
	intercept(AbortSignal, "timeout", (process, delayMs) => {
		const controller = new AbortController();
		process.after(clampDelay(delayMs), () =>
			controller.abort(new DOMException("The operation was aborted due to timeout", "TimeoutError")),
		);
		return controller.signal;
	});
}

export function simulateClocks(): void {
	intercept(performance, "now", (process) => process.nowMs());
	intercept(Date, "now", ({ host: { system, clockOffsetMs } }) =>
		Math.floor(system.epochMs + system.scheduler.readClock() + clockOffsetMs),
	);
	globalThis.Date = new Proxy(Date, {
		construct: (real, given, target) =>
			Reflect.construct(real, given.length === 0 && currentProcess() ? [real.now()] : given, target),
	});
	// Real processor times would make every run different.
	intercept(process, "cpuUsage", (simulated) => ({ user: Math.round(10 * simulated.nowMs()), system: 0 }));
	intercept(process, "threadCpuUsage", () => ({ user: 1000, system: 0 }));
}
