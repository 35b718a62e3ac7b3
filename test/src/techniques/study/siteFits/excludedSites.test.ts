import { expect, it } from "vitest";
import type { MetaAnalysis } from "#src/techniques/study/contract/answer.ts";
import type { AnalysisSpec } from "#src/techniques/study/contract/kind.ts";
import { kindOf } from "#src/techniques/study/job/analyses.ts";
import { presentStudy } from "#src/techniques/study/results/presentStudy.ts";
import { runExact, splitStudy } from "../harness.ts";
import { studyFigures } from "../presentation/reporting.ts";
import { finishedStudy } from "../presentation/studies.ts";

it.each(["meta_analysis", "validation"])("counts the records at the excluded sites of a %s apart", (kind) => {
	// Each site has 100 rows, of which 4 lack x. The last has only 5 events.
	const valuesOf = (of: (row: number) => number) => Array.from({ length: 300 }, (_, row) => of(row));
	const { setting, tables } = splitStudy([
		{
			name: "x",
			kind: "number",
			bounds: [0, 100],
			values: valuesOf((row) => (row >= 288 ? Number.NaN : (row * 7) % 101)),
		},
		{
			name: "y",
			kind: "number",
			bounds: [0, 1],
			values: valuesOf((row) => (row % 3 === 2 ? Number(row < 15) : row % 2)),
		},
	]);
	const spec = { kind, formula: "y ~ x", family: "binomial" } as AnalysisSpec;
	expect(runExact(kindOf(spec).exact(spec, setting), tables)).toMatchObject({
		records: 192,
		dropped: 8,
		flow: {
			selected: 300,
			dropped: [
				{ reasons: [{ cause: "excluded_site" }], records: 100 },
				{ reasons: [{ cause: "missing", subject: "x" }], records: 8 },
			],
		},
	});
});

it("pools nothing if one site is left, and says so alike everywhere", () => {
	const spec = { kind: "meta_analysis", formula: "cens ~ tgrade" };
	const { job, answer } = finishedStudy([spec], undefined, { smallestCell: 28 });
	const { records, contributors } = answer.analyses[0] as MetaAnalysis;
	const outcome = { answer, contributors: 3, nameOf: String };
	const { sections, methods } = presentStudy(job, outcome).result!;
	const { summary, tables } = sections![0]!;

	expect(contributors).toBe(1);
	for (const text of [summary.join(" "), methods![1]])
		expect(text).toContain(
			`no record dropped there, and ${686 - records} records left out at 2 excluded sites`,
		);
	expect(tables.map(({ title }) => title)).toEqual(["Estimates by site", "Sites", "Cohort flow"]);
	expect(tables[2]!.rows[1]).toEqual(["Excluded: at excluded sites", String(686 - records), ""]);
	expect(methods![1]).toMatch(/pooled nothing[^Q]*$/);
	expect(studyFigures(job, outcome).map(({ title }) => title)).toEqual(["Cohort flow"]);
});
