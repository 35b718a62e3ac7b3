/**
 * Pins the plan, the sums and the final state of many studies, so that no number changes unnoticed.
 *
 * @module-tag core
 */
import { expect, it, vi } from "vitest";
import type { Performance, StudyAnswer } from "../../src/techniques/study/contract/answer.ts";
import { findUnpinnedModes, readStudies } from "./studies/recording.ts";
import { rewordCurrentTable } from "./studies/rewording.ts";
import { listModes, type Outcome, runCase } from "./studies/run.ts";

// A Cox model's baseline hazard is now rounded, and the recorded one is not. gate/joinedCurves.test.ts tests the rounding.
vi.mock(import("../../src/techniques/study/survival/grain.ts"), async (importOriginal) => ({
	...(await importOriginal()),
	roundTo: (value: number) => value,
}));

// The recorded studies did not count unlisted categories, which changes their plans. cohort/otherLevels.test.ts tests that.
vi.mock(import("../../src/techniques/study/cohort/otherLevels.ts"), () => ({
	withOtherLevels: (kind) => kind,
}));

// The recorded fits did not list the totals that the gate compares. gate/nearVariables.test.ts tests those.
vi.mock(import("../../src/techniques/study/regression/termTotals.ts"), async (importOriginal) => ({
	...(await importOriginal()),
	listTermTotals: () => undefined as never,
	listTermMeans: () => undefined as never,
}));

// The recorded sums did not count the records in which two indicators differ. The same file tests that guard.
vi.mock(import("../../src/techniques/study/regression/nearCopies.ts"), () => ({ listNearPairs: () => [] }));

const recording = readStudies("e17b3432");

type Analysis = StudyAnswer["analyses"][number];

/** Whether an analysis is the validation of a logistic or linear model. */
const isRemeasured = (analysis: Analysis) =>
	analysis.kind === "validation" && !("model" in analysis && analysis.model === "cox");

type Recorded = (typeof recording.studies)[number];
type Job = { privacy: { mechanism: string }; analyses: Record<string, unknown>[] };

const listedTimes = ({ kind, proportionalHazardsTest, horizons }: Record<string, unknown>) =>
	(kind === "model_performance" && horizons !== undefined) ||
	kind === "kaplan_meier" ||
	kind === "cumulative_incidence" ||
	proportionalHazardsTest === "km";

/** Exact survival analyses now group their times, so the recorded sums and numbers are those of `revealTimes` and the log-log scale. */
function runRevealing({ study, description, outcome }: Recorded): Outcome {
	const job = study.job as Job;
	if (job.privacy.mechanism !== "none" || !job.analyses.some(listedTimes)) return runCase(study, description);
	const reveal = (one: Job["analyses"][number]) => ({
		...("time" in one && { intervalScale: "log-log" }),
		...one,
		revealTimes: true,
	});
	const analyses = job.analyses.map((one) => (listedTimes(one) ? reveal(one) : one));
	// The key is part of the job, and so of the plan's hash.
	return { ...runCase({ ...study, job: { ...job, analyses } }, description), planHash: outcome.planHash };
}

/** A level of Table 1 whose total is hidden is now hidden in every group. */
function hideRareLevels(answer: StudyAnswer): StudyAnswer {
	type Summary = { count: number | null; levels: { count: number | null; withMissing?: object }[] };
	return JSON.parse(JSON.stringify(answer), (_, row) => {
		if (row?.kind !== "category" || !row.overall?.count) return row;
		const totals = (row.overall as Summary).levels;
		const groups = row.groups.map((group: Summary) => ({
			...group,
			levels: group.levels.map((one, at) => (totals[at]!.count === null ? totals[at] : one)),
		}));
		return { ...row, groups };
	});
}

/** The states that differ from the recorded ones only by those cells. */
const STATES_WITH_RARE_LEVELS: Readonly<Record<string, string>> = {
	"tables and expressions of revision 5": "cfc987b73414452fb359631abc1ae3b77fcbe398d9cdeaaddc25f8442f041045",
};

const hasPooledMetrics = ({ outcome }: Recorded) => outcome.answer.analyses.some(isRemeasured);

/**
 * The current states of the studies whose results were changed on purpose. A private Cox model is more precise, a private
 * regression's performance is that of capped errors, and subgroups have no counts by arm.
 */
const NEW_STATES: Readonly<Record<string, string>> = {
	"every private kind": "df9f8d6907c78bed4971b6e2c1b10c567dd214a77a083eab7c2580a53e569c97",
	"private warnings": "676871043bb61dcc5b43d929711bc2282c05d852b82ca645f6d3e7087ba8d21c",
	"private performance": "5c647373ca8d0a6dafed1e11e5c30f2da230e6b7198b6bbe661f136d0a2f3e7f",
	"private performance of persons": "24c4c66a31eac53cbff415348dddbe108e5489cc0089f51cde57cd769394d81e",
	"regressions of revision 5": "aaab74d0f87798d8d02fac8aff51f9afd86c9547acf9f55fdd8e57cd98d131ff",
	"survival of revision 5": "54261065dfc1f9fb1437da5109e868b0f6823b4cae09d5305fc61b359ec7480c",
};
const hasNewState = ({ study }: Recorded) => study.name in NEW_STATES;

it.each(recording.studies.filter(hasNewState))(
	"has the recorded results, apart from the changed ones: $study.name",
	(recorded) => {
		rewordCurrentTable();
		const { answer, stateHash } = runRevealing(recorded);
		const isPrivate = (recorded.study.job as Job).privacy.mechanism !== "none";
		const isKept = answer.analyses.map((one) => !(isPrivate && (one.kind === "cox" || "caps" in one)));
		const omitChanged = ({ analyses }: StudyAnswer) =>
			JSON.parse(JSON.stringify(analyses.filter((_, at) => isKept[at])), (key, value) =>
				key === "arms" ? undefined : value,
			);

		expect(omitChanged(answer)).toEqual(omitChanged(recorded.outcome.answer));
		expect(stateHash).toBe(NEW_STATES[recorded.study.name]);
	},
);

it.each(recording.studies.filter((one) => !hasPooledMetrics(one) && !hasNewState(one)))(
	"ends in the recorded state: $study.name",
	(recorded) => {
		// An equal state therefore does not depend on the sentences.
		rewordCurrentTable();
		const { answer, ...hashes } = runRevealing(recorded);
		const { answer: recordedAnswer, ...recordedHashes } = recorded.outcome;

		// The answers come first, because their difference shows what has changed.
		const stateHash = STATES_WITH_RARE_LEVELS[recorded.study.name];
		expect(answer).toEqual(stateHash ? hideRareLevels(recordedAnswer) : recordedAnswer);
		expect(hashes).toEqual({ ...recordedHashes, ...(stateHash && { stateHash }) });
	},
);

/** Keeps only the counts of such a validation's performance, and the sizes of its calibration groups. */
function omitMeasures({ analyses }: StudyAnswer): unknown {
	const omit = (key: string, value: Performance) => {
		if (key === "metrics") return undefined;
		if (!["apparent", "crossValidated", "performance"].includes(key)) return value;
		return [value.records, value.persons, value.events, value.calibration.map(({ records }) => records)];
	};
	// A meta-analysis's advice no longer spells out the default errors.
	const omitErrors = (key: string, value: unknown) =>
		key === "analysis" && typeof value === "string" ? value.replace(', errors: "model"', "") : value;
	return analyses.map((one) => JSON.parse(JSON.stringify(one), isRemeasured(one) ? omit : omitErrors));
}

// These validations took other sums for their measures, which changes the plan and the rounds of their studies.
it.each(recording.studies.filter(hasPooledMetrics))(
	"has the recorded results, apart from a logistic or linear validation's measures: $study.name",
	(recorded) => {
		rewordCurrentTable();
		const { answer } = runRevealing(recorded);
		expect(omitMeasures(answer)).toEqual(omitMeasures(hideRareLevels(recorded.outcome.answer)));
	},
);

it("has a result for each kind of analysis, in each of its modes", () => {
	expect(findUnpinnedModes(recording, [...listModes(), "aft distributed_gaussian"])).toEqual([
		"aft distributed_gaussian",
	]);
});
