/** How many files of a folder this machine reads at once. */
import { availableParallelism, totalmem } from "node:os";
import type { NodeConfig } from "./schema.ts";

type Streaming = Pick<NodeConfig["data"]["streaming"], "parallelFiles" | "engineMemoryMiB">;

/** What a reader's thread takes besides its engine. */
const THREAD_MIB = 128;
/** The rest is for the node and its jobs. */
const READERS_SHARE = 0.75;
const LIBUV_DEFAULT_THREADS = 4;

/**
 * Returns `parallelFiles`. The default is one reader for each core, as far as the memory allows.
 * @param machine the free memory is of no use here, because a container counts its page cache as used
 */
export function readersOf(
	{ parallelFiles, engineMemoryMiB }: Streaming,
	machine = { cores: availableParallelism(), bytes: totalmem(), limitBytes: process.constrainedMemory() },
): number {
	const memoryMiB = Math.min(machine.bytes, machine.limitBytes || machine.bytes) / 2 ** 20;
	const fitting = Math.floor((READERS_SHARE * memoryMiB) / (engineMemoryMiB + THREAD_MIB));
	return parallelFiles ?? Math.max(1, Math.min(machine.cores, fitting));
}

/** Warns if the readers would fill libuv's pool, which bin/threadPool.mjs sizes for the `althing` command only. */
export function poolWarning(readers: number, environment = process.env): string | undefined {
	const threads = Number(environment.UV_THREADPOOL_SIZE || LIBUV_DEFAULT_THREADS);
	if (threads > readers) return undefined;
	return `the folder readers (${readers}) and the node's own file operations share ${threads} threads. Set UV_THREADPOOL_SIZE to ${readers + 8} before Node.js starts`;
}
