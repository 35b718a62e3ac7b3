/** Replaces node/workers/builtScript.ts in tests with processes, because a built worker starts in half the time. */
import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { pathToFileURL } from "node:url";
import { BUILT } from "../scripts/builtPackage.ts";

/** Returns the built package's entry for a worker script of the node. Any other script runs from its source. */
export function builtScript(script: URL): URL {
	const built = join(BUILT, "dist", `${basename(script.pathname, ".ts")}.js`);
	const isOfNode = script.href.startsWith(new URL("../node/", import.meta.url).href);
	return isOfNode && existsSync(built) ? pathToFileURL(built) : script;
}
