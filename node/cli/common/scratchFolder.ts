/** A private temporary folder for copies of records, removed however the command ends. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/**
 * Runs `use` with a temporary folder. The folder is removed afterward, even if a closed pipe or a signal ends
 * the process first.
 */
export async function withScratchFolder<T>(use: (folder: string) => Promise<T>): Promise<T> {
	const folder = mkdtempSync(join(tmpdir(), "althing-rows-"));
	const remove = () => {
		rmSync(folder, { recursive: true, force: true });
		process.off("exit", remove);
		for (const signal of SIGNALS) process.off(signal, interrupt);
	};
	const interrupt = (signal: NodeJS.Signals) => {
		remove();
		process.kill(process.pid, signal);
	};
	process.on("exit", remove);
	for (const signal of SIGNALS) process.on(signal, interrupt);
	try {
		return await use(folder);
	} finally {
		remove();
	}
}
