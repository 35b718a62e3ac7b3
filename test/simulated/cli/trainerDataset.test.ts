import { expect, it, onTestFinished, vi } from "vitest";

import { startCli } from "#test/node/cli/cli.ts";
import { startSimulatedHarness } from "./harness.ts";

it("says why a trainer's dataset has no columns", async () => {
	const harness = await startSimulatedHarness();
	onTestFinished(() => harness.stop());
	const { data } = harness.fakes.services;
	const digits = await data.show({ name: "digits" }, { caller: { role: "admin" } } as never);
	vi.spyOn(data, "show").mockResolvedValue({ ...digits, path: "trainer://mlp", features: 0, columns: [] });

	const { stdout } = await startCli(["data", "show", "digits", "--data-dir", harness.directory]).ended;
	expect(stdout).toContain("The trainer reads its own records");
	expect(stdout).not.toMatch(/^features|No columns/m);
});
