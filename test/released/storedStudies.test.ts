/**
 * The answers that release 0.4.0 computed for revisions 1 to 4 are still shown, without their small counts.
 *
 * @module-tag core
 */
import { describe, expect, it } from "vitest";
import { checkSignedJob, resolveSpecification } from "../../src/catalog/specification.ts";
import { datasetSchemaShape } from "../../src/data/schema.ts";
import { readAnalysisIndex, restoreFacts } from "../../src/jobs/stored/studyAnswers.ts";
import { withoutSmallCounts } from "../../src/techniques/study/cohort/countedWarnings.ts";
import type { AnalysisResult } from "../../src/techniques/study/contract/answer.ts";
import type { StudySetting } from "../../src/techniques/study/contract/table.ts";
import { describeFinding } from "../../src/techniques/study/findings/shared.ts";
import { writeSentences } from "../../src/techniques/study/findings/writeSentences.ts";
import type { ResolvedStudyJob } from "../../src/techniques/study/job/studyJob.ts";
import { presentStudy } from "../../src/techniques/study/results/presentStudy.ts";
import { readStudies } from "./studies/recording.ts";
import { rewordCurrentTable } from "./studies/rewording.ts";

const { studies } = readStudies("d6ae07fd");
const results = studies.flatMap(({ outcome }) =>
	outcome.answer.analyses.filter((one): one is AnalysisResult => !("refused" in one)),
);

function showStored(name: string, revision: number) {
	const { study, description, outcome } = studies.find(
		({ study }) => study.name === name && "revision" in study && study.revision === revision,
	)!;
	const data = { set: "patients", description: datasetSchemaShape.parse(description) };
	const signed = {
		name: "pinned",
		technique: "study",
		data,
		...study.job,
		...(revision > 1 && { revision }),
	};
	const job = resolveSpecification(checkSignedJob(signed)) as ResolvedStudyJob;
	return presentStudy(job, { answer: outcome.answer, contributors: 3, nameOf: String }).result!.sections!;
}

describe("a stored answer", () => {
	it.each([
		["every private kind", 1, "study.outside_bounds", [4, 5]],
		["every private kind", 2, "study.outside_bounds", []],
		["every private kind", 3, "study.baseline_bias", [5]],
		["every exact kind", 4, "study.dispersion_unchecked", [3]],
	])("of %s at revision %i warns with %s in the analyses %j", (name, revision, code, expected) => {
		const sections = showStored(name, revision);
		const warned = [...sections.keys()].filter((at) =>
			sections[at]!.warnings.some((one) => one.code === code),
		);
		expect(warned).toEqual(expected);
	});

	it("hides the few missing values of a Table 1 that revision 2 has counted", () => {
		const rows = showStored("exact warnings", 2)[3]!.tables[0]!.rows;
		const missing = rows.filter(([label]) => label!.trim() === "Missing").flatMap((row) => row.slice(1));
		expect(missing).toContain("<10");
		expect(missing.filter((cell) => /^[1-9]$/.test(cell))).toEqual([]);
	});

	it("is shown in its stored words, and names each warning's analysis", () => {
		rewordCurrentTable();
		for (const { answer } of studies.map(({ outcome }) => outcome)) {
			expect(writeSentences(answer)).toEqual(answer);
			const expected = answer.analyses.flatMap((one, index) =>
				("refused" in one ? [one.refused] : one.warnings).map((found) => [index, describeFinding(found)]),
			);
			const listed = (answer.warnings ?? []).map((one, at) => [
				readAnalysisIndex(one),
				one.message.slice(-String(expected[at]![1]).length),
			]);
			expect(listed).toEqual(expected);
		}
	});
});

describe("a stored sentence", () => {
	const COUNTS: Record<string, RegExp> = {
		"study.negative_times": /(\d+) records?, which the analysis dropped/,
		"study.bad_starts": /(\d+) records?, which the analysis dropped/,
		"study.late_times": /(\d+) records?, so follow-up was censored/,
		"study.rounded_times": /^The times of (\d+)/,
	};

	it.each([
		{ smallestCell: 10, hasPersons: false },
		{ smallestCell: 60, hasPersons: false },
		{ smallestCell: 10, hasPersons: true },
	])("loses a count that is small, or near another count: %o", (rules) => {
		let hidden = 0;
		for (const result of results) {
			const { records, flow } = result;
			const others = [
				0,
				records,
				...(flow ? [flow.selected, ...flow.dropped.map((one) => one.records)] : []),
			];
			const isTelling = (count: number) =>
				rules.hasPersons ||
				others.some((other) => count !== other && Math.abs(count - other) < rules.smallestCell);

			for (const warning of result.warnings) {
				const count = COUNTS[warning.code]?.exec(warning.message!)?.[1];
				const [shown] = withoutSmallCounts(
					{ ...result, warnings: [restoreFacts(warning)] },
					{ setting: rules as StudySetting },
				);
				if (count === undefined || !isTelling(Number(count))) {
					expect(describeFinding(shown!)).toBe(warning.message);
					continue;
				}
				hidden++;
				expect(describeFinding(shown!)).toMatch(/\bsome (of the )?records/);
			}
		}
		expect(hidden).toBeGreaterThan(0);
	});

	it("gives back the facts that its display needs", () => {
		const restored = results.flatMap(({ warnings }) =>
			warnings.map(restoreFacts).filter(({ facts }) => facts),
		);
		expect(new Set(restored.map(({ code }) => code))).toEqual(
			new Set([...Object.keys(COUNTS), "study.narrowed_bounds"]),
		);
	});
});
