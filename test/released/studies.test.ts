/**
 * Pins the plan, the sums and the final state of many studies, so that no number changes unnoticed.
 *
 * @module-tag core
 */
import { expect, it } from "vitest";
import type { StudyAnswer } from "../../src/techniques/study/contract/answer.ts";
import { findUnpinnedModes, readStudies } from "./studies/recording.ts";
import { rewordCurrentTable } from "./studies/rewording.ts";
import { listModes, runCase } from "./studies/run.ts";

const recording = readStudies("e17b3432");

const hasValidation = ({ outcome }: (typeof recording.studies)[number]) =>
	outcome.answer.analyses.some(({ kind }) => kind === "validation");

it.each(recording.studies.filter((one) => !hasValidation(one)))(
	"ends in the recorded state: $study.name",
	(recorded) => {
		// An equal state therefore does not depend on the sentences.
		rewordCurrentTable();
		const { answer, ...hashes } = runCase(recorded.study, recorded.description);
		const { answer: recordedAnswer, ...recordedHashes } = recorded.outcome;

		// The answers come first, because their difference shows what has changed.
		expect(answer).toEqual(recordedAnswer);
		expect(hashes).toEqual(recordedHashes);
	},
);

/** Keeps only the counts of a validation's performance. */
function omitMeasures({ analyses }: StudyAnswer): unknown {
	const isPerformance = (key: string) => ["apparent", "crossValidated", "performance"].includes(key);
	return JSON.parse(JSON.stringify(analyses), (key, value) => {
		if (key === "metrics") return undefined;
		return isPerformance(key) ? [value.records, value.persons, value.events] : value;
	});
}

// The recorded validations took other sums for their measures, which changes the plan and the rounds of their studies.
it.each(recording.studies.filter(hasValidation))(
	"has the recorded results, apart from a validation's measures: $study.name",
	(recorded) => {
		rewordCurrentTable();
		const { answer } = runCase(recorded.study, recorded.description);
		expect(omitMeasures(answer)).toEqual(omitMeasures(recorded.outcome.answer));
	},
);

it("has a result for each kind of analysis, in each of its modes", () => {
	expect(findUnpinnedModes(recording, [...listModes(), "aft distributed_gaussian"])).toEqual([
		"aft distributed_gaussian",
	]);
});
