/** Runs one or more exact analyses of some rows, and returns all that is published, with the first result. */
import type { AnalysisResult } from "#src/techniques/study/contract/answer.ts";
import { kindOf, settingOf } from "#src/techniques/study/job/analyses.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import { compareAnalyses } from "#src/techniques/study/results/comparisons.ts";
import { presentStudy } from "#src/techniques/study/results/presentStudy.ts";
import { showStudyAnswer } from "#src/techniques/study/results/shownAnswer.ts";
import { runExact, splitStudy } from "../harness.ts";
import { jobOf, schemaOf } from "../trial/trying.ts";
import { studyFigures, tidyRows } from "./reporting.ts";

/** `site` numbers the row's organization from 0, and `id` names its person. */
export type Row = Record<string, string | number | null>;

export function publish<Result extends AnalysisResult>(
	rows: readonly Row[],
	analysis: object,
	{
		blockUnits,
		earlier,
		...keys
	}: {
		/** The analyses that a part of the study has shown. */
		earlier?: number[];
		partOf?: object;
		labels?: object;
		blockUnits?: number | undefined;
		/** Shows the answer as that of a stored study. */
		revision?: number;
		smallestCell?: number;
	} = {},
) {
	const { site, ...table } = Object.fromEntries(
		Object.keys(rows[0]!).map((name) => [name, rows.map((row) => row[name] ?? null)]),
	);
	const job = { ...jobOf(schemaOf(table), { analyses: [analysis].flat() }), ...keys } as ResolvedStudyJob;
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

	const totals: Float64Array[] = [];
	const analyses = job.analyses.map((spec) => {
		const exact = kindOf(spec).exact(spec, settingOf(job, setting.organizations));
		return runExact(exact, tables, { blockUnits, onSum: (_, total) => totals.push(total) }) as Result;
	});

	const answer = { analyses, organizations: tables.length, rounds: totals.length };
	const pick = <One>(all: readonly One[]) => all.filter((_, at) => earlier?.includes(at));
	const part = { ...job, analyses: pick(job.analyses), partOf: { job: "0f", analyses: earlier ?? [] } };
	const before = earlier && [{ job: "0e", isPart: true, comparisons: compareAnalyses(part, pick(analyses)) }];
	const shown = showStudyAnswer(job, answer, compareAnalyses(job, analyses, before));
	const outcome = { answer: shown, contributors: tables.length, nameOf: String };
	const { sections = [], methods } = presentStudy(job, outcome).result!;
	const text = sections
		.flatMap((section) => [
			...(section.warnings ?? []).map(({ message }) => message),
			...section.summary,
			...section.tables.flatMap(({ columns, rows }) => [columns, ...rows].map((cells) => cells.join(" | "))),
			...section.notes,
		])
		.join("\n");
	return {
		result: analyses[0]!,
		shown,
		titles: sections.map(({ title }) => title),
		totals,
		text,
		methods,
		csv: tidyRows(job, outcome).join("\n"),
		figures: () => JSON.stringify(studyFigures(job, outcome)),
	};
}
