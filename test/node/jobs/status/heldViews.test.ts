/** What members read when one of them declines analysis 2 while another holds analysis 3. */
import { expect, it } from "vitest";
import type { StudyNote } from "#node/jobs/admission/studyNotes.ts";
import { heldView } from "#node/jobs/status/heldViews.ts";
import { jobOf, schemaOf } from "#test/src/techniques/study/trial/trying.ts";

const TABLE = { kind: "table_one", columns: ["age"] };
const spec = jobOf(schemaOf({ age: [20, 30] }), { analyses: [TABLE, TABLE, TABLE] });
const part = { job: "first", analyses: [0], members: ["a", "b"] };
const lastPart = { job: "last", analyses: [0, 2] };

function viewOf(note: StudyNote, study = "proposed", last = "running", declines = new Map([["b", [1]]])) {
	const holds = new Map([
		["a", { analyses: [2], isFinal: false }],
		["b", { analyses: [1], isFinal: true }],
	]);
	const job = { jobId: "study", spec, charter: { members: [] }, agreement: { holds, declines } };
	const states = { of: (id: string) => ({ study, last })[id] ?? "completed" };
	return heldView(job as never, { notes: { of: () => note }, states } as never)!;
}

it.each([{}, { part }])("says that the held analysis can still run, with the note %j", (note) => {
	expect(viewOf(note).message).toMatch(/^Analysis 2 will not run.* Analysis 3 can run once/);
});

it.each([
	["proposed", "running", "first", "Analysis 3 will come from job last"],
	["proposed", "completed", "last", "ready in job last"],
	["rejected", "running", "last", "The rest of the study runs as job last"],
	[
		"rejected",
		"aborted",
		"first",
		'Analysis 3 produced no result, because job last ended in state "aborted"',
	],
])("a %s study whose last part is %s shows the %s", (study, last, shown, text) => {
	expect(viewOf({ part, lastPart }, study, last)).toMatchObject({
		part: shown,
		message: expect.stringContaining(text),
	});
});

it("remembers what was declined after a restart", () => {
	expect(viewOf({ part, declinedByMembers: [1] }, "expired", "", new Map()).message).toMatch(
		/^Analysis 2 will not run.* Analysis 3 produced no result/,
	);
});

it("ignores what a member outside the part declines", () => {
	expect(viewOf({ part: { ...part, members: ["a"] } }).message).toMatch(/^Analyses 2 and 3 wait/);
});
