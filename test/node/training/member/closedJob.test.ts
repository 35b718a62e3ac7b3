/** The remedies for a member's file, in each state of its jobs. */
import { expect, it } from "vitest";
import { describeFileRemedy, explainClosedJob } from "../../../../node/training/member/closedJob.ts";

const [FIRST, SECOND] = ["a".repeat(12), "b".repeat(12)];
const completed = { id: FIRST, state: "completed", decision: "accepted" } as const;

it("offers only the abort while an approved job is open, and mentions epsilon only with noise", () => {
	const jobs = [completed, { id: SECOND, state: "proposed", decision: "accepted" }] as const;
	expect(describeFileRemedy(jobs, FIRST, true)).toContain(`althing job abort ${SECOND}`);
	expect(describeFileRemedy(jobs, FIRST, true)).not.toMatch(/job file|epsilon/);
	expect(describeFileRemedy(jobs, FIRST, false)).toContain("epsilon");
});

it("names the job that waits for a decision, or else the one that has ended", () => {
	const pending = { id: SECOND, state: "proposed", decision: "pending" } as const;
	expect(describeFileRemedy([completed, pending], FIRST, true)).toContain(
		`before you approve, run \`althing job file ${SECOND} FILE`,
	);
	expect(describeFileRemedy([completed], FIRST, true)).toContain(
		`for later jobs, run \`althing job file ${FIRST} FILE`,
	);
});

it("sends the member of an aborted job to the next proposal", () => {
	expect(explainClosedJob({ ...completed, state: "aborted" })).toMatch(/ended as aborted.*next proposal/);
});
