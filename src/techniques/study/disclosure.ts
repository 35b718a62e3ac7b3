/** The disclosure statement of a study. */

import {
	aggregated,
	assuming,
	DECLARED_SIZE,
	MAX_FLAGGED_JOBS,
	PUBLIC_SIZE,
	statementOf,
} from "../../jobs/commonDisclosures.ts";
import { ASSUMPTIONS, type DisclosedItem, type Disclosure } from "../../jobs/disclosure.ts";
import { listText } from "../../jobs/results/methods.ts";
import type { AnalysisSpec } from "./contract/kind.ts";
import type { StudyPredictions } from "./contract/predictions.ts";
import type { StudySetting } from "./contract/table.ts";
import { SITE } from "./formula/columns.ts";
import { isDivisible } from "./held/studyPart.ts";
import { kindOf, settingOf } from "./job/analyses.ts";
import { analysisText } from "./job/analysisText.ts";
import type { ResolvedStudyJob } from "./job/studyJob.ts";
import { isSurvivalModel } from "./siteFits/siteModel.ts";

const INDIRECT = [
	"the pooled counts that the disclosure guards test, however small, even if a guard then refuses the analysis",
	"every sum over the other participants, by subtracting one's own part. The disclosure guards test pooled counts only, so such a sum can cover a single organization or record",
	"the values of a few records, if two analyses cover nearly the same ones, as when one of them drops a record with a missing value; and an organization's own totals, if only its records have some level. The disclosure guards test neither",
	"for each sum, whether another participant's values exceeded its range, and from its repetitions the order of magnitude of the largest",
];
const MANY_TIMES =
	"whether a participant that streams its records has more distinct event times than a Cox model can take";
const OUTSIDE_VALUES =
	"a number or date outside the schema's bounds, if it dominates a sum, because such values are summed as recorded";
const LAST_DIGITS =
	"in the last digits of each total, a trace of how it is split among the participants, because each rounds its own part";

const CRAFTED_MODEL =
	"only the members that trained it can tell that it is genuine. A crafted model can single out records, by its predictions or by a cohort and an outcome that the job does not show";

const TRIAL_TIME = "how long the organization's trial of the study on its records takes";
/** See trial/README.md. */
const FLAGGED: DisclosedItem = {
	id: "flagged_study",
	what: "whether an organization's records flag the study, because it then waits for a person",
	details: [
		TRIAL_TIME,
		`a submitter can use this to test one person's values, until ${MAX_FLAGGED_JOBS} studies of the dataset were flagged since a person's last decision or the node's restart; the findings stay with the organization's approvers`,
	],
	to: { kind: "members" },
	protection: { kind: "exact" },
	assumes: [],
};

const FLAGGED_ANALYSES: DisclosedItem = {
	...FLAGGED,
	what: "which analyses an organization's records flag, because those then wait for a person while the others run",
	details: [
		TRIAL_TIME,
		`a submitter can use this to test one person's values, until ${MAX_FLAGGED_JOBS} analyses of the dataset were flagged since a person's last decision or the node's restart; the findings stay with the organization's approvers`,
		"if some analyses wait, members also learn whether any row of a database changes before they have run",
	],
};

type Numbered = readonly [index: number, spec: AnalysisSpec];

export function studyDisclosure(job: ResolvedStudyJob): Disclosure {
	const { privacy, analyses } = job;
	const item = (id: string, what: string, details: readonly string[]): DisclosedItem => ({
		...aggregated(id, what, privacy),
		details,
	});
	const listed = analyses.map((spec) => `${analysisText(spec)}${spec.name ? `; name: ${spec.name}` : ""}`);
	const count = analyses.length === 1 ? "1 analysis" : `${analyses.length} analyses`;
	const model = job.predictions !== undefined && discloseModel(job.predictions, privacy.mechanism === "none");
	if (privacy.mechanism !== "none") {
		const what = `noisy sums over the participants for ${count}, and the results that follow from them`;
		const own =
			analyses.some((spec) => "sites" in spec && spec.sites === true) &&
			item(
				"organization_metrics",
				"each organization's own noisy sums, record count and metrics, by name",
				[],
			);
		return statementOf([item("aggregate", what, listed), own, model, DECLARED_SIZE], ["privateStudies"]);
	}
	const setting = settingOf(job);
	const families = [...Map.groupBy(analyses.entries(), ([, spec]) => kindOf(spec).disclosedAs.id)];
	const rounds = "the number of rounds, which shows how fast the fits converge or whether one is refused";
	return statementOf(
		[
			item("aggregate", `sums over the participants for ${count}, which can reveal single records`, listed),
			...families.map(([id, members]) =>
				assuming(
					{
						...item(id, describeSums(members, setting) + bySite(members), factsOf(members, setting)),
						...(members.some(([, spec]) => showsOwnTotals(spec, setting)) && { showsOwnTotals: true }),
					},
					ASSUMPTIONS.noFalseTotals,
				),
			),
			item(
				"indirect",
				"small counts, the magnitude of sums that overflow and, by subtraction, sums that can cover a single organization or record",
				[...INDIRECT, ...(analyses.some(isSurvivalModel) ? [MANY_TIMES] : []), OUTSIDE_VALUES, LAST_DIGITS],
			),
			{ ...aggregated("round_count", rounds, privacy), to: { kind: "members" } },
			isDivisible(job) ? FLAGGED_ANALYSES : FLAGGED,
			model,
			PUBLIC_SIZE,
		],
		["exactStudies"],
	);
}

/** The model is an earlier release, to which this job adds nothing. The job does widen its audience. */
function discloseModel({ model, trainedOn, testSetsOf }: StudyPredictions, isExact: boolean): DisclosedItem {
	return {
		id: "validated_model",
		what: `model ${model} with the job that made it, also to members that did not take part in that job`,
		details: [
			`the model reveals what its own job's statement says about the records of dataset ${trainedOn}, and this job spends no budget on it`,
			"a study's fit comes with the whole result of its analysis, including the counts that tables hide",
			"a model of boosted splines comes with its second model, which was trained without the test sets. The differences between the two can rest on a single record",
			testSetsOf === undefined
				? "every participant applies it to all of its records"
				: "the members that trained it apply it to their test sets, and all others to all of their records",
			...(isExact ? [CRAFTED_MODEL] : []),
		],
		to: { kind: "members" },
		protection: { kind: "declared", isModel: true },
		assumes: [],
	};
}

function describeSums(numbered: readonly Numbered[], setting: StudySetting): string {
	const members = numbered.map(([, spec]) => ({ spec, kind: kindOf(spec) }));
	return members[0]!.kind.disclosedAs.describe(members, setting);
}

function showsOwnTotals(spec: AnalysisSpec, setting: StudySetting): boolean {
	const kind = kindOf(spec);
	return (
		findSiteKey(spec) !== undefined || kind.disclosedAs.showsOwnTotals?.({ spec, kind }, setting) === true
	);
}

/** Returns the key that divides an analysis's sums by organization. */
function findSiteKey(spec: AnalysisSpec): string | undefined {
	if ("by" in spec && spec.by === SITE) return "by";
	return "strata" in spec && [spec.strata].flat().includes(SITE) ? "strata" : undefined;
}

function bySite(members: readonly Numbered[]): string {
	const keys = [...new Set(members.flatMap(([, spec]) => findSiteKey(spec) ?? []))];
	if (keys.length === 0) return "";
	return `; with ${keys.map((key) => `\`${key}: site()\``).join(" or ")}, all of this for each organization alone`;
}

/** States each fact once, and names its analyses unless it holds for all of these. */
function factsOf(members: readonly Numbered[], setting: StudySetting): string[] {
	const all = members.flatMap(([index, spec]) =>
		kindOf(spec)
			.reveals(spec, setting)
			.map((fact) => ({ fact, number: String(index + 1) })),
	);
	return [...Map.groupBy(all, ({ fact }) => fact)].map(([fact, uses]) => {
		if (uses.length === members.length) return fact;
		return `in ${uses.length === 1 ? "analysis" : "analyses"} ${listText(uses.map(({ number }) => number))}: ${fact}`;
	});
}
