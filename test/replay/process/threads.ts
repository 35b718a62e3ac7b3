/** Runs the nodes' worker scripts on this thread, where the recorder is. Messages are still cloned and transferred. */
import { AsyncLocalStorage } from "node:async_hooks";
import { EventEmitter } from "node:events";
import threads, { MessageChannel, MessagePort, type Transferable } from "node:worker_threads";

const threadContext = new AsyncLocalStorage<InlineWorker>();
let started = 0;

class InlineWorker extends EventEmitter {
	readonly inside: MessagePort;
	readonly data: MessagePort | undefined;
	readonly #outside: MessagePort;
	#hasEnded = false;

	constructor(script: URL, { workerData }: { readonly workerData?: unknown } = {}) {
		super();
		this.data = workerData instanceof MessagePort ? workerData : undefined;
		const { port1, port2 } = new MessageChannel();
		[this.inside, this.#outside] = [port1, port2];
		port2.on("message", (message) => this.emit("message", message));
		// The query gives each worker its own top-level state.
		threadContext
			.run(this, () => import(`${script.href}?thread=${started++}`))
			.catch((error) => this.emit("error", error));
	}

	postMessage(message: unknown, transfer: Transferable[] = []): void {
		this.#outside.postMessage(message, transfer);
	}

	ref(): void {}

	unref(): void {}

	async getHeapStatistics(): Promise<{ used_heap_size: number; external_memory: number }> {
		return { used_heap_size: 0, external_memory: 0 };
	}

	async terminate(): Promise<void> {
		if (this.#hasEnded) return;
		this.#hasEnded = true;
		this.inside.close();
		this.data?.close();
		await new Promise((closed) => this.#outside.once("close", closed));
		this.emit("exit", 0);
	}
}

/** Stands for a port of whichever worker uses it. */
function portOfWorker(name: "inside" | "data") {
	const port = () => threadContext.getStore()?.[name];
	return {
		on: (event: "message", listener: (message: unknown) => void) =>
			port()?.on(event, AsyncLocalStorage.bind(listener)),
		postMessage: (message: unknown, transfer: Transferable[] = []) => port()?.postMessage(message, transfer),
	};
}

export function runWorkersInline(): void {
	Object.assign(threads, {
		Worker: InlineWorker,
		parentPort: portOfWorker("inside"),
		workerData: portOfWorker("data"),
	});
	const exit = process.exit.bind(process);
	process.exit = (code) => {
		const worker = threadContext.getStore();
		return worker === undefined || code !== 0 ? exit(code) : (void worker.terminate() as never);
	};
}
