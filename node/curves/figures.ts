/** Converts a trainer's answer to this organization's own figures, by the rules that the federation's follow. */
import { AlthingError } from "../../crypto/error.ts";
import { LOSS_BOUND } from "../../src/techniques/training/evaluation/metrics.ts";
import { metricEntries, namedMetricsOf } from "../../src/techniques/training/evaluation/namedMetrics.ts";
import { readScoreKind } from "../../src/techniques/training/evaluation/scoreKind.ts";
import {
	markNotFinite,
	uncappedMetrics,
} from "../../src/techniques/training/evaluation/uncappedEvaluation.ts";
import { isForApp, loopOf } from "../../src/techniques/training/job/loopChoice.ts";
import { readUncappedAnswer } from "../../src/techniques/training/local/uncappedAnswers.ts";
import { errorOf } from "../../src/techniques/training/release/labelUnit.ts";
import { selectReportable } from "../../src/techniques/training/release/reportableMetrics.ts";
import type { SiteFigures } from "../api/jobs/curves.ts";
import { evaluationView } from "../models/evaluationView.ts";
import type { Exchange } from "../trainers/attachedJobs.ts";

type Request = NonNullable<Exchange["request"]>;
type Facts = Exchange["answer"]["facts"];
type Means = Record<string, number>;

/** As in attachedTrainer.ts. */
const METRIC_ROUNDING = 1e-6;

/** Returns undefined if the answer is invalid, or is no part of the job's curve. */
export function figuresOf(request: Request, answer: Facts): SiteFigures | undefined {
	if (isForApp(request.spec)) return reportedFigures(request, answer);
	return isCurveEvaluation(request) ? testFigures(request, answer) : undefined;
}

/** A job with personalization also evaluates other models, and clusters on the training set. */
function isCurveEvaluation({ spec, facts }: Request): boolean {
	if (facts.kind !== "evaluate" || facts.steady === true) return false;
	return spec.personalization === undefined || facts.curve === true;
}

/** Returns the means over the node's test set. */
function testFigures(request: Request, answer: Facts): SiteFigures | undefined {
	const { spec, requested } = request;
	const isExact = spec.privacy.mechanism === "none";
	const metrics = isExact ? readUncappedMeans(request, answer) : readCappedMeans(request, answer);
	if (requested === 0 || metrics === undefined) return undefined;

	const reported = selectReportable(spec, metrics, readScoreKind(answer));
	const { evaluationLoss, accuracy, meanError, namedMetrics } = evaluationView(reported);
	const figures = Object.entries({
		evaluationLoss,
		accuracy,
		meanError,
		namedMetrics,
		testRecords: requested,
	});
	return Object.fromEntries(figures.filter(([, value]) => value !== undefined));
}

function readUncappedMeans({ spec, requested, facts }: Request, answer: Facts): Means | undefined {
	const { description } = spec.data;
	const named = facts.metrics === undefined ? [] : namedMetricsOf(spec.training);
	const isRegression = description.label.kind === "number";
	try {
		const sums = readUncappedAnswer(answer, { examples: requested, named, isRegression });
		return uncappedMetrics(sums, named, isRegression ? errorOf(description, 0) : undefined);
	} catch (error) {
		if (error instanceof AlthingError) return undefined;
		throw error;
	}
}

function readCappedMeans({ spec, requested }: Request, answer: Facts): Means | undefined {
	const meanOf = (sum: unknown, most = 1) =>
		typeof sum === "number" && sum >= 0 && sum <= requested * most * (1 + METRIC_ROUNDING)
			? Math.min(most, sum / requested)
			: undefined;
	const [loss, score] = [meanOf(answer.lossSum, LOSS_BOUND), meanOf(answer.correct)];
	if (loss === undefined || score === undefined) return undefined;

	const named = namedMetricsOf(spec.training).flatMap(({ name, low, high }) => {
		const place = meanOf(answer[`sum:${name}`]);
		return place === undefined ? [] : metricEntries(name, low + place * (high - low));
	});
	const { description } = spec.data;
	return {
		loss,
		...(description.label.kind === "number" ? { error: errorOf(description, score) } : { accuracy: score }),
		...Object.fromEntries(named),
	};
}

/** Returns the metrics that a Flower app or a FLARE script reported, as the federation's sum counts them. */
function reportedFigures({ spec, facts }: Request, answer: Facts): SiteFigures | undefined {
	const { weight, examples = weight } = answer;
	const namedMetrics = namedMetricsOf(spec.training).flatMap(({ name }) => {
		const value = answer[`metric:${name}`];
		if (typeof value !== "number") return [];
		const counted = markNotFinite(value);
		return Number.isNaN(counted) ? [] : [{ name, value: counted }];
	});
	if (!isPositive(weight) || namedMetrics.length === 0) return undefined;

	// A FLARE script's weight counts steps.
	const countsRecords = facts.kind === "evaluate" && loopOf(spec) === "flower" && isPositive(examples);
	return { namedMetrics, ...(countsRecords && { testRecords: examples }) };
}

function isPositive(value: unknown): value is number {
	return typeof value === "number" && value > 0 && value <= Number.MAX_SAFE_INTEGER;
}

/** Joins a round's figures. As in the federation's sum (loopMetrics.ts), a metric of both comes from the evaluation. */
export function joinedFigures(evaluation?: SiteFigures, training?: SiteFigures): SiteFigures | undefined {
	if (evaluation === undefined || training === undefined) return evaluation ?? training;
	const both = [...(training.namedMetrics ?? []), ...(evaluation.namedMetrics ?? [])];
	const byName = new Map(both.map((metric) => [metric.name, metric]));
	return { ...evaluation, namedMetrics: [...byName.keys()].sort().map((name) => byName.get(name)!) };
}
