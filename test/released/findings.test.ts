/**
 * Anyone can reword a study's current sentences, because no certified state depends on them. studies.test.ts shows
 * that for revisions 1 to 4.
 *
 * @module-tag core
 */
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { findStudySentences } from "../../scripts/releases/studySentences.ts";
import { withoutSmallCounts } from "../../src/techniques/study/cohort/countedWarnings.ts";
import type { AnalysisResult } from "../../src/techniques/study/contract/answer.ts";
import type { Finding, Warning } from "../../src/techniques/study/contract/finding.ts";
import type { ReleasedRevision } from "../../src/techniques/study/contract/revisions.ts";
import type { StudySetting } from "../../src/techniques/study/contract/table.ts";
import { describeFinding } from "../../src/techniques/study/findings/shared.ts";
import { writeSentences } from "../../src/techniques/study/findings/writeSentences.ts";
import { readAnalysisIndex, readFacts } from "../../src/techniques/study/released/readAnswer.ts";
import { TEST_NAMES } from "../../src/techniques/study/released/testNames.ts";
import { writeReleasedSentence } from "../../src/techniques/study/released/writeAnswer.ts";
import { readStudies } from "./studies/recording.ts";
import { REWORDED, rewordCurrentTable } from "./studies/rewording.ts";
import { runCase } from "./studies/run.ts";

const { studies } = readStudies("d6ae07fd");

/** Returns every string in a value, with the key under which it is stored. */
function listStrings(value: unknown, key = ""): [key: string, text: string][] {
	if (typeof value === "string") return [[key, value]];
	if (Array.isArray(value)) return value.flatMap((one) => listStrings(one, key));
	return Object.entries(value ?? {}).flatMap(([field, one]) => listStrings(one, field));
}

describe("with every current sentence reworded", () => {
	const distinct = [...new Map(studies.map((one) => [one.study.name, one])).values()];
	it.each(distinct)("$study.name keeps the state of revision 5, which has no sentence", (recorded) => {
		const run = () => runCase({ ...recorded.study, revision: 5 }, recorded.description);
		const outcome = run();
		rewordCurrentTable();
		expect(run()).toEqual(outcome);

		// Text with a space is a test's name, or is built from the job's formulas and the participants' names.
		const fromJob = ["formula", "term", "terms", "subject", "spline", "analysis", "group", "comparison"];
		const identifiers: string[] = Object.values(TEST_NAMES);
		const texts = listStrings(outcome.answer).filter(
			([key, text]) => text.includes(" ") && !fromJob.includes(key) && !identifiers.includes(text),
		);
		expect(texts).toEqual([]);

		// Every finding fits its schema, so the view writes all of its sentences from the table.
		const shown = listStrings(writeSentences(outcome.answer))
			.filter(([key]) => ["message", "reason", "withheld", "caution"].includes(key))
			.map(([, text]) => text.replaceAll(REWORDED, "").trim());
		expect(new Set(shown)).toEqual(new Set([""]));
	});
});

it("the code that computes an answer has no sentence", () => {
	expect(findStudySentences(join(import.meta.dirname, "../.."), ["released/**"])).toEqual([]);
});

describe("the stored answers of release 0.4.0", () => {
	const results = studies.flatMap(({ study, outcome }) =>
		outcome.answer.analyses.flatMap((result) =>
			"refused" in result ? [] : [{ result, revision: study.revision as ReleasedRevision }],
		),
	);

	/** How that release hid a count. It showed that of invalid starts, which now follows the same rule. */
	function hideByText(warning: Warning, { records, flow }: AnalysisResult, setting: StudySetting): string {
		const patterns: Record<string, [RegExp, string]> = {
			"study.negative_times": [/(\d+) records?(?=, which the analysis dropped)/, "some records"],
			"study.bad_starts": [/(\d+) records?(?=, which the analysis dropped)/, "some records"],
			"study.late_times": [/(\d+) records?(?=, so follow-up was censored)/, "some records"],
			"study.rounded_times": [/(?<=^The times of )(\d+)/, "some"],
		};
		const [words, instead] = patterns[warning.code] ?? [];
		if (words === undefined) return warning.message!;

		const others = [0, records, ...(flow ? [flow.selected, ...flow.dropped.map((one) => one.records)] : [])];
		const isTelling = (count: number) =>
			setting.hasPersons ||
			others.some((other) => count !== other && Math.abs(count - other) < setting.smallestCell);
		return warning.message!.replace(words, (text, count) => (isTelling(Number(count)) ? instead! : text));
	}

	it.each([
		{ smallestCell: 10, hasPersons: false },
		{ smallestCell: 60, hasPersons: false },
		{ smallestCell: 10, hasPersons: true },
	])("hide the same counts as before: %o", (rules) => {
		const setting = rules as StudySetting;
		const hiddenCodes = new Set<string>();
		for (const { result, revision } of results) {
			const expected = result.warnings.map((one) => hideByText(one, result, setting));
			const written = withoutSmallCounts(result, setting).map((one) => {
				if (one.message !== undefined) return one.message;
				hiddenCodes.add(one.code);
				return writeReleasedSentence(one as Finding, revision);
			});
			expect(written).toEqual(expected);
		}
		expect(hiddenCodes.size).toBeGreaterThanOrEqual(rules.hasPersons ? 3 : 1);
	});

	it("give back the facts from which their sentences were written", () => {
		const recovered = results.flatMap(({ result, revision }) =>
			result.warnings.flatMap((one) => {
				const facts = readFacts(one);
				return facts ? [{ ...one, written: writeReleasedSentence({ code: one.code, facts }, revision) }] : [];
			}),
		);
		expect(recovered.map(({ written }) => written)).toEqual(recovered.map(({ message }) => message));
		expect(new Set(recovered.map(({ code }) => code))).toEqual(
			new Set([
				"study.negative_times",
				"study.late_times",
				"study.rounded_times",
				"study.bad_starts",
				"study.narrowed_bounds",
			]),
		);
	});

	it("are shown in their stored words, and name each warning's analysis", () => {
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
