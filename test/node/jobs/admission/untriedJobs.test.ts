/** A job that is never tried shows nobody that the records have changed. */
import { expect, it } from "vitest";
import type { StudyNote } from "#node/jobs/admission/studyNotes.ts";
import { StudyTrials } from "#node/jobs/admission/studyTrials.ts";
import { isTried } from "#node/jobs/admission/triedJobs.ts";
import { mayHaveExactResult } from "#node/jobs/runtime/exactResults.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { asProposed } from "#src/catalog/techniques.ts";
import { jobOf, schemaOf } from "#test/src/techniques/study/trial/trying.ts";

const description = schemaOf({ age: [20, 30], ill: ["no", "yes"] });
const spec = jobOf(description, { analyses: [{ kind: "table_one", columns: ["age"] }] });
const createJob = (jobId: string, agreement: object = { isOpen: true }) =>
	({ jobId, spec, agreement, self: "us", proposal: { submitter: "them" } }) as Parameters<
		StudyTrials["holds"]
	>[0];
const [BEFORE, CORRECTED] = ["2/100/7", "2/100/8"];
const ACCEPTED = { ownResponse: { accept: true }, started: {} };

it("still holds a repeated study after a local training on the corrected records", async () => {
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
	expect(await trials.holds(createJob("first"))).toBe(true);

	const training = checkAnyJob({
		technique: "local_training",
		data: { set: "t", label: "ill" },
		model: { kind: "boosted_splines" },
		privacy: { mechanism: "none" },
	});
	const local = {
		...createJob("local", ACCEPTED),
		spec: resolveSpecification(asProposed(training), description),
		proposal: { submitter: "us" },
	} as (typeof jobs)[0];
	expect([isTried(local), mayHaveExactResult(local as never)]).toEqual([false, true]);
	jobs.push(local);
	notes.local = { rows: 100, content: CORRECTED, order: 1 };

	expect(await trials.holds(createJob("second")), "the repeated study is held").toBe(true);
});
