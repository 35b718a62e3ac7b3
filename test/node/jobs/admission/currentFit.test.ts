/** A dataset can be removed and added again after a job was accepted. */
import { expect, it } from "vitest";
import { LocalWork } from "#node/jobs/tasks/localWork.ts";
import type { ChargedJob } from "#node/jobs/tasks/roundCharges.ts";
import { digitsJob } from "#test/src/techniques/training/federation.ts";

const digits = digitsJob();
/** Its public batch has room for 1,000 training records. */
const spec = {
	...digits,
	privacy: { ...digits.privacy, samplingRate: 0.25 },
	training: { ...digits.training, expectedBatch: 250 },
};

function beginRound(registered: object): Promise<unknown> {
	const dataset = { path: "/digits.csv", description: spec.data.description, heldOutRows: 0, ...registered };
	const datasets = { get: () => dataset, streamed: () => undefined };
	const site = new LocalWork({ self: { peer: "a" }, datasets, store: { collection() {} } } as never);
	const charged = {
		jobId: "job",
		spec,
		submitter: "b",
		minimumRecords: 0,
		plan: { passes: { kind: "rounds" }, total: [{}] },
	};
	return site.streamed(charged as unknown as ChargedJob, 0, new Uint8Array());
}

it("contributes while the public size fits the job", async () => {
	await expect(beginRound({ trainingRows: 1000 })).resolves.toBeUndefined();
});

it.each([1000, 1001])("goes by the declared capacity, not by %i records", async (trainingRows) => {
	await expect(beginRound({ trainingRows, capacity: 5000 })).rejects.toMatchObject({
		code: "job.batch_too_small",
	});
});

it("reads no record of a dataset that now has another schema", async () => {
	const description = { ...spec.data.description, name: "other" };
	await expect(beginRound({ trainingRows: 10, description })).rejects.toMatchObject({
		code: "policy.other_description",
		message: expect.stringContaining("resume the job"),
	});
});
