import { lstatSync, mkdirSync, statSync } from "node:fs";
import module from "node:module";
import { basename, join } from "node:path";

const FOLDER = ".compiled";

/**
 * Keeps what V8 compiles for the next start, that of worker threads too. Whoever can write the cache can run code as
 * the node, so it is not in the shared temporary folder, Node's default: it lies in the package, for its owner alone.
 * Other users, and a package that cannot be written, go without. `NODE_COMPILE_CACHE` names another place.
 * @param root the package's folder
 */
export function useCompileCache(root) {
	const named = process.env.NODE_COMPILE_CACHE;
	// One of this name was handed down by another package, as by a checkout to its build.
	if (named !== undefined && basename(named) !== FOLDER) return;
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
