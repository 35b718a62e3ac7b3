import { join } from "node:path";
import { expect, it } from "vitest";
import { runSimulator } from "./runtime/command.ts";

// Spec: RND-13
it("a query waits for as many members as its sum needs", { tags: ["slow"], timeout: 120_000 }, async () => {
	const states = await runSimulator(join(import.meta.dirname, "runtimeCases/statedSurvivors.ts"));
	expect(states).toEqual(["proposed", "completed"]);
});
