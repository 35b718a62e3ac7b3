/** Adds the sample analysis to the registry, as CONTRIBUTING.md describes, and follows it from the job file to the report. */
import { expect, it, vi } from "vitest";
import { parse } from "yaml";
import { jobDocument } from "#node/jobs/reporting/jobDocument.ts";
import { plainDisclosure } from "#src/catalog/plainDisclosure.ts";
import { checkAnyJob } from "#src/catalog/specification.ts";
import { htmlOf } from "#src/documents/html.ts";
import { plainAnalyses } from "#src/techniques/study/job/plainAnalyses.ts";
import { studies } from "#src/techniques/study/technique.ts";
import { detailOfStudy } from "./presentation/jobDetail.ts";
import { publish } from "./presentation/publishing.ts";
import { studyFigures, tidyRows } from "./presentation/reporting.ts";
import { finishedStudy } from "./presentation/studies.ts";
import { jobOf, schemaOf, TABLES, tryOn } from "./trial/trying.ts";

// This is the one line in the registry.
vi.mock("#src/techniques/study/job/allKinds.ts", async (importRegistry) => ({
	...(await importRegistry()),
	prevalenceKind: (await import("#test/samples/analyses/prevalence/kind.ts")).prevalenceKind,
}));

const FILE = parse(`
name: recurrence
technique: study
data: { set: t }
privacy: { mechanism: none }
analyses:
  - { kind: prevalence, event: cens }
  - { kind: prevalence, event: cens, where: age < 30 }
`);

const study = finishedStudy(FILE.analyses);
const detail = detailOfStudy(study);
const [section, refused] = detail.presentation!.result!.sections!;
const outcome = { answer: study.answer, nameOf: String };

it("shows the result in the presentation, the tidy rows and the report", () => {
	expect(section).toMatchObject({
		summary: ["686 records with 299 events from 3 organizations; no record dropped."],
		tables: [{ title: "Prevalence", rows: [["cens", "43.6 (39.9 to 47.3)"]] }],
	});

	// In R: prop.test(299, 686, correct = FALSE)
	const [header, first] = tidyRows(study.job, outcome);
	expect(Object.fromEntries(header!.map((column, at) => [column, first![at]]))).toMatchObject({
		kind: "prevalence",
		quantity: "prevalence",
		estimate: 299 / 686,
		lower: expect.closeTo(0.3992122, 6),
		upper: expect.closeTo(0.4732222, 6),
	});

	const report = htmlOf(jobDocument(detail, studyFigures(study.job, outcome)));
	for (const text of [
		"Analysis 1: Prevalence",
		"43.6 (39.9 to 47.3)",
		"Prevalence of cens",
		"we estimated the prevalence",
	])
		expect(report).toContain(text);
});

it("refuses a rare condition with its own facts and sentence", () => {
	expect(study.answer.analyses[1]).toMatchObject({
		refused: { code: "study.disclosive", facts: { variant: "rare_condition", column: "cens" } },
	});
	expect(refused!.warnings![0]!.message).toContain('A value of "cens" occurs in fewer than 10 records.');
});

it("tells approvers what it computes and reveals", () => {
	expect(studies.disclosure(study.job).items.find(({ id }) => id === "prevalence_sums")!.details).toContain(
		"the numbers of records with each value of cens and with none, even if the analysis is refused",
	);
	expect(plainDisclosure(study.job, 0).exact).toContain(
		"for each prevalence, counts of records, however small",
	);
	expect(plainAnalyses(study.job, String)).toBe("2 analyses: prevalence");
});

it("hides its counts if they differ from another analysis's by a small cell", () => {
	const rows = Array.from({ length: 120 }, (_, age) => ({ age, ill: age % 2 }));
	const prevalence = { kind: "prevalence", event: "ill" };
	const { text, csv } = publish(rows, [prevalence, { ...prevalence, where: "age > 2" }]);

	expect(text).toContain("ill | 50.0 (");
	expect(text).toContain("ill | *");
	expect(text).toContain("111–119 records with 51–60 events");
	expect(csv).toContain("2,,prevalence,prevalence,ill,,,,,");
	expect(text + csv).not.toMatch(/\b117\b/);
});

it("is flagged by the local trial if it singles out a few records", async () => {
	const table = TABLES.gbsg2!;
	const tryWhere = async (where: string) => {
		const analyses = [FILE.analyses[0], { ...FILE.analyses[0], where }];
		return (await tryOn(table, jobOf(schemaOf(table), { analyses }))).findings;
	};

	expect(await tryWhere("age > 50")).toEqual([]);
	expect(await tryWhere("age > 21")).not.toEqual([]);
});

it("is refused in a differentially private study, for which it has no form", () => {
	expect(() => checkAnyJob({ ...FILE, privacy: { mechanism: "distributed_gaussian", epsilon: 1 } })).toThrow(
		"kind prevalence has no differentially private form",
	);
});
