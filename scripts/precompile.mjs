// Fills the compile cache of a built package with what every node loads. Without it, five nodes that start together
// all compile the same. Usage: `node scripts/precompile.mjs PACKAGE`.
import { readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { useCompileCache } from "../bin/compileCache.mjs";

const AT_EVERY_START = /\.start-|^(stream|testnet)\.fileSource-|^training\.workerTasks-/;

const root = resolve(process.argv[2]);
useCompileCache(root);
for (const name of readdirSync(join(root, "dist")))
	if (name.endsWith(".js") && AT_EVERY_START.test(name))
		await import(pathToFileURL(join(root, "dist", name)).href);
