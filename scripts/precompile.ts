/**
 * Builds the testnet and fills its compile caches, because all five daemons would otherwise compile the same code. The
 * launcher and the daemons have different flags, and so a cache each. Both are filled at the same time.
 */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { SMALL_HEAP } from "../testnet/nodeFlags.ts";
import buildPackage, { BUILT } from "./builtPackage.ts";

/** V8 keeps a cache for each set of its flags, so this sets them as bin/start.mjs does. */
const LOAD_DAEMON = `
	(await import("./bin/memoryOptions.mjs")).applyMemoryOptions([]);
	(await import("./bin/compileCache.mjs")).useCompileCache(process.cwd());
	await import("./dist/althing.js");
	await import("./dist/index.js");`;

const runNode = (...args: string[]) => promisify(execFile)(process.execPath, args, { cwd: BUILT });

await buildPackage();
await Promise.all([
	runNode("bin/testnet.mjs", "--help"),
	runNode(...SMALL_HEAP, "--input-type=module", "--eval", LOAD_DAEMON),
]);
