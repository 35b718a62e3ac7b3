/** A seeded sample of the adversary sweep for every target. `npm run bench -- adversary` runs all of it. */
import { expect, test } from "vitest";
import { describeFinding, sweep } from "./harness/sweep.ts";
import { loadTarget, TARGET_NAMES } from "./harness/targets.ts";

test.each(TARGET_NAMES)(
	"%s keeps its invariants against cheating members",
	{ timeout: 300_000 },
	async (name) => {
		const target = await loadTarget(name);
		const { gaps, findings } = sweep(target, { sample: target.sampledRuns });
		expect([...gaps, ...findings.map((finding) => describeFinding(name, finding))]).toEqual([]);
	},
);
