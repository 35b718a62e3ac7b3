/** Makes work on native threads end in a fixed order, and in no simulated time. */
import crypto from "node:crypto";
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import zlib from "node:zlib";
import { currentProcess, intercept } from "./process.ts";
import { awaitNative } from "./scheduler.ts";

/** Replaces a function that calls back by its synchronous form. */
function runInEvent<Target extends object>(
	target: Target,
	name: keyof Target,
	work: (...given: never[]) => unknown,
) {
	intercept(target, name, (process, ...given) => {
		const done = given.pop();
		process.later(0, () => work(...(given as never[]))).then((result) => done(null, result), done);
	});
}

/** The functions in which DuckDB resolves paths. */
const RUNS_SQL = /^(?:query|prepare|prepare_extracted_statement|execute_\w+|fetch_chunk)$/;
const realDirectory = process.cwd();
let callsElsewhere = 0;

/** Native code knows only the real working directory, so that is the command's own until the call has ended. */
function runInWorkingDirectory(call: () => Promise<unknown>): Promise<unknown> {
	const folder = process.cwd();
	if (folder === realDirectory || !existsSync(folder)) return call();
	process.chdir(folder);
	callsElsewhere++;
	return Promise.try(call).finally(() => {
		if (--callsElsewhere === 0) process.chdir(realDirectory);
	});
}

/** DuckDB has no synchronous calls. The clock waits for each one, and an event then hands over its result. */
function awaitDuckDb(): void {
	const require = createRequire(import.meta.url);
	const addon = require("@duckdb/node-bindings");
	const bindings: Record<string, unknown> = {};
	for (const name of Object.getOwnPropertyNames(addon)) {
		const value = addon[name];
		bindings[name] = value;
		if (typeof value !== "function") continue;
		bindings[name] = (...given: unknown[]) => {
			const call = () => value.apply(addon, given);
			const result = RUNS_SQL.test(name) ? runInWorkingDirectory(call) : call();
			const process = result instanceof Promise ? currentProcess() : undefined;
			if (process === undefined) return result;
			awaitNative(result).catch(() => {});
			return process.later(0, () => result);
		};
	}
	(require.cache[require.resolve("@duckdb/node-bindings")] as NodeJS.Module).exports = bindings;
}

/**
 * A zlib stream works on a native thread, and Node.js lists no request for it. On a busy machine, minutes of simulated
 * time would pass meanwhile.
 */
function runZlibStreamsInEvents(): void {
	const { _handle: sample } = zlib.createGunzip() as unknown as { _handle: object };
	const handles: Record<string, (...given: unknown[]) => void> = Object.getPrototypeOf(sample);
	const callbacks = new WeakMap<object, () => void>();
	const { init, writeSync } = handles;
	intercept(handles, "init", function (_, ...given) {
		callbacks.set(
			this,
			given.find((one) => typeof one === "function"),
		);
		return init!.apply(this, given);
	});
	intercept(handles, "write", function (process, ...given) {
		writeSync!.apply(this, given);
		process.after(0, () => callbacks.get(this)!.call(this));
	});
}

export function orderNativeWork(): void {
	runInEvent(zlib, "zstdCompress", zlib.zstdCompressSync);
	runInEvent(zlib, "zstdDecompress", zlib.zstdDecompressSync);
	// Commands such as `restore` choose the real cost, which would exceed that of a whole scenario.
	runInEvent(crypto, "argon2", (...[algorithm, options]: Parameters<typeof crypto.argon2Sync>) =>
		crypto.argon2Sync(algorithm, { ...options, memory: 8 * options.parallelism, passes: 1 }),
	);
	runZlibStreamsInEvents();
	awaitDuckDb();
	// A module that is being loaded is shared, so it must finish even if the process that asked for it ends.
	for (const name of ["compile", "instantiate"] as const) {
		const real = WebAssembly[name] as (...given: unknown[]) => Promise<unknown>;
		intercept(WebAssembly, name, (_, ...given) => awaitNative(real(...given)));
	}
}
