/**
 * Sizes libuv's thread pool, on which DuckDB reads for every thread of the process. libuv fixes the size at the first
 * asynchronous file call, so this runs before the command line and the configuration are properly parsed.
 */
import { readFileSync } from "node:fs";
import { availableParallelism, homedir } from "node:os";
import { join } from "node:path";
import { commandOf } from "./commandLine.mjs";

/** For the node's own file calls, and for the passes of other jobs. */
const SPARE_THREADS = 8;

/** Sets `UV_THREADPOOL_SIZE` for a command that runs a node or a map worker, unless the operator has set it. */
export function sizeThreadPool(args, environment = process.env) {
	const { command, options } = commandOf(args);
	if (environment.UV_THREADPOOL_SIZE || !["start", "train", "map-worker"].includes(command)) return;

	// By default, there is at most one reader for each core.
	const readers =
		command === "map-worker" ? 1 : (configuredReaders(options, environment) ?? availableParallelism());
	environment.UV_THREADPOOL_SIZE = String(readers + SPARE_THREADS);
}

/** Returns `data.streaming.parallelFiles` if it is written plainly. The daemon warns if the pool is then too small. */
function configuredReaders(options, environment) {
	try {
		const directory = options["data-dir"] ?? environment.ALTHING_DATA_DIR ?? join(homedir(), ".althing");
		// Without its zero bytes, UTF-16 reads as ASCII.
		const text = readFileSync(options.config ?? join(directory, "node.yaml"), "latin1").replaceAll("\0", "");
		const [, count] = /\bparallelFiles["']?\s*:\s*(\d{1,3})\b/.exec(text.replace(/(?:^|\s)#.*/g, "")) ?? [];
		return Number(count) || undefined;
	} catch {
		return undefined;
	}
}
