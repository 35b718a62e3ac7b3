/** Runs worker scripts as simulated threads. Their tasks take simulated time, and messages are still cloned. */
import { EventEmitter } from "node:events";
import { stripTypeScriptTypes } from "node:module";
import { basename } from "node:path";
import threads, { type Transferable } from "node:worker_threads";
import { currentProcess, SimulatedProcess } from "./process.ts";

/** The query with which a script is imported as a function. */
export const THREAD_QUERY = "?thread";
const START_MS = 20;

/**
 * Wraps a worker script's statements in a function, so that each thread has its own top-level state. Importing the script
 * again for each thread would leak, because Node.js never frees a module.
 */
export function wrapWorkerScript(source: string): string {
	const code = stripTypeScriptTypes(source);
	const last = [...code.matchAll(/^import\b[^;]*;/gm)].at(-1);
	const end = last === undefined ? 0 : last.index + last[0].length;
	return `${code.slice(0, end)}export default async (workerData) => {${code.slice(end)}\n};`;
}

/** One end of a channel. It keeps messages until it has a listener, and delivers them in the listener's thread. */
class Port {
	other: Port | undefined;
	readonly #waiting: (() => void)[] = [];
	#deliver: ((message: unknown, delayMs: number) => void) | undefined;

	on(event: string, listener: (message: unknown) => void): this {
		const owner = currentProcess() as SimulatedProcess;
		if (event !== "message") return this;
		this.#deliver = (message, delayMs) => owner.after(delayMs, () => listener(message));
		for (const deliver of this.#waiting.splice(0)) deliver();
		return this;
	}

	postMessage(message: unknown, transfer: Transferable[] = [], delayMs = 0): void {
		const other = this.other as Port;
		const buffers = transfer.filter((one) => !(one instanceof Port));
		const copy = structuredClone(message, { transfer: buffers as never });
		const cloned = buffers.length < transfer.length ? restorePorts(copy, message) : copy;
		const deliver = () => other.#deliver?.(cloned, delayMs);
		if (other.#deliver === undefined) other.#waiting.push(deliver);
		else deliver();
	}

	ref(): void {}

	unref(): void {}

	close(): void {
		this.#deliver = () => {};
	}
}

/** Puts the ports in a message's plain objects back into its clone. */
function restorePorts(clone: unknown, original: unknown): unknown {
	if (original instanceof Port) return original;
	if (Object(original).constructor !== Object || original == null) return clone;
	const fields = Object.entries(clone as object);
	return Object.fromEntries(fields.map(([key, value]) => [key, restorePorts(value, Object(original)[key])]));
}

class Channel {
	readonly port1 = new Port();
	readonly port2 = new Port();

	constructor() {
		this.port1.other = this.port2;
		this.port2.other = this.port1;
	}
}

const parentPorts = new WeakMap<SimulatedProcess, Port>();

class SimulatedWorker extends EventEmitter {
	readonly #script: string;
	readonly #thread: SimulatedProcess;
	readonly #channel = new Channel();

	constructor(script: URL, { workerData }: { readonly workerData?: unknown } = {}) {
		super();
		const owner = currentProcess() as SimulatedProcess;
		const thread = new SimulatedProcess(owner.host, owner);
		this.#script = basename(script.pathname, ".ts");
		this.#thread = thread;
		parentPorts.set(thread, this.#channel.port2);
		this.#channel.port1.on("message", (message) => this.emit("message", message));

		thread.onEnd((exit) => owner.after(0, () => this.emit("exit", exit)));
		thread.onUncaught = (error) => {
			owner.after(0, () => this.emit("error", error));
			thread.end(1);
		};
		const data = workerData instanceof Port ? workerData : structuredClone(workerData);
		thread.after(START_MS, async () => {
			const { default: runScript } = await import(script.href + THREAD_QUERY);
			await runScript(data);
		});
	}

	postMessage(message: { readonly task: unknown }, transfer?: Transferable[]): void {
		const delayMs = this.#thread.host.timeTask({ script: this.#script, task: message.task });
		this.#channel.port1.postMessage(message, transfer, delayMs);
	}

	ref(): void {}

	unref(): void {}

	async getHeapStatistics(): Promise<{ total_heap_size: number; external_memory: number }> {
		return { total_heap_size: 0, external_memory: 0 };
	}

	async terminate(): Promise<void> {
		this.#thread.end(1);
	}
}

export function simulateThreads(): void {
	const findParentPort = () => parentPorts.get(currentProcess() as SimulatedProcess) as Port;
	const parentPort = {
		on: (event: string, listener: (message: unknown) => void) => findParentPort().on(event, listener),
		postMessage(message: unknown, transfer?: Transferable[]) {
			if (currentProcess()?.isAlive) findParentPort().postMessage(message, transfer);
		},
	};
	Object.assign(threads, { Worker: SimulatedWorker, MessageChannel: Channel, parentPort });
	// A simulated thread may end at any moment, so it needs no word for uninterrupted calls.
	threads.setEnvironmentData = () => {};
}
