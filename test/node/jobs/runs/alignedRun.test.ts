/** A finished job of release 0.1, whose journal has no comparison of keys. Others are in test/simulated/vertical.test.ts. */
import { expect, it } from "vitest";
import { aligned } from "#node/jobs/runs/psi/alignedRun.ts";
import type { Run, StartedJob } from "#node/jobs/runs/run.ts";

function open(round: number): Promise<Run> {
	const kind = {
		name: "training",
		open: async () => ({ round, roundInFlight: round + 1, start: () => {} }) as never as Run,
	};
	const data = { set: "patients", records: 10, classes: ["a", "b"] };
	const spec = {
		technique: "vertical_learning",
		data,
		model: { kind: "split_logistic_regression" },
		training: { epochs: 1, batch: 5 },
		privacy: { mechanism: "none" },
	};
	const job = { jobId: "job", spec, isOfOldRelease: true, plan: { rounds: 5 } } as never as StartedJob;
	return aligned(kind as never, {} as never).open(job, { self: { peer: "me" } } as never);
}

it("opens without a comparison of keys, and without reading a record", async () => {
	expect(await open(5)).toMatchObject({ round: 5, roundInFlight: 6 });
});
