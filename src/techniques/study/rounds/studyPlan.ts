/** The size, noise and charges of a study's rounds, as a pure function of the job and its participants. */

import { hasCode } from "#crypto/error.ts";
import { WIDE_BITS, wordCount } from "#crypto/masking/wideRing.ts";
import type { ContributionFacts, RoundCharge, TotalCharge } from "#src/jobs/charges.ts";
import type { Participation } from "#src/jobs/participation.ts";
import { composed } from "#src/privacy/accounting/events.ts";
import { PARTITIONS } from "#src/privacy/budget/records.ts";
import { slackDelta } from "#src/privacy/noiseShares.ts";
import { releaseEvent } from "#src/privacy/planning/severalSites.ts";
import { MAX_SAMPLER_DISTANCE, requireSlackFits, slackEpsilon } from "#src/privacy/slack.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import type { StudySetting } from "../contract/table.ts";
import { buildTermsDesign } from "../formula/design.ts";
import { type Imputing, imputingOf } from "../imputation/imputeKey.ts";
import { type BuiltAnalysis, kindOf, type Study, studyOf } from "../job/analyses.ts";
import type { ResolvedStudyJob, StudyPrivacy } from "../job/studyJob.ts";
import { formulaOfTerms } from "../mixed/clusterTerm.ts";
import { isSurvival } from "../siteFits/siteModel.ts";
import { FLAG_ELEMENTS, MAX_REPETITIONS } from "./exactSums.ts";
import { calibrateStudy, planNoise } from "./noisePlan.ts";
import { type Encoding, StudyRun } from "./studyRun.ts";
import { WORD_BYTES } from "./studyState.ts";

export interface StudyPlan extends Encoding {
	readonly organizations: readonly string[];
	/** The maximum number of rounds. */
	readonly rounds: number;
	/** The number of ring elements in every round's vector. */
	readonly length: number;
	/** An upper estimate of the size of a global state. */
	readonly stateBytes: number;
	/** An estimate of the doubles per row that the table and the analyses' design matrices hold. */
	readonly valuesPerRow: number;
	/** The names of the first round's sums. */
	readonly pending: readonly string[];
}

/** An exact study repeats a round whose sum was lost. */
const SPARE_ROUNDS = 8;
/** Room in a state for names and messages, and in the answer for the results that follow from one word. */
const TEXT_BYTES_PER_ANALYSIS = 2 ** 15;
const ANSWER_BYTES_PER_WORD = 128;
/** The outcome, weights, offsets, indices and other vectors that an analysis keeps besides its columns. */
const VECTORS_PER_ANALYSIS = 8;
/** The tables that an imputation's survey and chain, or a validation's whole fit and scores, amount to. */
const SUPPORTING_TABLES = 3;

/** @throws AlthingError `job.invalid`, `privacy.no_headroom`, `privacy.no_honest_noise` */
export function planStudy(job: ResolvedStudyJob, who: Participation): StudyPlan {
	const organizations =
		who.organizations ?? Array.from({ length: who.participants }, (_, i) => `participant ${i + 1}`);
	const study = studyOf(job, organizations);
	const sumOver = (sizeOf: (built: BuiltAnalysis) => number) =>
		study.analyses.reduce((sum, built) => sum + sizeOf(built), 0);
	const { privacy } = job;
	const encoding = encodingOf(job, study, who);
	const elementBytes = WORD_BYTES * wordCount(1, encoding.modulusBits);
	const plan = {
		organizations,
		rounds: maxRounds(study),
		length: sumOver(elementsOf),
		stateBytes: sumOver(
			(built) =>
				TEXT_BYTES_PER_ANALYSIS +
				elementsOf(built) * Math.max(elementBytes * roundsOf(built), ANSWER_BYTES_PER_WORD),
		),
		valuesPerRow: study.columns.length + sumOver((built) => valuesPerRowOf(built, study.setting)),
		pending: new StudyRun(study, encoding).pending,
		...encoding,
	};
	if (privacy.mechanism !== "none")
		requireSlackFits(privacy, plan.rounds * slackOfRound(privacy, plan, MAX_SAMPLER_DISTANCE));
	return plan;
}

export function maxRounds({ analyses }: Study): number {
	const ends = analyses.map((built) => {
		const waited = built.weightsFrom === undefined ? 0 : roundsOf(analyses[built.weightsFrom]!);
		return waited + roundsOf(built) + (built.mode === "exact" ? SPARE_ROUNDS : 0);
	});
	return Math.max(...ends);
}

function roundsOf({ mode, analysis }: BuiltAnalysis): number {
	return mode === "exact" ? analysis.maxSums + MAX_REPETITIONS : analysis.shares.length;
}

function elementsOf({ mode, analysis }: BuiltAnalysis): number {
	return analysis.maxLength + (mode === "exact" ? FLAG_ELEMENTS : 0);
}

/** Every imputed copy and every fit of a validation keeps its own matrices until the analysis ends. */
function valuesPerRowOf(built: BuiltAnalysis, setting: StudySetting): number {
	const spec: AnalysisSpec & Imputing = built.spec;
	const width = Math.max(
		indicatorsOf(built),
		kindOf(spec).countTerms?.(spec, setting) ?? termCountOf(spec, setting),
	);
	const ofFit = VECTORS_PER_ANALYSIS + 2 * width;

	const copies = imputingOf(spec)?.copies;
	if (copies !== undefined) return (SUPPORTING_TABLES + copies) * (VECTORS_PER_ANALYSIS + ofFit);
	const refits = kindOf(spec).countRefits?.(spec, setting);
	if (refits === undefined) return ofFit;
	return SUPPORTING_TABLES * ofFit + refits * (VECTORS_PER_ANALYSIS + width);
}

function termCountOf(spec: AnalysisSpec & { readonly formula?: string }, setting: StudySetting): number {
	const { formula } = spec;
	if (formula === undefined) return 0;
	return buildTermsDesign(formulaOfTerms(formula, kindOf(spec)), setting, { survival: isSurvival(formula) })
		.terms.length;
}

function indicatorsOf({ columns }: BuiltAnalysis): number {
	return columns.reduce((sum, column) => sum + (column.kind === "category" ? column.levels.length : 1), 0);
}

/** Follows the rule of src/jobs/keys/sumBits.ts. */
function encodingOf(
	{ privacy, aggregation }: ResolvedStudyJob,
	{ analyses }: Study,
	who: Participation,
): Encoding {
	if (privacy.mechanism === "none") return { modulusBits: WIDE_BITS };

	const modulusBits = aggregation.sumBits ?? 32;
	const demands = analyses
		.filter((built) => built.mode === "private")
		.map(({ spec, analysis: { shares, maxLength } }) => ({
			shares,
			maxLength,
			budgetWeight: kindOf(spec).budgetWeight,
		}));
	const multiplier = calibrateStudy(privacy);
	try {
		return { modulusBits, noise: planNoise(demands, multiplier, who, modulusBits) };
	} catch (error) {
		if (!hasCode(error, "privacy.no_headroom")) throw error;
		return { modulusBits: WIDE_BITS, noise: planNoise(demands, multiplier, who, WIDE_BITS) };
	}
}

function slackOfRound(privacy: StudyPrivacy, plan: StudyPlan, samplerDistance: number): number {
	return slackDelta({
		sigmaLocal: Math.min(...plan.noise!.analyses.flatMap(({ sigmasLocal }) => sigmasLocal)),
		length: plan.length,
		maximumContributors: plan.organizations.length,
		samplerDistance,
		epsilon: slackEpsilon(privacy.epsilon),
	});
}

/** A round costs what the plan gives it, even if some of its analyses have stopped. It reads both partitions. */
export function roundCharges(
	{ privacy }: ResolvedStudyJob,
	plan: StudyPlan,
	{ round, samplerDistance }: ContributionFacts,
): RoundCharge[] {
	if (privacy.mechanism === "none") return [];
	const event = releaseEvent(privacy, 1, plan.noise!.roundMultipliers[round]!);
	const extraDelta = slackOfRound(privacy, plan, samplerDistance);
	return PARTITIONS.map((partition) => ({ partition, event, extraDelta }));
}

export function totalCharges({ privacy }: ResolvedStudyJob, { noise }: StudyPlan): TotalCharge[] {
	if (privacy.mechanism === "none") return [];
	const event = composed(
		...noise!.roundMultipliers.map((multiplier) => releaseEvent(privacy, 1, multiplier)),
	);
	return PARTITIONS.map((partition) => ({ partition, event }));
}
