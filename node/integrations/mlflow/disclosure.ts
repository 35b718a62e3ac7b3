/**
 * Selects what is sent to MLflow about a job. Fields are allowlisted, so a new RPC field is not sent by
 * default.
 */

import { posix } from "node:path";
import { z } from "zod";
import { informative } from "#src/techniques/training/evaluation/metricText.ts";
import { keepsOwnLayers, type Personalization } from "#src/techniques/training/job/personalizationChoice.ts";
import type { JobDetail, JobSummary, RoundView } from "../../api/jobs/jobs.ts";
import type { LocalRpc } from "../../api/localRpc.ts";
import type { MlflowConfig } from "../../config/mlflow.ts";

export interface Metric {
	readonly key: string;
	readonly value: number;
	/** Unix time in ms. */
	readonly timestamp: number;
	readonly step: number;
}

const SECTIONS = [
	"technique",
	"model",
	"training",
	"privacy",
	"personalization",
	"selection",
	"aggregation",
	"compression",
	"robustness",
];
/** Dividing this setting by the sampling rate gives roughly the number of records. */
const EXPECTED_BATCH = "training.expectedBatch";
/**
 * The keys of these mappings are user-chosen, such as column names, and MLflow may reject them in a parameter
 * name.
 */
const MAPPINGS = ["model.bins.edges", "selection.weights", "selection.strata"];
/** MLflow's limits. */
const LONGEST_PARAMETER = 6000;
const LONGEST_NAME = 250;

const trainingSpec = z.object({
	data: z.object({ set: z.string() }),
	model: z.object({ start: z.string().optional() }),
});

/** Whether the job trains a model and has started with this organization participating. */
export function isTraining({ tracked, decision, state }: JobSummary): boolean {
	return tracked === true && decision === "accepted" && state !== "proposed" && state !== "rejected";
}

/**
 * Returns why a training job must not be sent, or undefined if it may be. Epsilon does not cover what a
 * starting model learned, so every ancestor must be differentially private too, back to random parameters or
 * a public model. A job without noise is sent only if the operator allows it, and then without its model.
 */
export async function whyWithheld(
	job: JobDetail,
	rpc: Pick<LocalRpc, "call">,
	{ publicModels, exactMetrics }: Pick<MlflowConfig, "publicModels" | "exactMetrics">,
): Promise<string | undefined> {
	if (job.promise === undefined) {
		const reason = "It trains without differential privacy";
		if (job.singleOrganization || job.localMetrics)
			return `${reason}, and its metrics are of this organization's records alone.`;
		return exactMetrics ? undefined : `${reason}. To send its settings and metrics, set mlflow.exactMetrics.`;
	}

	const seen = new Set<string>();
	for (let child = job; ;) {
		const { start } = trainingSpec.parse(child.spec).model;
		if (start === undefined || publicModels.includes(start)) return undefined;
		seen.add(child.id);
		const { models } = await rpc.call("model.list", {});
		// Use the oldest match, because a job whose rounds were all void has the hash of its starting model.
		const origin = models.findLast(({ hash, job }) => hash === start && !seen.has(job));
		const parent = origin && (await rpc.call("job.show", { job: origin.job }));
		if (parent?.promise === undefined)
			return `It descends from a model that was not trained here with differential privacy. If that model is public, add ${start} to mlflow.publicModels.`;
		child = parent;
	}
}

/** Whether the job has a global model that is useful on its own. */
export function hasGlobalModel({ spec }: Pick<JobDetail, "spec">): boolean {
	const personalization = spec.personalization as Personalization;
	return personalization?.method !== "clustered" && !keepsOwnLayers(personalization);
}

/** Settings by their dotted keys in the job's file; lists as JSON. */
export function parametersOf({ spec }: Pick<JobDetail, "spec">): Record<string, string> {
	const settings = SECTIONS.flatMap((section) => flattened(section, spec[section]));
	return Object.fromEntries([["data.set", trainingSpec.parse(spec).data.set], ...settings]);
}

function flattened(key: string, value: unknown): [string, string][] {
	if (value === undefined || value === null || key === EXPECTED_BATCH) return [];
	const isSection = typeof value === "object" && !Array.isArray(value) && !MAPPINGS.includes(key);
	if (isSection && Object.keys(value).every((name) => isAcceptedName(`${key}.${name}`)))
		return Object.entries(value).flatMap(([name, inner]) => flattened(`${key}.${name}`, inner));
	const text = typeof value === "string" ? value : JSON.stringify(value);
	return [
		[
			key,
			text.length > LONGEST_PARAMETER ? `${text.slice(0, LONGEST_PARAMETER - 3).toWellFormed()}...` : text,
		],
	];
}

/** MLflow refuses a whole request for one other name, such as a key of a Flower app's configuration may give. */
function isAcceptedName(name: string): boolean {
	const isPlainPath = posix.normalize(name) === name && !name.endsWith("/");
	return /^[\w ./-]+$/.test(name) && name.length <= LONGEST_NAME && isPlainPath;
}

/** A metric's name has no spaces, so the replacement is no other metric's key. */
function keyOfNamed(name: string): string {
	const key = `trainer_${name}`;
	return isAcceptedName(key) ? key : key.replaceAll("/", " ");
}

/** Returns the test set metrics that are present. Interval bounds become separate metrics. */
function heldOutValues(view: RoundView): Record<string, number | undefined> {
	const ends = (name: string, interval: readonly number[] | undefined) => ({
		[`${name}_low`]: interval?.[0],
		[`${name}_high`]: interval?.[1],
	});
	return {
		loss: view.evaluationLoss,
		...ends("loss", view.evaluationLossInterval),
		accuracy: view.accuracy,
		...ends("accuracy", view.accuracyInterval),
		mean_error: view.meanError,
		...ends("mean_error", view.meanErrorInterval),
		mean_error_margin: view.meanErrorMargin,
		error_cap: view.errorCap,
		...Object.assign(
			{},
			...(view.namedMetrics ?? []).map(({ name, value, interval }) => ({
				[keyOfNamed(name)]: value,
				...ends(keyOfNamed(name), interval),
			})),
		),
	};
}

type MeasuredJob = Pick<JobDetail, "localMetrics" | "promise">;

/** Returns at most eleven metrics per round, and a trainer's own. Steps start at 1. */
export function metricsOf(job: MeasuredJob, rounds: readonly RoundView[]): Metric[] {
	return rounds.flatMap((view) =>
		atStep(view, {
			contributors: view.survivors.length,
			bytes_sent: view.bytesSent,
			bytes_received: view.bytesReceived,
			...evaluatedValues(job, view),
		}),
	);
}

/** The final model's metrics, as the step after the last round. A job that stops early has them in its last round. */
export function finalMetricsOf(
	job: MeasuredJob & Pick<JobDetail, "history">,
	evaluation: RoundView,
): Metric[] {
	if (job.history.some(({ round }) => round === evaluation.round)) return [];
	return atStep(evaluation, evaluatedValues(job, evaluation));
}

function evaluatedValues({ localMetrics, promise }: MeasuredJob, view: RoundView) {
	const isExact = promise === undefined;
	// One organization's metrics without noise must not leave the node.
	const isOwn = localMetrics || (isExact && view.survivors.length < 2);
	// An exact round is charged nothing, which must not read as epsilon 0.
	return { ...(!isExact && { epsilon: view.epsilonSpent }), ...(!isOwn && heldOutValues(informative(view))) };
}

function atStep({ round, finishedAt }: RoundView, values: Record<string, number | undefined>): Metric[] {
	const when = { timestamp: Date.parse(finishedAt), step: round + 1 };
	return Object.entries(values).flatMap(([key, value]) =>
		value === undefined ? [] : [{ key, value, ...when }],
	);
}
