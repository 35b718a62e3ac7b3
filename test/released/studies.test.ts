/**
 * Participants certify a study's states by their hashes. If this build derives another sum, number, finding or sentence from a
 * released revision, it cannot finish that study together with the release. Put such a change in a new revision.
 *
 * @module-tag core
 */
import { globSync } from "node:fs";
import { dirname } from "node:path";
import { describe, expect, it } from "vitest";
import { createFinding } from "../../src/techniques/study/findings/shared.ts";
import { writeReleasedSentence } from "../../src/techniques/study/released/writeAnswer.ts";
import { findUnpinnedModes, readStudies, STUDIES_FILE } from "./studies/recording.ts";
import { rewordCurrentTable } from "./studies/rewording.ts";
import { runCase } from "./studies/run.ts";

/** The warnings and refusals that no pinned study of release 0.4.0 provokes. */
const UNREACHED = [
	// These need a streamed dataset, or more clusters than a small table has.
	createFinding("study.unsupported/streamed_persons"),
	createFinding("study.too_many_times/at_site", {}),
	createFinding("study.too_many_times/events", { limit: 500 }),
	createFinding("study.too_many_times/strata", { limit: 500 }),
	createFinding("study.too_many_clusters", { column: "ward", limit: 500, dependsOnTerms: true }),
	// These need false totals.
	createFinding("study.too_many_sums", { maxSums: 40 }),
	createFinding("study.failed/totals"),
	createFinding("study.overflow/knots"),
	// These need a numerical failure or a rare pattern, for which an earlier check refuses the generated tables.
	createFinding("study.overflow/not_finite"),
	createFinding("study.imputed_outside"),
	createFinding("study.not_converged/at_site", {}),
	createFinding("study.withheld/extreme_predictions"),
	createFinding("study.withheld/zero_variance"),
	createFinding("study.disclosive/chosen_interval", { smallestCell: 10 }),
	createFinding("study.not_converged/fit"),
	createFinding("study.overflow/hazards"),
	createFinding("study.disclosive/errors_small_cluster", {
		column: "ward",
		minClusters: 12,
		onlyScored: false,
		smallestCell: 10,
	}),
	// These need an unlucky draw of noise.
	createFinding("study.withheld/not_converged"),
	createFinding("study.withheld/unadjusted", { term: "age" }),
	createFinding("study.withheld/rare_level"),
];

const commits = globSync(`*/${STUDIES_FILE}`, { cwd: import.meta.dirname }).map((file) => dirname(file));

/** Release 0.4.0 recorded revisions 1 to 4, but no list of its modes. */
const BOTH_MODES = ["table_one", "glm", "kaplan_meier", "cox"];
const MODES_OF_0_4 = [
	...[...BOTH_MODES, "propensity", "cumulative_incidence", "meta_analysis", "validation"].map(
		(kind) => `${kind} none`,
	),
	...BOTH_MODES.map((kind) => `${kind} distributed_gaussian`),
].flatMap((mode) => [1, 2, 3, 4].map((revision) => `${mode} ${revision}`));

describe.each(commits)("the studies of %s", (commit) => {
	const recording = readStudies(commit);

	it.each(recording.studies)("end in the same state: $study.name, revision $study.revision", (recorded) => {
		// The release wrote none of these words, so an equal state does not depend on the current table.
		rewordCurrentTable();
		const { answer, ...hashes } = runCase(recorded.study, recorded.description);
		const { answer: recordedAnswer, ...recordedHashes } = recorded.outcome;

		// The answers come first, because their difference shows what has changed.
		expect(answer).toEqual(recordedAnswer);
		expect(hashes).toEqual(recordedHashes);
	});

	it("have a result for each of the release's kinds of analysis, in each of its modes", () => {
		expect(findUnpinnedModes(recording, recording.modes ?? MODES_OF_0_4)).toEqual([]);
	});
});

describe("the studies of release 0.4.0", () => {
	const recording = readStudies("d6ae07fd");

	it("leave only the listed findings unprovoked, which are written in the recorded words", () => {
		const answers = JSON.stringify(recording.studies.map(({ outcome }) => outcome.answer));
		const unreached = recording.sentences!.filter(
			(sentence) => !answers.includes(JSON.stringify(sentence).slice(1, -1)),
		);
		const written = UNREACHED.map((finding) => writeReleasedSentence(finding, 4));
		expect(unreached.filter((part) => !written.some((sentence) => sentence.includes(part)))).toEqual([]);
		expect(written.filter((sentence) => !unreached.some((part) => sentence.includes(part)))).toEqual([]);
	});

	it("do not pin a later kind, mode or revision", () => {
		const later = ["aft none 4", "validation distributed_gaussian 4", "glm none 5"];
		expect(findUnpinnedModes(recording, ["glm none 4", ...later])).toEqual(later);
	});
});
