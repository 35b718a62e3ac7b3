/** The prepared process that plays the scenarios which its parent sends. */
import { CHECKS } from "../checks/index.ts";
import { playScenario } from "./play.ts";
import type { Answer } from "./runner.ts";
import type { Scenario } from "./scenario.ts";

process.on("message", async (scenario: Scenario) => {
	const report = await playScenario(scenario, CHECKS);
	const { user, system } = process.cpuUsage();
	process.send?.({
		report,
		totalCpuMs: (user + system) / 1000,
		memoryBytes: process.memoryUsage.rss(),
	} satisfies Answer);
});
process.on("disconnect", () => process.exit());
