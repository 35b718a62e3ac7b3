import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { generateScenario } from "./scenarios/generate.ts";
import { isFault, STEP_KINDS } from "./scenarios/kinds.ts";
import { compareRuns, describeReport } from "./scenarios/report.ts";
import { Runner } from "./scenarios/runner.ts";
import type { Scenario } from "./scenarios/scenario.ts";
import { shrinkScenario } from "./scenarios/shrink.ts";

const REGRESSIONS = join(import.meta.dirname, "regressions");
const TIMEOUT_MS = 600_000;

function listSeeds(first: number, last: number): number[] {
	return Array.from({ length: last - first + 1 }, (_, index) => first + index);
}

describe("the generator", () => {
	const scenarios = listSeeds(1, 1000).map((seed) => generateScenario(seed));

	it("uses every kind of step and every size, and leaves some faults unrepaired", () => {
		const steps = scenarios.flatMap((scenario) => scenario.steps);
		expect(new Set(steps.map(({ kind }) => kind))).toEqual(new Set(STEP_KINDS));
		expect(new Set(scenarios.map(({ members }) => members))).toEqual(new Set(listSeeds(2, 7)));
		expect(new Set(steps.filter(isFault).map(({ forMs }) => forMs === undefined)).size).toBe(2);
	});

	it("gives a seed the same scenario each time", () => {
		expect(generateScenario(1)).toEqual(scenarios[0]);
	});

	it("obeys restrictions", () => {
		for (const seed of listSeeds(1, 50)) {
			const { members, steps } = generateScenario(seed, { with: ["cut"], without: ["train"], members: 5 });
			const kinds = steps.map(({ kind }) => kind);
			expect([members, kinds.includes("cut"), kinds.includes("train")]).toEqual([5, true, false]);
		}
	});
});

describe("shrinking", () => {
	const large: Scenario = {
		seed: 1,
		members: 5,
		charter: "default",
		steps: [
			{ kind: "backUp", site: 0 },
			{ kind: "train", site: 3, label: 1, dataset: "patients", rounds: 5 },
			{ kind: "pause", site: 1, forMs: 1000 },
			{ kind: "cut", site: 4, other: 3, how: "drop", forMs: 1000, afterPackets: 9 },
			{ kind: "leave", site: 2 },
		],
	};
	const stillFails = async ({ steps }: Scenario) =>
		["train", "cut"].every((needed) => steps.some(({ kind }) => kind === needed));

	it("keeps only the steps, members and parameters that the failure needs", async () => {
		const { members, steps } = await shrinkScenario(large, stillFails, 100);
		expect(members).toBe(3);
		expect(steps).toEqual([
			{ kind: "train", site: 1, label: 1, dataset: "patients", rounds: 1 },
			{ kind: "cut", site: 2, other: 1, how: "drop" },
		]);
	});

	it("stops after the given number of runs", async () => {
		let runs = 0;
		expect(await shrinkScenario(large, async () => ++runs < 0, 3)).toBe(large);
		expect(runs).toBe(3);
	});
});

describe("scenarios", { tags: ["slow"], timeout: TIMEOUT_MS }, () => {
	let runner: Runner | undefined;
	afterAll(() => runner?.close());

	async function expectPassed(scenario: Scenario, flags: string) {
		runner ??= new Runner();
		const report = await runner.play(scenario);
		expect(report.failures, `${describeReport(report)}\nnpm run simulate -- ${flags}\n`).toEqual([]);
		return report;
	}

	it.for(listSeeds(1, 4))("seed %i passes among three members", { tags: ["supplement"] }, async (seed) => {
		await expectPassed(generateScenario(seed, { members: 3 }), `--seed ${seed} --members 3`);
	});

	it.for(listSeeds(5, 25))("seed %i passes", async (seed) => {
		await expectPassed(generateScenario(seed), `--seed ${seed}`);
	});

	it.for(readdirSync(REGRESSIONS))("%s passes, and replays exactly", async (name) => {
		const path = join(REGRESSIONS, name);
		const play = () => expectPassed(JSON.parse(readFileSync(path, "utf8")), `--file ${path}`);
		expect(compareRuns(await play(), await play())).toBe("exact");
	});

	it("reports a scenario that does not end in time", async () => {
		const { failures } = await new Runner(1).play(generateScenario(1));
		expect(failures).toMatchObject([{ check: "simulator", code: "hung" }]);
	});
});
