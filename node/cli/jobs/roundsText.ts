/** Formats a job's rounds and final evaluation for the terminal. */

import { EXACT_TEXT } from "#src/audit/statedDisclosure.ts";
import {
	accuracyText,
	errorText,
	hasInterval,
	hasRareOutcome,
	includesSampling,
	lacksInterval,
	listMetricCaveats,
	lossText,
	metricsText,
	NOT_FINITE,
} from "#src/techniques/training/evaluation/metricText.ts";
import {
	intervalNote,
	labelOfJob,
	type QualityRow,
	qualityRows,
	verdictsOn,
} from "#src/techniques/training/evaluation/qualityText.ts";
import { smoothed, smoothingNote } from "#src/techniques/training/evaluation/smoothing.ts";
import { monitoredMetric } from "#src/techniques/training/job/monitoredMetric.ts";
import type { JobDetail, RoundView } from "../../api/jobs/jobs.ts";
import { formatCommand } from "../common/commandLine.ts";
import type { Output } from "../common/output.ts";
import { bytesText, figure, peoplesRound, printable, shortId, shortPeer, table } from "../common/text.ts";
import { revealsExactly } from "./disclosureText.ts";

/**
 * Renders the table of rounds, notes on its metrics, and the final evaluation.
 * @param names the organizations' names, by peer id
 */
export function roundsText(job: JobDetail, names: ReadonlyMap<string, string>, out: Output): string[] {
	const { finalEvaluation } = job;
	if (job.progress !== undefined)
		return [
			summarizeRounds(job),
			...(finalEvaluation === undefined ? [] : finalQuality(job, finalEvaluation)),
		];

	const history = smoothed(job.history);
	const columns = listQualityColumns(job, history);
	const quality = columns.map(({ title }) => title);
	const rounds = table(
		["ROUND", "COORDINATOR", "IN THE SUM", ...quality, "EPSILON", "SENT", "SECONDS"],
		history.map((one) => [
			peoplesRound(one),
			one.coordinator === undefined ? undefined : (names.get(one.coordinator) ?? shortPeer(one.coordinator)),
			`${one.survivors.length} of ${one.cohort.length}`,
			...columns.map(({ textOf }) => textOf(one)),
			one.epsilonSpent === 0 && revealsExactly(job) ? EXACT_TEXT : figure(one.epsilonSpent),
			// A round that was rebuilt from the journal has zero for what was not kept.
			one.bytesSent + one.bytesReceived === 0 ? undefined : bytesText(one.bytesSent),
			figure(one.seconds || undefined),
		]),
		"No rounds yet.",
		out.colors.bold,
	);
	const notes = curveNotes({ ...job, history }).join("\n");
	return [
		rounds,
		...(notes === "" ? [] : [notes]),
		...(finalEvaluation === undefined ? [] : finalQuality(job, finalEvaluation)),
	];
}

/** Stands in for the table of a job whose many short rounds have no metrics. */
function summarizeRounds({ history }: JobDetail): string {
	if (history.length === 0) return "No rounds yet.";
	const fast = history.filter((one) => one.fast).length;
	const sentBytes = history.reduce((sum, { bytesSent }) => sum + bytesSent, 0);
	const traffic =
		sentBytes === 0 ? "" : `, of which ${fast} were fast rounds. It sent ${bytesText(sentBytes)}`;
	return `This node has recorded ${history.length} ${history.length === 1 ? "round" : "rounds"}${traffic}. --json lists them.`;
}

interface QualityColumn {
	readonly title: string;
	readonly textOf: (round: RoundView) => string | undefined;
}

/** A trainer's job has columns only for what the trainer measures. */
function listQualityColumns(
	{ spec, finalEvaluation }: JobDetail,
	history: readonly RoundView[],
): QualityColumn[] {
	const evaluations = [...history, ...(finalEvaluation ? [finalEvaluation] : [])];
	const has = (key: keyof RoundView) => evaluations.some((one) => one[key] !== undefined);
	const loss = { title: "LOSS", textOf: (one: RoundView) => lossText(one) ?? figure(one.trainingLoss) };
	const accuracy = { title: "ACCURACY", textOf: accuracyText };
	const error = { title: "MEAN ERROR", textOf: errorText };
	// A survival model is evaluated only at the end.
	if (Object(spec?.data).time !== undefined) return [];
	if (evaluations.some(hasRareOutcome)) return [loss];
	if (Object(spec?.model).kind !== "trainer") return has("meanError") ? [error] : [loss, accuracy];

	const names = history.flatMap(({ namedMetrics = [], notFinite = [] }) => [
		...namedMetrics.map(({ name }) => name),
		...notFinite.filter((name) => name !== "loss"),
	]);
	const named = [...new Set(names)].sort().map((name) => ({
		title: printable(name),
		textOf: ({ namedMetrics, notFinite }: RoundView) =>
			notFinite?.includes(name) ? NOT_FINITE : figure(namedMetrics?.find((one) => one.name === name)?.value),
	}));
	// An app has only its own metrics, of which one may be named `loss`.
	const hasLoss = !names.includes("loss") && evaluations.some((one) => lossText(one) !== undefined);
	return [
		...(has("evaluationLoss") || hasLoss ? [loss] : []),
		...(has("accuracy") ? [accuracy] : []),
		...(has("meanError") ? [error] : []),
		...named,
	];
}

/** Says so if the metric that should choose the best model was never measured. */
function describeUnmonitored({ spec, history }: JobDetail): string | undefined {
	if (Object(spec?.model).kind !== "trainer" || history.length < 2) return undefined;
	const monitored = monitoredMetric({ training: Object(spec.training) });
	if (monitored === undefined) return undefined;

	const { name, key } = monitored;
	const isMeasuredIn = (one: RoundView) => {
		const tested: Record<string, unknown> = {
			loss: lossText(one) ?? one.evaluationLoss,
			accuracy: one.accuracy,
			error: one.meanError,
		};
		return tested[key] ?? one.namedMetrics?.find((metric) => metric.name === name);
	};
	if (history.some((one) => isMeasuredIn(one) !== undefined)) return undefined;
	return `Warning: training.keep.best and training.patience monitor the metric ${printable(name)}, which no round has measured. Choose a metric that the trainer reports.`;
}

function curveNotes(job: JobDetail): string[] {
	const { id, history, finalEvaluation, promise, localMetrics } = job;
	const hasNoise = promise !== undefined && !localMetrics;
	const leftOut = history.filter(({ tooNoisy }) => tooNoisy).length;
	const fast = history.filter((one) => one.fast).length;
	const missed = history.length === 0 ? 0 : history.at(-1)!.round - history[0]!.round + 1 - history.length;
	const stop = history.find(({ stoppedEarly }) => stoppedEarly);
	const stopsItself = Object(job.spec?.training).serverStep !== undefined;
	const best = ` \`${formatCommand(["model", "show", shortId(id), "--round", "best"])}\` shows the best one.`;
	return [
		stopsItself &&
			"Each round of the app takes two Althing rounds: one for training, and one for the server step and evaluation.",
		stop !== undefined &&
			`The job stopped early, with the model that round ${peoplesRound(stop)} started from.${stopsItself ? "" : best}`,
		fast > 0 && `${fast} of ${history.length} rounds were fast rounds. --json marks them.`,
		missed > 0 &&
			`This node was absent for ${missed} ${missed === 1 ? "round" : "rounds"}, which the table leaves out.`,
		promise !== undefined &&
			history.length > 0 &&
			(job.limit === undefined
				? `EPSILON is the job's total so far, at the job's delta of ${promise.delta}.`
				: `EPSILON is what this job has spent so far. The whole training stays within epsilon ${job.limit.epsilon}.`),
		hasNoise &&
			history.some(lacksInterval) &&
			"These metrics contain noise and may be far off. The version that started this job recorded no intervals.",
		history.some(hasInterval) && "In parentheses: 95 % intervals for the noise.",
		smoothingNote(history),
		leftOut > 0 && `The metrics of ${leftOut} of ${history.length} rounds are mostly noise and are left out.`,
		...listMetricCaveats([...history, finalEvaluation ?? {}], promise !== undefined).map(printable),
		describeUnmonitored(job),
	].filter((note) => typeof note === "string");
}

function finalQuality(job: JobDetail, evaluation: RoundView): string[] {
	const label = labelOfJob(job);
	const rows = evaluation.testRecords === undefined ? [] : qualityRows(evaluation, label);
	if (rows.length === 0) return [finalEvaluationText(evaluation)];
	const notes = [
		intervalNote(evaluation, { hasNoise: job.promise !== undefined, unit: job.promise?.unit, label }),
		...verdictsOn(evaluation, label, job.promise !== undefined).map(
			(verdict) => `warning: ${printable(verdict)}`,
		),
	];
	return [`${finalHeading(evaluation)}:\n${qualityTable(rows)}`, notes.join("\n")];
}

function finalHeading({ survivors }: RoundView): string {
	return `final model on the test set${survivors.length === 1 ? "" : ` of ${survivors.length} organizations`}`;
}

export function qualityTable(rows: readonly QualityRow[]): string {
	const cells = rows.map(({ measure, model, baseline }) => [printable(measure), model, baseline]);
	return table(["TEST METRIC", "MODEL (95 % INTERVAL)", "BASELINE"], cells, "");
}

export function finalEvaluationText(evaluation: RoundView): string {
	const metrics = metricsText(evaluation);
	if (metrics === undefined) return "final model: not evaluated";
	const covered = includesSampling(evaluation) ? "sampling error and any noise" : "the noise";
	const intervals = hasInterval(evaluation) ? `, with 95 % intervals for ${covered}` : "";
	return `${finalHeading(evaluation)}${intervals}: ${metrics}`;
}
