/** Converts a trainer's answer to this organization's own figures, by the rules that the federation's follow. */
import { LOSS_BOUND } from "../../src/techniques/training/evaluation/metrics.ts";
import { namedMetricsOf } from "../../src/techniques/training/evaluation/namedMetrics.ts";
import { isForApp, loopOf } from "../../src/techniques/training/job/loopChoice.ts";
import { errorOf } from "../../src/techniques/training/release/labelUnit.ts";
import type { SiteFigures } from "../api/jobs/curves.ts";
import type { Exchange } from "../trainers/attachedJobs.ts";

type Request = NonNullable<Exchange["request"]>;
type Facts = Exchange["answer"]["facts"];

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
function testFigures({ spec, requested }: Request, answer: Facts): SiteFigures | undefined {
	const meanOf = (sum: unknown, most = 1) =>
		typeof sum === "number" && sum >= 0 && sum <= requested * most * (1 + METRIC_ROUNDING)
			? Math.min(most, sum / requested)
			: undefined;
	const [loss, score] = [meanOf(answer.lossSum, LOSS_BOUND), meanOf(answer.correct)];
	if (requested === 0 || loss === undefined || score === undefined) return undefined;

	const namedMetrics = namedMetricsOf(spec.training).flatMap(({ name, low, high }) => {
		const place = meanOf(answer[`sum:${name}`]);
		return place === undefined ? [] : [{ name, value: low + place * (high - low) }];
	});
	const { description } = spec.data;
	return {
		evaluationLoss: loss,
		...(description.label.kind === "class"
			? { accuracy: score }
			: { meanError: errorOf(description, score) }),
		...(namedMetrics.length > 0 && { namedMetrics }),
		testRecords: requested,
	};
}

/** Returns the metrics that a Flower app or a FLARE script reported, within the job's bounds. */
function reportedFigures({ spec, facts }: Request, answer: Facts): SiteFigures | undefined {
	const { weight, examples = weight } = answer;
	const namedMetrics = namedMetricsOf(spec.training).flatMap(({ name, low, high }) => {
		const value = answer[`metric:${name}`];
		return typeof value === "number" ? [{ name, value: Math.min(high, Math.max(low, value)) }] : [];
	});
	if (!isPositive(weight) || namedMetrics.length === 0) return undefined;

	// A FLARE script's weight counts steps.
	const countsRecords = facts.kind === "evaluate" && loopOf(spec) === "flower" && isPositive(examples);
	return { namedMetrics, ...(countsRecords && { testRecords: examples }) };
}

function isPositive(value: unknown): value is number {
	return typeof value === "number" && value > 0 && value <= Number.MAX_SAFE_INTEGER;
}

/** Joins a round's figures. As in the federation's sum (loopRound.ts), a metric of both comes from the evaluation. */
export function joinedFigures(evaluation?: SiteFigures, training?: SiteFigures): SiteFigures | undefined {
	if (evaluation === undefined || training === undefined) return evaluation ?? training;
	const both = [...(training.namedMetrics ?? []), ...(evaluation.namedMetrics ?? [])];
	const byName = new Map(both.map((metric) => [metric.name, metric]));
	return { ...evaluation, namedMetrics: [...byName.keys()].sort().map((name) => byName.get(name)!) };
}
