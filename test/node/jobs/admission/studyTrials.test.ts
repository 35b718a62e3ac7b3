/** When a node holds a study, and what it tells its approvers. */

import { setTimeout as sleep } from "node:timers/promises";
import { expect, it, onTestFinished, vi } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import type { StudyNote } from "#node/jobs/admission/studyNotes.ts";
import { StudyTrials } from "#node/jobs/admission/studyTrials.ts";
import type { TrialQuestion } from "#src/techniques/study/trial/question.ts";
import { jobOf, schemaOf } from "#test/src/techniques/study/trial/trying.ts";

vi.mock("node:timers/promises", async (original) => {
	const timers = await original<typeof import("node:timers/promises")>();
	return { ...timers, setTimeout: vi.fn(timers.setTimeout) };
});

const description = schemaOf({ age: [20, 30] });
const spec = jobOf(description, { analyses: [{ kind: "table_one", columns: ["age"] }] });
const CONTENT = "1/100/7";
const jobWith = (jobId: string, agreement: object = { isOpen: true }) =>
	({ jobId, spec, agreement, self: "us", proposal: { submitter: "them" } }) as Parameters<
		StudyTrials["holds"]
	>[0];

/** @param rowsOf the size of the dataset that a job has pinned */
function trialsWith(
	findingsOf: (question: TrialQuestion) => string[],
	rowsOf = (_job?: string) => 100,
	deliverySizes?: number[],
	persons?: number,
) {
	const others: ReturnType<typeof jobWith>[] = [];
	const trial = vi.fn(async (_: unknown, question: TrialQuestion) => {
		const findings = findingsOf(question);
		const flaggedAnalyses = findings.map((finding) => Number(finding) || 0);
		return {
			findings,
			flaggedAnalyses,
			uncompared: [],
			...(findings.includes("rows") && { acceptanceNote: "For good.", findingKeys: ["key"] }),
		};
	});
	const notes: Record<string, StudyNote> = {};
	const get = (name: string, job?: string) => ({
		name,
		description,
		addedAt: "",
		trainingRows: rowsOf(job),
		heldOutRows: 0,
		persons: persons && { training: persons, heldOut: 0 },
		deliveries: deliverySizes?.map((trainingRows, serial) => ({ serial, trainingRows, heldOutRows: 0 })),
	});
	const log = { warn: vi.fn() };
	const options = {
		limits: { taskSeconds: 1 },
		log,
		notes: { of: (jobId: string) => notes[jobId] ?? {} },
		store: { audit: { entries: () => [{ job: "missed" }] } },
		datasets: { get, source() {}, digestContent: async () => CONTENT, streams: { trial } },
	};
	const trials = new StudyTrials(
		options as never,
		() => ({ jobs: others, unreadable: [] }),
		Promise.resolve(),
	);
	return { trials, others, trial, log, notes };
}

it("counts a cohort once in each edition, and tells an approver if the count is still running or has failed", async () => {
	onTestFinished(() => void vi.mocked(sleep).mockReset());
	const count = Promise.withResolvers<boolean>();
	const reaches = vi.fn().mockReturnValueOnce(count.promise).mockResolvedValue(true);
	const dataset = { description, addedAt: "first" };
	const datasets = { get: () => dataset, source: () => dataset, streams: { reaches } };
	const options = { datasets, notes: { of: () => ({}) }, log: { warn: vi.fn() } };
	const trials = new StudyTrials(options as never, () => ({ jobs: [], unreadable: [] }), Promise.resolve());
	const job = {
		...jobWith("new"),
		spec: { ...spec, data: { ...spec.data, description: { ...description, derivation: {} } } },
		charter: { rules: { dataRequirements: { minimumRecords: 10 } } },
	} as never;

	vi.mocked(sleep).mockImplementationOnce(async (_ms, value) => value);
	expect(await trials.listCohortWarnings(job)).toEqual([expect.stringContaining("still counting")]);
	count.resolve(false);
	expect(await trials.listCohortWarnings(job)).toEqual([expect.stringContaining("there are fewer")]);
	expect(reaches).toHaveBeenCalledOnce();

	dataset.addedAt = "second";
	const failing = Promise.withResolvers<boolean>();
	reaches.mockReturnValueOnce(failing.promise);
	vi.mocked(sleep).mockImplementationOnce(async (_ms, value) => value);
	expect(await trials.listCohortWarnings(job)).toEqual([expect.stringContaining("still counting")]);
	failing.reject(new AlthingError("data.changed", "The file is missing."));
	await vi.waitFor(() => expect(options.log.warn).toHaveBeenCalledOnce());
	expect(await trials.listCohortWarnings(job)).toEqual([expect.stringContaining("could not count")]);
	expect(await trials.listCohortWarnings(job)).toEqual([]);
});

it("tries a study once, and again after another job has come", async () => {
	const { trials, others, trial } = trialsWith((question) => question.others.map(({ title }) => title));
	const job = jobWith("new");
	expect(await trials.holds(job)).toBe(false);
	expect(await trials.report(job)).toEqual({
		state: "clear",
		summary: expect.stringMatching(/^Not flagged.*\.$/),
		findings: [],
	});
	expect(trial).toHaveBeenCalledOnce();

	others.push(jobWith("other"));
	expect(await trials.report(job)).toMatchObject({ state: "flagged", findings: ["job s (other)"] });
	expect(trials.isFlagged(job)).toBe(true);
});

it.each([
	[new AlthingError("study.trial_unfinished", "it took too long"), "it took too long", 0],
	[new AlthingError("data.not_numeric", "Line 17 has no number."), "the node's log says why", 1],
	[
		new AlthingError("data.changed", "Line 17 is new."),
		"the dataset's files have changed. Restore them, or register them with `althing data extend t FILE --replace NUMBER`",
		1,
	],
	[new RangeError("63.2"), "the node's log says why", 1],
])("holds a study whose trial fails: %s", async (error, why, logged) => {
	const { trials, log } = trialsWith(() => {
		throw error;
	});
	const job = jobWith("new");
	expect(await trials.holds(job)).toBe(true);
	expect((await trials.report(job)).findings).toEqual([`The trial did not finish: ${why}.`]);
	expect(log.warn).toHaveBeenCalledTimes(logged);
});

it("holds every study after three flagged ones, until a person decides", async () => {
	const outcomes = [["a"], ["b"], [], ["c"], [], []];
	const { trials } = trialsWith(() => outcomes.shift()!);
	const jobs = outcomes.map((_, at) => jobWith(String(at)));
	const held = await Promise.all(jobs.slice(0, 5).map((job) => trials.holds(job)));
	expect(held).toEqual([true, true, false, true, true]);
	expect((await trials.report(jobs[4]!)).findings).toEqual([expect.stringContaining("3 earlier jobs")]);

	trials.resetHolds(jobs[0]!);
	expect(await trials.holds(jobs[5]!)).toBe(false);
});

it.each([
	[100, false],
	[91, true],
	[90, false],
])("after a job on %i of 100 records, holds a study: %s", async (rows, isHeld) => {
	const { trials, others } = trialsWith(
		() => [],
		(job) => (job === undefined ? 100 : rows),
	);
	others.push(jobWith("old", { ownResponse: { accept: true } }));
	expect(await trials.holds(jobWith("new"))).toBe(isHeld);
});

it.each([
	[[100], false],
	[[100, 500, 9], true],
	[[100, 500, 10], false],
	[[100, 9, 500], false],
	[[9, 500], false],
])("after a missed study and deliveries of %j records, holds a study: %s", async (sizes, isHeld) => {
	const rowsOf = (job?: string) => (job === undefined ? sizes.reduce((sum, size) => sum + size) : sizes[0]!);
	const { trials, others } = trialsWith(() => [], rowsOf, sizes);
	others.push(jobWith("missed", { ownResponse: { accept: true } }));
	expect(await trials.holds(jobWith("new"))).toBe(isHeld);
});

it.each([
	[CONTENT, undefined, false],
	["1/100/8", undefined, true],
	["2/100/8", undefined, true],
	["1/91/8", undefined, true],
	["1/90/8", undefined, false],
	["1/109/8", undefined, true],
	["1/110/8", undefined, false],
	["1/61/8", 25, true],
	["1/60/8", 25, false],
])(
	"after a job on the records %s, with 100 rows of %s persons now, holds a study: %s",
	async (content, persons, isHeld) => {
		const { trials, others, notes } = trialsWith(() => [], undefined, undefined, persons);
		others.push(jobWith("earlier", { ownResponse: { accept: true } }));
		notes.earlier = { rows: 100 };
		expect(await trials.holds(jobWith("after a note without a digest"))).toBe(false);

		notes.earlier = { rows: 100, content };
		expect(await trials.holds(jobWith("new"))).toBe(isHeld);
	},
);

it.each([
	[100, true],
	[90, false],
])("after a job on %i other records of a trainer, holds a job on 100: %s", async (rows, isHeld) => {
	const { trials, others, notes } = trialsWith(() => []);
	others.push(jobWith("earlier", { ownResponse: { accept: true } }));
	notes.earlier = { rows, content: "0a1b/c2d3" };
	expect(await trials.holds(jobWith("new"))).toBe(isHeld);
});

const SIX = Array.from({ length: 6 }, () => spec.analyses[0]);
const studyWith = (analyses: unknown[] = SIX) => ({
	...jobWith("new"),
	spec: { ...spec, analyses } as never,
});

it.each([
	[[[1, 3]], [[1, 3]]],
	// The flag on the last analysis must not show.
	[[[0, 1, 3, 5]], [[0, 1, 3, 4, 5]]],
	[[[0, 1, 3]], [[0, 1, 3, 4, 5]]],
	[
		[[1, 3], [2], [4]],
		[[1, 3], [2, 3, 4, 5], undefined],
	],
	[
		[[0, 1, 2], [4]],
		[undefined, undefined],
	],
])("for the flags %j, tells members no more than three: %j", async (flags, expected) => {
	const outcomes = flags.map((indices) => indices.map(String));
	const { trials } = trialsWith(() => outcomes.shift()!);
	for (const held of expected) {
		const job = studyWith();
		expect([await trials.holds(job), trials.heldAnalyses(job)]).toEqual([true, held]);
	}
});

it("holds the whole study if the trial fails", async () => {
	const { trials } = trialsWith(() => undefined as never);
	const job = studyWith();
	expect([await trials.holds(job), trials.heldAnalyses(job)]).toEqual([true, undefined]);
	expect((await trials.report(job)).withheld).toBeUndefined();
});

it("holds every analysis after a small delivery that a held study's part may lack", async () => {
	const { trials, others } = trialsWith(
		() => [],
		(job) => (job === undefined ? 100 : 99),
	);
	const job = studyWith();
	others.push({ ...jobWith("held", { isOpen: true, holds: new Map([["us", {}]]) }), spec: job.spec });
	expect([await trials.holds(job), trials.heldAnalyses(job)]).toEqual([true, undefined]);
});

it("counts a review only for the trial that was shown, and on the same records", async () => {
	const { trials, others, notes, trial } = trialsWith(() => ["rows"]);
	const job = jobWith("new");
	const review = { edition: "", findingKeys: ["key"] };
	expect((await trials.report(job)).summary).toContain("For good.");
	expect(trials.reviewOf(job)).toEqual(review);

	others.push(...["a", "b", "c"].map((id) => jobWith(id, { ownResponse: { accept: true } })));
	expect(trials.reviewOf(job)).toEqual(review);

	Object.assign(notes, {
		a: { order: 2, review },
		b: { order: 1, review: { ...review, edition: "earlier" } },
	});
	await trials.report(job);
	expect(trial.mock.lastCall?.[1].others.map(({ title, isReviewed }) => [title, isReviewed])).toEqual([
		["job s (c)", false],
		["job s (b)", false],
		["job s (a)", true],
	]);
	expect(trial.mock.lastCall?.[1].others[2]?.findingKeys).toEqual(["key"]);
});

it("counts no review if nobody was shown the findings", async () => {
	const { trials } = trialsWith(() => ["rows"]);
	const job = jobWith("new");
	await trials.holds(job);
	expect(trials.reviewOf(job)).toBeUndefined();
});

it("tries a waiting study again once another is accepted", async () => {
	const { trials, others } = trialsWith((question) => (question.others[0]!.isAccepted ? [] : ["rows"]));
	const job = jobWith("new");
	others.push(jobWith("first"));
	await trials.holds(job);
	others[0] = jobWith("first", { ownResponse: { accept: true } });
	expect(await trials.report(job)).toMatchObject({
		state: "clear",
		summary: expect.stringContaining("an earlier trial flagged it"),
	});
});

it("releases no held study after three that stay flagged", async () => {
	const outcomes = [["a"], ["b"], [], ["c"], []];
	const { trials } = trialsWith(() => outcomes.shift()!);
	const jobs = outcomes.map((_, at) => jobWith(String(at)));
	const released = await Promise.all(jobs.map((job) => trials.releases(job)));
	expect(released).toEqual([false, false, true, false, false]);
	expect((await trials.report(jobs[4]!)).findings).toEqual([expect.stringContaining("3 earlier jobs")]);
});
