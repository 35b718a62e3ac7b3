/**
 * Participants certify a study's states by their hashes. If this build derives another sum, number or sentence from a
 * released revision, it cannot finish that study together with the release. Put such a change in a new revision.
 *
 * @module-tag core
 */
import { globSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, expect, it } from "vitest";
import { findStudySentences } from "../../scripts/releases/studySentences.ts";
import { readStudies, STUDIES_FILE } from "./studies/recording.ts";
import { runCase } from "./studies/run.ts";

/** The warnings and refusals that no pinned study provokes, each by the beginnings of its fixed parts. */
const UNREACHED = [
	// These need a streamed dataset, or more clusters than a small table has.
	["An organization streams this dataset"],
	["It streams its records"],
	["The streamed dataset has events", " distinct times, the limit"],
	["The streamed dataset has more than", " strata, or pairs of a stratum"],
	["An organization has more than", '", the limit for this model', ". For persons, set the schema's key"],
	// These need false totals.
	["The analysis did not finish within"],
	["The analysis cannot continue"],
	["The counts that place a spline's knots"],
	// These need a numerical failure or a rare pattern, for which an earlier check refuses the generated tables.
	["A sum is not finite"],
	["A term cannot be computed from some imputed values"],
	["Its fit did not converge"],
	["Its predictions are too extreme"],
	["Its variance is estimated as zero"],
	["The events of some interval", " persons, whose columns a common baseline"],
	["The fit did not converge"],
	["The records' hazards differ too much"],
	[" one has fewer than"],
	// These need an unlucky draw of noise.
	["The estimate did not settle"],
	["The privacy noise hides how", '" varies within its public bounds'],
	["This level or its reference has too few"],
].flat();

const commits = globSync(`*/${STUDIES_FILE}`, { cwd: import.meta.dirname }).map((file) => dirname(file));

describe.each(commits)("the studies of %s", (commit) => {
	const { studies, sentences } = readStudies(commit);

	it.each(studies)("end in the same state: $study.name, revision $study.revision", (recorded) => {
		const { answer, ...hashes } = runCase(recorded.study, recorded.description);
		const { answer: recordedAnswer, ...recordedHashes } = recorded.outcome;

		// The answers come first, because their difference shows what has changed.
		expect(answer).toEqual(recordedAnswer);
		expect(hashes).toEqual(recordedHashes);
	});

	const answers = JSON.stringify(studies.map(({ outcome }) => outcome.answer));
	const unreached = sentences.filter((sentence) => !answers.includes(JSON.stringify(sentence).slice(1, -1)));

	it("provoke every warning and refusal, except those listed", () => {
		const beginnings = unreached.map((text) => UNREACHED.find((start) => text.startsWith(start)) ?? text);
		expect(beginnings.toSorted()).toEqual(UNREACHED.toSorted());
	});

	it("keep the text of the warnings and refusals that they do not provoke", () => {
		const current = findStudySentences(join(import.meta.dirname, "../.."));
		expect(unreached.filter((sentence) => !current.includes(sentence))).toEqual([]);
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
