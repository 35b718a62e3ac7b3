/** Fills the compile cache of the testnet's daemons once, because all five would otherwise compile the same code. */
import { execFileSync } from "node:child_process";
import { SMALL_HEAP } from "../testnet/daemon.ts";
import { BUILT } from "./builtPackage.ts";

/** V8 keeps a cache for each set of its flags, so this sets them as bin/start.mjs does. */
const LOAD_DAEMON = `
	(await import("./bin/memoryOptions.mjs")).applyMemoryOptions([]);
	(await import("./dist/compilerFault.js")).avoidCompilerFault();
	(await import("./bin/compileCache.mjs")).useCompileCache(process.cwd());
	await import("./dist/althing.js");
	await import("./dist/index.js");`;

execFileSync(process.execPath, [...SMALL_HEAP, "--input-type=module", "--eval", LOAD_DAEMON], { cwd: BUILT });
