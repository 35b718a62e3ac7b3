/** Enables Node's compile cache in a folder that only the package's owner can write to. */
import { existsSync, lstatSync, mkdirSync, statSync } from "node:fs";
import module from "node:module";
import { basename, join } from "node:path";

const FOLDER = ".compiled";

/**
 * Caches compiled code for the next start, including that of worker threads. Anyone who can write to the
 * cache can run code as the node, so it is stored in the package, accessible to its owner only, and not in
 * Node's default, the shared temporary folder. Other users and read-only packages run without a cache.
 * So does the self-contained directory, whose files belong to a package manager and are never written to.
 * `NODE_COMPILE_CACHE` overrides the location.
 * @param root the package's folder
 */
export function useCompileCache(root) {
	const named = process.env.NODE_COMPILE_CACHE;
	// A path with this name was inherited from another package, such as a checkout that starts its build.
	if (named !== undefined && basename(named) !== FOLDER) return;
	if (existsSync(join(root, "runtime/node"))) return;
	const user = process.geteuid?.();
	const folder = join(root, FOLDER);
	try {
		if (statSync(root).uid !== user) return;
		mkdirSync(folder, { recursive: true, mode: 0o700 });
		const { uid, mode } = lstatSync(folder);
		if (uid !== user || (mode & 0o077) !== 0) return;
	} catch {
		return;
	}
	module.enableCompileCache(folder);
	process.env.NODE_COMPILE_CACHE = folder;
}
