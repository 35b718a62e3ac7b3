/** The analysis `prevalence`, a sample for CONTRIBUTING.md. Its imports also resolve in src/techniques/study/prevalence. */
import { z } from "zod";
import { levelIn } from "#src/techniques/study/cohort/needs.ts";
import { type AnalysisKind, analysisName } from "#src/techniques/study/contract/kind.ts";
import type { StudySetting } from "#src/techniques/study/contract/table.ts";
import { type Binary, binaryOf, columnOf } from "#src/techniques/study/formula/columns.ts";
import { summedColumn } from "#src/techniques/study/summedSets.ts";
import { prevalenceFindings } from "./findings.ts";
import { estimatePrevalence, type Prevalence } from "./prevalence.ts";
import { prevalenceCells, prevalencePresentation } from "./section.ts";

declare module "#src/techniques/study/contract/answer.ts" {
	interface ResultsByKind {
		prevalence: Prevalence;
	}
}

const keys = z.strictObject({
	kind: z.literal("prevalence").describe("The share of records that have a condition."),
	name: analysisName.optional(),
	event: z.string().min(1).max(256).describe("The column with two values that states the condition."),
});

type PrevalenceSpec = z.infer<typeof keys>;

export const prevalenceKind: AnalysisKind<PrevalenceSpec, Prevalence> = {
	keys,
	budgetWeight: 1,
	columns: (spec, setting) => [readCondition(spec, setting).name],
	needs: (spec, setting) => [levelIn(readCondition(spec, setting))],
	exact: (spec, setting) => estimatePrevalence(readCondition(spec, setting), setting),
	findings: prevalenceFindings,
	disclosedAs: {
		id: "prevalence_sums",
		describe: () => "for each prevalence, counts of records, however small",
	},
	reveals: ({ event }) => [
		`the numbers of records with each value of ${event} and with none, even if the analysis is refused`,
	],
	summed: ({ event }, setting) => [summedColumn(columnOf(setting, event))],
	smallCells: prevalenceCells,
	presentation: prevalencePresentation,
	loadReport: async () => (await import("./report.ts")).prevalenceReport,
};

function readCondition({ event }: PrevalenceSpec, setting: StudySetting): Binary {
	return binaryOf(columnOf(setting, event));
}
