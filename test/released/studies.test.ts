/**
 * Participants certify a study's states by their hashes. If this build derives another sum, number or sentence from a
 * released revision, it cannot finish that study together with the release. Put such a change in a new revision.
 *
 * @module-tag core
 */
import { globSync } from "node:fs";
import { dirname } from "node:path";
import { describe, expect, it } from "vitest";
import { createFinding } from "../../src/techniques/study/findings/shared.ts";
import { writeReleasedSentence } from "../../src/techniques/study/released/writeAnswer.ts";
import { readStudies, STUDIES_FILE } from "./studies/recording.ts";
import { rewordCurrentTable } from "./studies/rewording.ts";
import { runCase } from "./studies/run.ts";

/** The warnings and refusals that no pinned study provokes. */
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

describe.each(commits)("the studies of %s", (commit) => {
	const { studies, sentences } = readStudies(commit);

	it.each(studies)("end in the same state: $study.name, revision $study.revision", (recorded) => {
		// The release wrote none of these words, so an equal state does not depend on the current table.
		rewordCurrentTable();
		const { answer, ...hashes } = runCase(recorded.study, recorded.description);
		const { answer: recordedAnswer, ...recordedHashes } = recorded.outcome;

		// The answers come first, because their difference shows what has changed.
		expect(answer).toEqual(recordedAnswer);
		expect(hashes).toEqual(recordedHashes);
	});

	const answers = JSON.stringify(studies.map(({ outcome }) => outcome.answer));
	const unreached = sentences.filter((sentence) => !answers.includes(JSON.stringify(sentence).slice(1, -1)));

	it("leave only the listed findings unprovoked, which are written in the recorded words", () => {
		const written = UNREACHED.map((finding) => writeReleasedSentence(finding, 4));
		expect(unreached.filter((part) => !written.some((sentence) => sentence.includes(part)))).toEqual([]);
		expect(written.filter((sentence) => !unreached.some((part) => sentence.includes(part)))).toEqual([]);
	});
});

it("every kind of analysis has a pinned result in each of its modes and revisions", () => {
	const pinned = commits.flatMap((commit) =>
		readStudies(commit).studies.flatMap(({ study, outcome }) => {
			const { privacy } = study.job as { privacy: { mechanism: string } };
			const results = outcome.answer.analyses.filter((analysis) => !("refused" in analysis));
			return results.map(({ kind }) => `${kind} ${privacy.mechanism} ${study.revision}`);
		}),
	);

	const both = ["table_one", "glm", "kaplan_meier", "cox"];
	const exact = [...both, "propensity", "cumulative_incidence", "meta_analysis", "validation"];
	const modes = [
		...exact.map((kind) => `${kind} none`),
		...both.map((kind) => `${kind} distributed_gaussian`),
	];
	const wanted = modes.flatMap((mode) => [1, 2, 3, 4].map((revision) => `${mode} ${revision}`));
	expect(wanted.filter((one) => !pinned.includes(one))).toEqual([]);
});
