/** Which part of a held study a node accepts, and runs. */
import { expect, it } from "vitest";
import { minimumRecordsNotices } from "#node/jobs/admission/minimumRecords.ts";
import { membersOfPart, misfitOf, requireSameRecords } from "#node/jobs/admission/partRules.ts";
import type { StudyNote } from "#node/jobs/admission/studyNotes.ts";
import { runnableWithout, studyPart } from "#src/techniques/study/held/studyPart.ts";
import { jobOf, schemaOf } from "#test/src/techniques/study/trial/trying.ts";

const MEMBERS = ["author", "other", "us"];
const table = { kind: "table_one", columns: ["age"] };
const analyses = [table, { ...table, where: "age > 20" }, table];
const spec = jobOf(schemaOf({ age: [20, 30] }), { analyses });
const whole: Parameters<typeof misfitOf>[0] = {
	jobId: "whole",
	self: "us",
	spec,
	charter: { members: MEMBERS },
	proposal: { submitter: "author", charterHash: new Uint8Array(32), createdAt: "" },
	participants: undefined,
	departed: [],
	agreement: {
		responses: ["author", "other"].map((peer) => ({ peer, accept: true }) as never),
		holds: new Map([["us", { analyses: [1], isFinal: false }]]),
		declines: new Map(),
		awaited: ["us"],
		acceptancesNeeded: 2,
	},
};
const bound = { job: "part", analyses: [0, 2], members: MEMBERS, edition: "monday" };

function partWith(indices = [0, 2], members = MEMBERS, keys: object = {}) {
	return {
		...whole,
		jobId: "part",
		spec: { ...studyPart(spec, { job: "whole", analyses: indices }, members), ...keys },
	};
}

it.each<[string, typeof whole, StudyNote, string]>([
	["a held analysis", partWith([0, 1]), {}, "we are holding"],
	["a declined analysis", partWith(), { declined: { analyses: [2] } }, "we are holding"],
	[
		"a held analysis under another index",
		partWith([1], MEMBERS, { partOf: { job: "whole", analyses: [0] } }),
		{},
		"differs",
	],
	["another smallest cell", partWith([0], MEMBERS, { smallestCell: 3 }), {}, "differs"],
	[
		"another submitter",
		{ ...partWith(), proposal: { ...whole.proposal, submitter: "other" } },
		{},
		"differs",
	],
	["fewer members", partWith([0], ["author", "us"]), {}, "leaves out"],
	["other members only", partWith([0], ["author", "other"]), {}, "does not name"],
	["a predecessor", partWith(), { part: { ...bound, job: "first" } }, "does not extend"],
])("refuses a part with %s", (_, part, note, reason) => {
	expect(misfitOf(part, whole, { of: () => note })).toContain(reason);
});

it("accepts the cleared analyses among all willing members", () => {
	expect(misfitOf(partWith(), whole, { of: () => ({ part: bound }) })).toBeUndefined();
});

it.each([
	[["us"], MEMBERS],
	[["us", "undecided"], undefined],
	[[], undefined],
])("while a study awaits %j, its part is among %j", (awaited, members) => {
	expect(membersOfPart({ ...whole, agreement: { ...whole.agreement, awaited } })).toEqual(members);
});

it("runs a study only on the records of its part", () => {
	const notes = { of: () => ({ part: bound }), wholeOf: () => "whole" };
	const start = (participants: string[], addedAt: string) => () =>
		requireSameRecords({ ...whole, participants }, notes, { get: () => ({ addedAt }) as never });
	expect(start(MEMBERS, "monday")).not.toThrow();
	expect(start(MEMBERS.slice(1), "monday")).toThrow("participants differ");
	expect(start([...MEMBERS, "late"], "monday")).toThrow("participants differ");
	expect(start(MEMBERS, "tuesday")).toThrow("replaced");
});

it("holds an analysis with the one that gives its weights", () => {
	const weighted = [{ kind: "propensity", name: "p" }, { kind: "glm", weights: "p" }, table];
	expect(runnableWithout({ analyses: weighted } as never, [0])).toEqual([2]);
	expect(runnableWithout({ analyses: weighted } as never, [1])).toEqual([0, 2]);
});

it("tells approvers which analyses the charter's minimum does not cover", () => {
	const charter = { rules: { dataRequirements: { minimumRecords: 10 } } } as never;
	expect(minimumRecordsNotices(spec, charter)).toEqual([expect.stringContaining("analysis 2 may use fewer")]);
	expect(minimumRecordsNotices(partWith().spec, charter)).toEqual([]);
});
