import { expect, it } from "vitest";
import { requireCurrentFit } from "#node/jobs/admission/currentFit.ts";
import { oversizedTestSet } from "#node/jobs/admission/testSetRoom.ts";
import { planJob } from "#test/src/catalog/jobPlan.ts";
import { judge, spec } from "../judging.ts";

const WHO = { participants: 5, corruption: 1, minimumSurvivors: 4 };
const ROOM = 106_535_321;
const CODE = "job.too_many_records";

function exact(training: object = {}) {
	return {
		...spec({ training: { finalEvaluationShare: 0.8, ...training } }),
		privacy: { mechanism: "none" as const },
	};
}

it("refuses a test set that could wrap the final evaluation, and accepts it with the key that the refusal names", async () => {
	const rules = { privacyFloor: { requireDifferentialPrivacy: false, techniques: ["none"] } };
	const answer = (testRows: number, job = exact()) =>
		judge({ spec: job, rules, rows: 4 * testRows, policy: { maximumMemoryMiB: 2 ** 30 } });
	expect(await answer(ROOM)).toEqual({ decision: "accept" });
	expect(await answer(ROOM + 1)).toMatchObject({
		code: CODE,
		reason: expect.stringContaining(`training.testRecordsPerSite to ${ROOM + 1}`),
	});
	const roomy = exact({ testRecordsPerSite: ROOM + 1 });
	expect(await answer(ROOM + 1, roomy)).toEqual({ decision: "accept" });
	expect(await answer(ROOM + 2, roomy)).toMatchObject({ code: CODE });
	expect(planJob(roomy, WHO).planned).toMatchObject({ final: { scale: 1 } });
});

it("checks a dataset again during the job, by its rounded size", () => {
	const job = { spec: exact(), plan: planJob(exact(), WHO), submitter: "us", minimumRecords: 0 };
	const { description } = job.spec.data;
	const check = (heldOutRows: number) => () =>
		requireCurrentFit(job, { description, trainingRows: 4e8, heldOutRows } as never, "us");
	expect(check(100_000_000)).not.toThrow();
	for (const rows of [ROOM, ROOM + 1]) expect(check(rows)).toThrow(/testRecordsPerSite to 110000000 /);
});

it("counts a whole capacity, and the rows of persons only without noise", () => {
	const plan = { testRecordRoom: 100 };
	expect(oversizedTestSet(spec(), plan, { heldOutRows: 20, capacity: 101 })?.code).toBe(CODE);
	expect(oversizedTestSet(exact(), plan, { heldOutRows: 20, publicRows: 110 })?.code).toBe(CODE);
	expect(oversizedTestSet(spec(), plan, { heldOutRows: 20, publicRows: 110 })).toBeUndefined();
});
