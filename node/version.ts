/** The software's name and version, as reported to other members and by the RPC. */
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** Finds the package's manifest by walking up, because its relative location differs in a build. */
function manifestVersion(): string {
	let folder = import.meta.dirname;
	for (let depth = 0; depth < 4; depth++) {
		try {
			const manifest = JSON.parse(readFileSync(join(folder, "package.json"), "utf8")) as {
				name?: string;
				version?: string;
			};
			if (manifest.name === "althing") return manifest.version ?? "0.0.0";
		} catch {
			// Try the parent folder.
		}
		folder = dirname(folder);
	}
	return "0.0.0";
}

/** The version of this package, as its package.json states it. */
export const VERSION = manifestVersion();
export const SOFTWARE = `althing ${VERSION}`;
