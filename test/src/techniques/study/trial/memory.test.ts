/** What trials keep changes their cost, and never their outcome. */
import * as fc from "fast-check";
import { expect, it, vi } from "vitest";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { TrialMemory } from "#src/techniques/study/trial/memory.ts";
import type { OtherJob } from "#src/techniques/study/trial/question.ts";
import { tryStudy } from "#src/techniques/study/trial/trial.ts";
import { sampleSize } from "#test/sampleSize.ts";
import { randomTable, studiesOn } from "./histories.ts";
import { jobOf, schemaOf, sourceOf, type Table } from "./trying.ts";

const TABLE = await randomTable(1, 100);
const SCHEMA = schemaOf(TABLE);
const model = (terms: string, where?: string) =>
	jobOf(SCHEMA, { analyses: [{ kind: "glm", formula: `y ~ ${terms}`, where }] });
const accepted = (study: ResolvedStudyJob): OtherJob => ({ title: "job old", isAccepted: true, study });

function siteWith(table: Table, options: { memory?: TrialMemory; edition?: string | undefined } = {}) {
	const open = vi.fn(async () => sourceOf(table, schemaOf(table)));
	const run = (study: ResolvedStudyJob, others: readonly OtherJob[] = []) =>
		tryStudy({ study, others, timeoutMs: 600_000 }, open, { memoryMiB: 64, ...options });
	return { open, run };
}

it("gives the outcome of a cold trial, and leaves analyses that are clear alone", {
	tags: "slow",
}, async () => {
	const limits = fc.constantFrom({}, {}, { readingBytes: 0 }, { cells: 0 }, { cells: 800 });
	const step = fc.tuple(studiesOn(100), fc.constantFrom("reviewed", "accepted", "waiting", "rejected"));
	const steps = fc.array(step, { minLength: 5, maxLength: 5 });
	const property = fc.property(
		fc.nat(),
		fc.boolean(),
		limits,
		steps,
		async (seed, hasPersons, limits, steps) => {
			const table = await randomTable(seed, 100, hasPersons);
			const [cold, warm] = [
				siteWith(table),
				siteWith(table, { memory: new TrialMemory(limits), edition: "1" }),
			];
			let others: OtherJob[] = [];
			for (const [at, [stated, fate]] of steps.entries()) {
				const study = jobOf(schemaOf(table), stated);
				const outcome = await warm.run(study, others);
				expect(outcome).toEqual(await cold.run(study, others));

				const analyses = study.analyses.filter((_, index) => !outcome.flaggedAnalyses.includes(index));
				if (analyses.length > 0)
					expect((await warm.run({ ...study, analyses }, others)).findings).toEqual([]);

				// The oldest job expires.
				const other = {
					title: `job ${at}`,
					study,
					isAccepted: fate !== "waiting",
					isReviewed: fate === "reviewed",
				};
				if (fate !== "rejected") others = [...others, other].slice(-3);
			}
		},
	);
	await fc.assert(property, { numRuns: sampleSize(6) });
});

it("reads an edition once, unless it is too large to keep", async () => {
	const readsWith = async (cells: number) => {
		const { open, run } = siteWith(TABLE, { memory: new TrialMemory({ cells }), edition: "1" });
		await run(model("a"));
		await run(model("b"), [accepted(model("a"))]);
		return open.mock.calls.length;
	};
	expect(await readsWith(900)).toBe(1);
	expect(await readsWith(899)).toBeGreaterThan(1);
});

it.each([
	["1", "2"],
	[undefined, undefined],
])("notices other records between the editions %s and %s", async (first, second) => {
	const memory = new TrialMemory();
	const flaggedIn = async (table: Table, edition: string | undefined) =>
		(await siteWith(table, { memory, edition }).run(model("days", "rank > 0"), [accepted(model("days"))]))
			.flaggedAnalyses;
	expect(await flaggedIn({ ...TABLE, rank: TABLE.rank!.with(0, 1) }, first)).toEqual([]);
	expect(await flaggedIn(TABLE, second)).toEqual([0]);
});

it("passes after more than 20,000 terms of ordinary studies, and still compares with the oldest", {
	tags: "slow",
}, async () => {
	const wide = accepted(
		jobOf(SCHEMA, { analyses: Array(4).fill({ kind: "glm", formula: "y ~ a + b + arm + days" }) }),
	);
	const others = [accepted(model("a", "rank < 50")), ...Array<OtherJob>(1000).fill(wide)];
	const { run } = siteWith(TABLE, { memory: new TrialMemory(), edition: "1" });
	expect((await run(model("c"), others)).findings).toEqual([]);
	expect((await run(model("a", "rank < 50 and rank > 0"), others)).flaggedAnalyses).toEqual([0]);
});

it("finds three selections that leave one record among many sets with gaps", async () => {
	const table = { ...TABLE, a: TABLE.y!.map((y, row) => (row % 9 === 0 ? null : Number(y) % 7)) };
	const others = ["days", "a", "c", "a + c"].flatMap((terms) =>
		[model(terms), model(terms, "rank < 50")].map(accepted),
	);
	const { run } = siteWith(table);
	expect((await run(model("days", "rank >= 50"), others)).findings).toEqual([]);
	expect((await run(model("days", "rank > 50"), others)).findings.join()).toMatch(
		/subtracting .* could single out 1 of/,
	);
});

it("does not count the terms of rejected studies toward its limit", async () => {
	const { run } = siteWith(TABLE, { memory: new TrialMemory({ values: 3 }), edition: "1" });
	for (const terms of ["a", "b", "days"]) expect((await run(model(terms))).findings).toEqual([]);
	await expect(run(model("a + b + days"))).rejects.toThrow("more than 3 terms");
});
