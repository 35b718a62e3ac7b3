import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { runSimulator } from "./runtime/command.ts";
import { CASE_NAMES } from "./runtimeCases/names.ts";

const TIMEOUT_MS = 300_000;

describe("the simulator's runtime", { tags: ["slow"], timeout: TIMEOUT_MS }, () => {
	// One process runs all cases, which also shows that scenarios do not disturb each other.
	let reports: Promise<{ name: string; error?: string }[]> | undefined;

	it.each(CASE_NAMES)("%s", async (name) => {
		reports ??= runSimulator(join(import.meta.dirname, "runtimeCases/main.ts"));
		const report = (await reports).find((found) => found.name === name);
		expect(report).toBeDefined();
		expect(report?.error).toBeUndefined();
	});
});
