/** Large vectors over slow links. */
import { expect, it } from "vitest";
import { vectorTimeMs } from "#protocols/aggregation/runtime/vectorTime.ts";
import { CohortSimulation } from "../cohortSimulation.ts";

it("gives phases the time that large vectors take, and small ones none", () => {
	expect(vectorTimeMs({ length: 1000, modulusBits: 16 }, 5)).toBe(1);
	expect(vectorTimeMs({ length: 25_000_000, modulusBits: 29 }, 5)).toBe(45_312);
});

it("waits for inputs that are on their way for longer than a phase lasts", () => {
	const length = 150_000;
	const phaseTimeoutMs = 200;
	const input = (index: number) => new Uint32Array(length).fill(index + 1);
	const cohort = new CohortSimulation({
		length,
		input,
		configure: (config) => ({ ...config, phaseTimeoutMs }),
	});
	const { simulation } = cohort;
	const lateMs = phaseTimeoutMs + 15;
	expect(vectorTimeMs({ length, modulusBits: cohort.modulusBits }, 5)).toBeGreaterThan(lateMs);
	cohort.provide = false;
	simulation.onOutput((peer, output) => {
		if (output.kind !== "input_wanted") return;
		const afterMs = peer === cohort.peer(3) ? lateMs : 0;
		simulation.at(simulation.nowMs + afterMs, () => cohort.provideInput(peer, output.iteration));
	});
	cohort.runUntilEnded();
	expect(cohort.released(0)?.survivors).toHaveLength(5);
	expect(cohort.released(0)?.sum[0]).toBe(15);
});
