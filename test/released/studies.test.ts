/**
 * Pins the plan, the sums and the final state of many studies, so that no number changes unnoticed.
 *
 * @module-tag core
 */
import { expect, it } from "vitest";
import { findUnpinnedModes, readStudies } from "./studies/recording.ts";
import { rewordCurrentTable } from "./studies/rewording.ts";
import { listModes, runCase } from "./studies/run.ts";

const recording = readStudies("e17b3432");

it.each(recording.studies)("ends in the recorded state: $study.name", (recorded) => {
	// An equal state therefore does not depend on the sentences.
	rewordCurrentTable();
	const { answer, ...hashes } = runCase(recorded.study, recorded.description);
	const { answer: recordedAnswer, ...recordedHashes } = recorded.outcome;

	// The answers come first, because their difference shows what has changed.
	expect(answer).toEqual(recordedAnswer);
	expect(hashes).toEqual(recordedHashes);
});

it("has a result for each kind of analysis, in each of its modes", () => {
	expect(findUnpinnedModes(recording, [...listModes(), "aft distributed_gaussian"])).toEqual([
		"aft distributed_gaussian",
	]);
});
