import { expect, it } from "vitest";
import { presentJob } from "#src/catalog/techniques.ts";
import { KINDS } from "#src/techniques/study/job/kinds.ts";
import { runExact } from "../harness.ts";
import { studyFigures, tidyRows } from "../presentation/reporting.ts";
import { finishedStudy } from "../presentation/studies.ts";
import { gbsg2 } from "../survival/tables.ts";

const { job, answer } = finishedStudy([
	{ kind: "glm", formula: "age ~ tgrade + (1 | site)" },
	{ kind: "glm", family: "binomial", formula: "cens ~ ns(age, df = 2) + tgrade + strata(site())" },
]);
const answered = { answer, contributors: 3, nameOf: String };
const { sections, methods } = presentJob(job, answered).result!;

it("shows the random intercepts in a table, the methods and the tidy rows", () => {
	const { title, rows } = sections![0]!.tables.find((table) => table.title.startsWith("Random"))!;
	expect(title).toBe("Random intercepts of 3 organizations");
	expect(rows.map(([quantity]) => quantity)).toContain("Intraclass correlation");
	expect(methods!.join(" ")).toContain(
		"3 organizations have normal random intercepts, by restricted maximum",
	);
	expect(tidyRows(job, answered).flat()).toContain("intraclassCorrelation");
});

it("shows strata without an intercept", () => {
	const notes = sections![1]!.notes.join(" ");
	expect(notes).toContain("Each of the 3 organizations has its own intercept");
	expect(notes).not.toContain("no intercept");
});

it("tests the shared terms of strata, and has no predictor", () => {
	const { setting, tables } = gbsg2();
	const result = runExact(KINDS.glm.exact(job.analyses[1]!, setting), tables);
	expect(result).toMatchObject({
		terms: [{ test: { degreesOfFreedom: [2] } }, { term: "tgrade", test: { degreesOfFreedom: [2] } }],
	});
	expect(result).not.toHaveProperty("predictor");
});

it("draws a forest plot of each", () => {
	expect(new Set(studyFigures(job, answered).map(({ section }) => section))).toEqual(new Set([0, 1]));
});
