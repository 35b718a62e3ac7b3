/** Prepares a process for simulations. It is loaded with `--import`, before any of the product's modules. */
import { enableCompileCache, registerHooks, syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { plantEdits } from "#scripts/mistakes/edits.ts";
import { BUGS } from "../planted/bugs.ts";
import { PLANT_VARIABLE } from "./command.ts";
import { simulateAsyncFiles } from "./disk/asyncFiles.ts";
import { orderOutsideFiles } from "./disk/orderedFiles.ts";
import { simulateSyncFiles } from "./disk/syncFiles.ts";
import { orderNativeWork } from "./system/nativeWork.ts";
import { simulateProcessObject } from "./system/processObject.ts";
import { keepHooksOutside, simulateRandomness } from "./system/randomness.ts";
import { simulateSockets } from "./system/sockets.ts";
import { simulateSurroundings } from "./system/surroundings.ts";
import { simulateThreads, THREAD_QUERY, wrapWorkerScript } from "./system/threads.ts";
import { simulateClocks, simulateTimers } from "./system/timers.ts";

/** Modules that are replaced, and for which importers. */
const REPLACED = [
	{ module: /\/libp2p\/index\.ts$/, importer: /^(?!.*\/test\/simulator\/)/, by: "./network/libp2p.ts" },
	{ module: /\/selfTests\.ts$/, importer: /^(?!.*\/test\/simulator\/)/, by: "./selfTests.ts" },
	{ module: /\/collectGarbage\.ts$/, importer: /^(?!.*\/test\/simulator\/)/, by: "./collectGarbage.ts" },
	{ module: /\/machines\.ts$/, importer: /\/test\/(?!simulator\/)/, by: "./machines.ts" },
	{ module: /\/randomWords\.ts$/, importer: /\/drawRows\.ts$/, by: "./system/processWords.ts" },
	{ module: /^level$/, importer: /\/node\/store\//, by: "./disk/level.ts" },
];

const bug = process.env[PLANT_VARIABLE];
if (bug !== undefined) plantEdits(bug, BUGS[bug]!.edits);

enableCompileCache(join(import.meta.dirname, "../../../reports/compiled"));
process.env.ORT_DISABLE_TELEMETRY = "1";
simulateTimers();
simulateClocks();
simulateRandomness();
keepHooksOutside();
simulateProcessObject();
simulateThreads();
simulateSockets();
simulateSyncFiles();
simulateAsyncFiles();
orderOutsideFiles();
simulateSurroundings();
orderNativeWork();
syncBuiltinESMExports();

registerHooks({
	resolve(specifier, context, next) {
		const replaced = REPLACED.find(
			({ module, importer }) => module.test(specifier) && importer.test(context.parentURL ?? ""),
		);
		return next(replaced === undefined ? specifier : new URL(replaced.by, import.meta.url).href, context);
	},
	// With this hook, Node.js also reads modules synchronously, so that `import()` ends within its event.
	load(url, context, next) {
		const loaded = next(url, context);
		if (!url.endsWith(THREAD_QUERY)) return loaded;
		return {
			format: "module",
			source: wrapWorkerScript(Buffer.from(loaded.source as Uint8Array).toString()),
		};
	},
});
