/** Collects what the card and the report of a trained model say about its development and its performance. */

import { distinctName } from "#src/audit/memberNames.ts";
import type { CardEvaluation, CardReporting, ModelCardFacts } from "#src/learning/formats/modelCard.ts";
import type { ResolvedSplineJob } from "#src/techniques/boostedSplines/job/splineJob.ts";
import { readAnswer } from "#src/techniques/boostedSplines/rounds/jobState.ts";
import type { SplineAnswer } from "#src/techniques/boostedSplines/validation/answer.ts";
import {
	listSplineReports,
	type PerformanceReport,
} from "#src/techniques/boostedSplines/validation/report.ts";
import { informative } from "#src/techniques/training/evaluation/metricText.ts";
import { findPositiveClass } from "#src/techniques/training/evaluation/qualityText.ts";
import type { JobDetail } from "../../api/jobs/jobs.ts";
import type { LoadedModel } from "../recordedModels.ts";
import { factsOf, type ModelMetrics, shownMetrics } from "../records.ts";
import {
	type Audience,
	presentMeasurement,
	presentTestMetrics,
	UNNAMED_SITE,
} from "../report/evaluations.ts";
import { presentValidations } from "../report/validations.ts";
import { describeDevelopment } from "./development.ts";

export interface Evidence {
	/** The training job, if the node still knows it. */
	readonly job?: Partial<Pick<JobDetail, "participants">> | undefined;
	readonly validations: readonly JobDetail[];
}

export async function buildReporting(
	loaded: LoadedModel,
	facts: ModelCardFacts,
	{ job, validations }: Evidence,
	audience: Audience,
): Promise<CardReporting> {
	const { spec, record } = loaded;
	const stored = factsOf(record);
	const metrics = informative(shownMetrics(stored, loaded));
	const hasNoise = spec.privacy.mechanism !== "none";
	const answer = await readSplineAnswer(loaded);
	const nameOf = (peer: string) =>
		audience === "card" ? UNNAMED_SITE : distinctName(job?.participants ?? [], peer);
	const reports = answer && listSplineReports(spec as ResolvedSplineJob, answer, nameOf);
	const { label } = spec.data.description;
	const positiveClass = findPositiveClass(label);
	const own =
		reports?.map((report) => presentSplineReport(report, facts, audience, positiveClass)) ??
		presentTestMetrics(facts, metrics, label);
	const { evaluations, omitted } = presentValidations(validations, facts.cost!, audience);
	return {
		...describeDevelopment(spec, stored.participants, loaded.earlierVersion),
		size: describeSize(metrics, hasNoise, answer, positiveClass, reports),
		evaluations: [...own, ...evaluations],
		omitted,
	};
}

/** The model's state has the answer, also if one organization trained alone or the node has left the federation. */
async function readSplineAnswer({ spec, model }: LoadedModel): Promise<SplineAnswer | undefined> {
	if (spec.model.kind !== "boosted_splines") return undefined;
	const portable = await model.portable(false);
	return "state" in portable ? readAnswer(portable.state) : undefined;
}

function presentSplineReport(
	report: PerformanceReport,
	{ quality }: ModelCardFacts,
	audience: Audience,
	positiveClass: string | undefined,
): CardEvaluation {
	const events = report.shown?.events;
	const ofEvents = typeof events === "number" ? [`There were ${formatEvents(events, positiveClass)}.`] : [];
	const warnings = report.kind === "test" ? (quality?.warnings ?? []) : [];
	return presentMeasurement(
		{ ...report, summary: [...report.summary, ...ofEvents], warnings, positiveClass },
		audience,
	);
}

function describeSize(
	{ testRecords, countsPersons, tooNoisy }: ModelMetrics,
	hasNoise: boolean,
	answer: SplineAnswer | undefined,
	positiveClass: string | undefined,
	reports: readonly PerformanceReport[] = [],
): string | undefined {
	const { records, persons } = answer?.fitted ?? {};
	const units = countsPersons ? "persons" : "records";
	const [test, leftOut] = reports.map(({ shown }) => shown);
	// Only leaving out sites counts the events of all records.
	const events = leftOut?.records === records ? leftOut?.events : undefined;
	const sentences = [
		records !== undefined &&
			`The final model was fitted to ${formatCount(records)} records${persons === undefined ? "" : ` from ${formatCount(persons)} persons`}.`,
		typeof events === "number" && `They include ${formatEvents(events, positiveClass)}.`,
		testRecords !== undefined &&
			!tooNoisy &&
			(hasNoise
				? `The test set had about ${formatCount(Number(testRecords.toPrecision(2)))} ${units}. Under differential privacy, exact counts of records and events were not released.`
				: `The test set had ${formatCount(testRecords)} ${units}.`),
		typeof test?.events === "number" &&
			`There were ${formatEvents(test.events, positiveClass)} in the test set.`,
	].filter(Boolean);
	return sentences.length === 0
		? undefined
		: `Althing did not calculate a required sample size. ${sentences.join(" ")}`;
}

function formatEvents(count: number, positiveClass: string | undefined): string {
	return `${formatCount(count)} events${positiveClass === undefined ? "" : ` (outcome "${positiveClass}")`}`;
}

function formatCount(count: number): string {
	return Math.round(count).toLocaleString("en");
}
