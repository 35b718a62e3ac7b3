/** One approval settles a correction of a few records. */
import { expect, it } from "vitest";
import type { StudyNote } from "#node/jobs/admission/studyNotes.ts";
import { StudyTrials } from "#node/jobs/admission/studyTrials.ts";
import { jobOf, schemaOf } from "#test/src/techniques/study/trial/trying.ts";

const description = schemaOf({ age: [20, 30], bmi: [20, 30] });
const spec = jobOf(description, { analyses: [{ kind: "table_one", columns: ["age"] }] });
const createJob = (jobId: string, agreement: object = { isOpen: true }) =>
	({ jobId, spec, agreement, self: "us", proposal: { submitter: "them" } }) as Parameters<
		StudyTrials["holds"]
	>[0];
const [BEFORE, CORRECTED] = ["2/100/7", "2/100/8"];
const ACCEPTED = { ownResponse: { accept: true } };

it("holds a study after an approved one on the corrected records only if it reads another column", async () => {
	const notes: Record<string, StudyNote> = { before: { rows: 100, content: BEFORE } };
	const jobs = [createJob("before", ACCEPTED)];
	const datasets = {
		get: (name: string) => ({ name, description, path: "", addedAt: "", trainingRows: 100, heldOutRows: 0 }),
		source() {},
		digestContent: async () => CORRECTED,
		streams: { trial: async () => ({ findings: [], flaggedAnalyses: [], uncompared: [] }) },
	};
	const options = {
		datasets,
		limits: {},
		notes: { of: (jobId: string) => notes[jobId] ?? {} },
		store: { audit: { entries: () => [] } },
	};
	const trials = new StudyTrials(options as never, () => ({ jobs, unreadable: [] }), Promise.resolve());

	const held = createJob("held");
	expect(await trials.holds(held)).toBe(true);
	await trials.report(held);
	notes.held = { rows: 100, content: CORRECTED, order: 1, review: trials.reviewOf(held) };
	jobs.push(createJob("held", ACCEPTED));
	trials.resetHolds(held);

	expect((await trials.report(createJob("next"))).findings).toEqual([]);

	const wider = jobOf(description, { analyses: [{ kind: "table_one", columns: ["age", "bmi"] }] });
	expect((await trials.report({ ...createJob("wider"), spec: wider as never })).findings).toHaveLength(1);
});
