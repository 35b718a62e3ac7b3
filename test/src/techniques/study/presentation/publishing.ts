/** Runs one exact analysis of some rows, and returns all that is published of it. */
import type { AnalysisResult } from "../../../../../src/techniques/study/contract/answer.ts";
import { kindOf, settingOf } from "../../../../../src/techniques/study/job/analyses.ts";
import type { ResolvedStudyJob } from "../../../../../src/techniques/study/job/studyJob.ts";
import { studyFigures } from "../../../../../src/techniques/study/presentation/figures.ts";
import { presentStudy } from "../../../../../src/techniques/study/presentation/presentStudy.ts";
import { tidyRows } from "../../../../../src/techniques/study/presentation/tidyRows.ts";
import { runExact, splitStudy } from "../harness.ts";
import { jobOf, schemaOf } from "../trial/trying.ts";

/** `site` numbers the row's organization from 0, and `id` names its person. */
export type Row = Record<string, string | number | null>;

export function publish<Result extends AnalysisResult>(
	rows: readonly Row[],
	analysis: object,
	{ blockUnits, ...keys }: { blockUnits?: number | undefined; revision?: number } = {},
) {
	const { site, ...table } = Object.fromEntries(
		Object.keys(rows[0]!).map((name) => [name, rows.map((row) => row[name] ?? null)]),
	);
	const job = { ...jobOf(schemaOf(table), { analyses: [analysis] }), ...keys } as ResolvedStudyJob;
	const filled = settingOf(job).columns.map((column) => ({
		...column,
		values: table[column.name]!.map((cell) =>
			"levels" in column && cell !== null ? column.levels.indexOf(String(cell)) : Number(cell ?? Number.NaN),
		),
	}));
	const { setting, tables } = splitStudy(filled, {
		...(site && { sites: new Set(site).size, siteOf: (row: number) => Number(site[row]) }),
		...(table.id && { persons: table.id.map(Number) }),
	});

	const spec = job.analyses[0]!;
	const totals: Float64Array[] = [];
	const exact = kindOf(spec).exact(spec, settingOf(job, setting.organizations));
	const result = runExact(exact, tables, { blockUnits, onSum: (_, total) => totals.push(total) }) as Result;

	const answer = { analyses: [result], organizations: tables.length, rounds: totals.length };
	const outcome = { answer, contributors: tables.length, nameOf: String };
	const section = presentStudy(job, outcome).result!.sections![0]!;
	const text = [
		...(section.warnings ?? []).map(({ message }) => message),
		...section.summary,
		...section.tables.flatMap(({ columns, rows }) => [columns, ...rows].map((cells) => cells.join(" | "))),
		...section.notes,
	].join("\n");
	return {
		result,
		totals,
		text,
		csv: tidyRows(job, outcome).join("\n"),
		figures: () => JSON.stringify(studyFigures(job, outcome)),
	};
}
