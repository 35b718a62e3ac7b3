/**
 * Synchronizes one job's MLflow run. Progress is read from MLflow: the run is found by its tags, and a tag is
 * set after each step. The update is therefore safe to repeat after a failed request or a lost response.
 */

import { toHex } from "#crypto/encoding/cbor.ts";
import { codeOf } from "#crypto/error.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { MLFLOW_ACTOR } from "#src/audit/actor.ts";
import { embeddedColumnsOf } from "#src/data/features/featureColumns.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { describeTotal } from "#src/learning/formats/modelCost.ts";
import { labelIn } from "#src/techniques/training/evaluation/qualityText.ts";
import type { JobDetail, JobState } from "../../api/jobs/jobs.ts";
import type { ModelDetail, ModelFile } from "../../api/jobs/models.ts";
import type { LocalRpc } from "../../api/localRpc.ts";
import type { NodeStatus } from "../../api/operations/node.ts";
import type { MlflowConfig } from "../../config/mlflow.ts";
import { signatureFiles } from "../../threshold/signatureFiles.ts";
import type { EgressLog } from "../outbound/egressLog.ts";
import { artifactFolder, batches, type MlflowApi, type Run, type RunStatus } from "./api.ts";
import { listCostTags } from "./costTags.ts";
import { finalMetricsOf, hasGlobalModel, metricsOf, parametersOf } from "./disclosure.ts";
import { MODEL_FOLDER, packageFiles, versionDescription } from "./modelPackage.ts";

export interface RunParts {
	readonly config: MlflowConfig;
	readonly api: MlflowApi;
	readonly rpc: LocalRpc;
	readonly egress: EgressLog;
}

export interface Outcome {
	readonly run: Run;
	/** URI of the registered version. */
	readonly model?: string;
	/** The reason why no version will be registered. */
	readonly reason?: string;
}

export const RUN_STATUS: Readonly<Record<JobState, RunStatus>> = {
	proposed: "SCHEDULED",
	queued: "SCHEDULED",
	running: "RUNNING",
	waiting: "RUNNING",
	completed: "FINISHED",
	failed: "FAILED",
	aborted: "KILLED",
	rejected: "KILLED",
	expired: "KILLED",
	missed: "KILLED",
};
const ROUNDS_TAG = "althing.rounds";
const EVALUATED_TAG = "althing.evaluated";
const TOTAL_TAG = "model_privacy_cost";
const MODEL_TAG = "althing.model";
/** MLflow accepts 1,000 metrics and tags per request. */
const METRICS_PER_BATCH = 999;

/**
 * @param job a job that may be exported (disclosure.ts)
 * @param model the job's model, if it has completed
 */
export async function updateRun(
	job: JobDetail,
	model: ModelDetail | undefined,
	parts: RunParts,
): Promise<Outcome> {
	const { api, rpc } = parts;
	const run = await openRun(job, await rpc.call("node.status", {}), parts);
	if (run.isDeleted) return { run, reason: "Its run was deleted in MLflow." };
	const logged = Number(run.tags.get(ROUNDS_TAG)) || 0;
	if (logged === 0) await api.logParameters(run, parametersOf(job));
	const missing = job.history.filter(({ round }) => round >= logged);
	const widest = missing.reduce((most, view) => Math.max(most, metricsOf(job, [view]).length), 1);
	for (const rounds of batches(missing, Math.floor(METRICS_PER_BATCH / widest)))
		await api.logMetrics(run, metricsOf(job, rounds), { [ROUNDS_TAG]: `${rounds.at(-1)!.round + 1}` });
	// MLflow shows the latest step of a metric as the run's, so the final model's metrics come last.
	const { finalEvaluation } = job;
	if (finalEvaluation !== undefined && !run.tags.has(EVALUATED_TAG))
		await api.logMetrics(run, finalMetricsOf(job, finalEvaluation), { [EVALUATED_TAG]: "true" });
	try {
		return { run, ...(model && (await sendModel(job, model, run, parts))) };
	} finally {
		// Report the final status even if the server rejects files. Omit the reason, which may refer to records.
		const status = RUN_STATUS[job.state];
		const hasEnded = status !== "RUNNING" && status !== "SCHEDULED";
		const endMs = Date.parse(job.history.at(-1)?.finishedAt ?? job.createdAt);
		if (run.status !== status) await api.setStatus(run, status, hasEnded ? endMs : undefined);
	}
}

async function openRun(job: JobDetail, node: NodeStatus, { api, config }: RunParts): Promise<Run> {
	const experiment = await api.experiment(config.experiment);
	const identity = { "althing.job": job.id, "althing.node": node.peer };
	const found = await api.findRun(experiment, identity);
	if (found !== undefined) return found;
	return await api.createRun(experiment, job.name, Date.parse(job.createdAt), {
		...identity,
		privacy_unit: job.promise === undefined ? "none" : (job.promise.unit ?? "record"),
		"mlflow.user": node.organization,
		"mlflow.source.name": `althing ${node.version}`,
		"mlflow.source.type": "LOCAL",
	});
}

async function sendModel(
	job: JobDetail,
	model: ModelDetail,
	run: Run,
	parts: RunParts,
): Promise<Omit<Outcome, "run">> {
	const { api, config } = parts;
	if (job.promise === undefined)
		return { reason: "Its model has no differential privacy and stays at the node." };
	// The run's metric `epsilon` follows the job alone.
	if (run.tags.get(TOTAL_TAG) === undefined)
		await api.setTags(run, { [TOTAL_TAG]: describeTotal(model.cost) });
	if (!hasGlobalModel(job)) return { reason: "Its models are personal and stay at the node." };
	const folder = `${artifactFolder(run)}/${MODEL_FOLDER}`;
	// The federation signs shortly after the job ends, which is often after the version is registered.
	for (const file of model.signature === undefined ? [] : signatureFiles(model.signature))
		await api.upload(folder, file);
	const name = config.modelPrefix + job.name;
	// Checking the tag first keeps a deleted version from being registered again.
	let version =
		/^models:\/.*\/(\d{1,10})$/.exec(run.tags.get(MODEL_TAG) ?? "")?.[1] ??
		(await api.findVersion(name, run));
	if (version === undefined) {
		const { files, reason } = await exported(model, parts);
		for (const file of files) await api.upload(folder, file);
		if (reason !== undefined) return { reason };
		if (labelIn(model)?.kind === "survival")
			return {
				reason:
					"The MLflow loader cannot serve a survival model. Its ONNX file is among the run's artifacts.",
			};
		for (const file of await packageFiles(model, run.id)) await api.upload(folder, file);
		version = await api.createVersion(name, run, {
			folder: MODEL_FOLDER,
			description: versionDescription(model.card),
			tags: {
				"althing.job": job.id,
				"althing.hash": model.hash,
				...listCostTags(model.cost),
				privacy_unit: model.unit ?? "record",
				...(model.sitesPerPerson !== undefined && { sites_per_person: `${model.sitesPerPerson}` }),
			},
		});
	}
	const uri = `models:/${name}/${version}`;
	if (!run.tags.has(MODEL_TAG)) await api.setTags(run, { [MODEL_TAG]: uri });
	return { model: uri };
}

/** @returns the files, and a reason if MLflow could not load them */
async function exported(
	model: ModelDetail,
	{ rpc, egress }: RunParts,
): Promise<{ files: readonly ModelFile[]; reason?: string }> {
	async function filesIn(format: "onnx" | "safetensors"): Promise<readonly ModelFile[]> {
		const files = await rpc.modelFiles({ model: model.id, format });
		const { name: file, bytes } = files[0]!;
		// Reports and erasure requests use this entry to find copies of a model.
		const facts = { model: model.id, format, file, sha256: toHex(sha256(bytes)), sizeBytes: bytes.length };
		await egress.enter({ type: "model.exported", actor: MLFLOW_ACTOR, job: model.job, facts });
		return files;
	}
	try {
		if (embeddedColumnsOf(datasetSchemaShape.parse(model.records).features).length > 0)
			return {
				files: await filesIn("onnx"),
				reason: "It takes text or images. The run has predict.py for it.",
			};
		if (model.architecture.kind !== "trainer") return { files: await filesIn("onnx") };
		return {
			files: await filesIn("safetensors"),
			reason: "Only its trainer can run the model. The run has the weights.",
		};
	} catch (error) {
		if (codeOf(error) === "learning.not_finite") return { files: [], reason: "Its training diverged." };
		throw error;
	}
}
