import { expect, test } from "vitest";
import { JobSimulation } from "./jobSimulation.ts";

function beaconsOf(seed: number) {
	const job = new JobSimulation({ seed });
	job.run();
	return job.check().map(({ beacon }) => beacon);
}

test("a simulated job replays from its seed", () => {
	expect(beaconsOf(1)).toEqual(beaconsOf(1));
	expect(beaconsOf(1)).not.toEqual(beaconsOf(2));
});
