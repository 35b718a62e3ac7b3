/** Ends the nodes that a test has started in the background, which outlive their commands. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** Kills every node whose data directory is within a test's own folder. A node that has stopped has no lock file. */
export function killNodesIn(folder: string): void {
	for (const lock of globSync("**/daemon.lock", { cwd: folder })) {
		try {
			process.kill(JSON.parse(readFileSync(join(folder, lock), "utf8")).pid, "SIGKILL");
		} catch {
			// It has just ended.
		}
	}
}
