/** Runs a script in a process that is prepared for simulations. A test's own process cannot be, since it is shared. */
import { execFile } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

export const SIMULATOR_FLAGS = [
	"--disable-warning=ExperimentalWarning",
	// With the default heap sizes, collecting garbage takes much of the CPU time.
	"--max-semi-space-size=64",
	"--initial-old-space-size=512",
	// Otherwise every 64 MB of short-lived buffers cause a full collection.
	"--external-memory-accounted-in-global-limit",
	// The other core has its own simulation, so the collector's threads would only wait for each other.
	"--single-threaded-gc",
	// Every node start and command runs the same code again, which would otherwise be compiled again.
	"--no-flush-bytecode",
	"--import",
	join(import.meta.dirname, "prepare.ts"),
];

/** Names a folder from {@link createRoot}, through which successive processes share their founded federations. */
export const ROOT_VARIABLE = "ALTHING_SIMULATOR_ROOT";

/** Names the [bug](../planted/bugs.ts) that a prepared process plants in the product. */
export const PLANT_VARIABLE = "ALTHING_SIMULATOR_PLANT";

/** Creates a folder for the sites' disks, in memory if possible. It is removed when this process exits. */
export function createRoot(): string {
	const root = mkdtempSync(join(existsSync("/dev/shm") ? "/dev/shm" : tmpdir(), "althing-simulator-"));
	process.on("exit", () => rmSync(root, { recursive: true, force: true, maxRetries: 3 }));
	return root;
}

/** Resolves with the lines of JSON that the script prints. Rejects if it exits with an error. */
export async function runSimulator<Line>(script: string, ...args: string[]): Promise<Line[]> {
	const { stdout } = await promisify(execFile)(process.execPath, [...SIMULATOR_FLAGS, script, ...args], {
		maxBuffer: 2 ** 28,
	});
	return stdout.split("\n").flatMap((line) => (line === "" ? [] : [JSON.parse(line)]));
}
