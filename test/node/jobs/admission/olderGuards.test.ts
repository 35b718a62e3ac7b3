/** A member that claims an old build must not weaken an exact study unnoticed. */
import { expect, it } from "vitest";
import { proposedJob } from "#node/jobs/proposedJob.ts";
import { noticesOf } from "#node/jobs/status/jobViews.ts";
import { SPOKEN } from "#protocols/version.ts";
import { GLMS, jobOf } from "#test/src/techniques/study/pooledTable.ts";

const LOSS = expect.stringContaining("counts below the smallest cell");
const STUDY = {
	name: "study",
	technique: "study",
	data: { set: "trial" },
	privacy: { mechanism: "none" },
	analyses: [{ kind: "table_one", by: "smoker", columns: ["age"] }],
};

/** @param lacked what West leaves out of its hello */
function propose(lacked: readonly string[], keys: object = {}, privacyFloor: object = {}) {
	const members = ["North", "South", "West"].map((name) => ({ peer: name, organization: name }));
	const of = (peer: string) => ({
		capabilities: SPOKEN.capabilities?.filter((name) => peer !== "West" || !lacked.includes(name)),
	});
	const options = { datasets: new Map(), network: { versions: { of } } };
	const charter = { members, rules: { privacyFloor } };

	const { spec, notices } = proposedJob({ ...STUDY, ...keys } as never, charter as never, options as never);
	return [(spec as { revision?: number }).revision, notices];
}

it("tells the submitter what is lost, and whose claim caused it", () => {
	const notices = [LOSS, expect.stringContaining("which West did not announce")];
	expect(propose([])).toEqual([5, []]);
	expect(propose(["edition-5"])).toEqual([4, []]);
	expect(propose(["true-centres"])).toEqual([2, notices]);
	expect(propose(["true-centres", "revised-studies"])).toEqual([undefined, notices]);
});

it("keeps the revision that a job file requires", () => {
	expect(propose(["true-centres"], { revision: 4 })).toEqual([4, []]);
	expect(propose(["edition-5"], { revision: 4 })).toEqual([4, []]);
	expect(propose(["edition-5"], { revision: 5 })).toEqual([5, []]);
});

it("takes a job file's revision as a minimum", () => {
	expect(propose([], { revision: 4 })).toEqual([5, []]);
});

it("keeps old members in a study under a charter's smallest cell", () => {
	expect(propose(["true-centres"], {}, { smallestCell: 10 })).toEqual([2, expect.arrayContaining([LOSS])]);
});

it("says nothing of a private study", () => {
	const privacy = { mechanism: "distributed_gaussian", epsilon: 1, delta: 1e-6 };
	expect(propose(["true-centres"], { privacy })).toEqual([2, []]);
	expect(propose(["edition-5"], { privacy })).toEqual([2, []]);
	expect(propose([], { privacy })).toEqual([5, []]);
});

it("tells every member, whoever chose the revision", () => {
	const newest = jobOf([GLMS[0]!]);
	const older = { ...newest, revision: 2 };
	expect(noticesOf(newest, undefined)).not.toContainEqual(LOSS);
	expect(noticesOf(older, undefined)).toContainEqual(LOSS);
});
