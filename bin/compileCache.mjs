import { lstatSync, mkdirSync, statSync } from "node:fs";
import module from "node:module";
import { join } from "node:path";

/**
 * Keeps what V8 compiles for the next start, that of worker threads too. Whoever can write the cache can run code as
 * the node, so it is not in the shared temporary folder, Node's default: it lies in the package, for its owner alone.
 * Other users, and a package that cannot be written, go without. `NODE_COMPILE_CACHE` names another place.
 * @param root the package's folder
 */
export function useCompileCache(root) {
	if (process.env.NODE_COMPILE_CACHE !== undefined) return;
	const user = process.geteuid?.();
	const folder = join(root, ".compiled");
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
