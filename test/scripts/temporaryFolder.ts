import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";

/** Creates a folder that is removed when the current test ends. Its name has a space and a letter outside ASCII. */
export function temporaryFolder(): string {
	const folder = mkdtempSync(join(tmpdir(), "althing é "));
	onTestFinished(() => rmSync(folder, { recursive: true }));
	return folder;
}
