/** The part of MLflow's REST API that a node uses. Every method throws as {@link Transport.send}. */
import { z } from "zod";
import { AlthingError, hasCode } from "#crypto/error.ts";
import type { ModelArtifact } from "../../api/jobs/models.ts";
import type { Metric } from "./disclosure.ts";
import type { MlflowRequest, Transport } from "./transport.ts";

type Texts = Readonly<Record<string, string>>;
export type RunStatus = "SCHEDULED" | "RUNNING" | "FINISHED" | "FAILED" | "KILLED";

/** Ids are restricted because they appear in filters, paths and terminal output. */
const id = z.string().regex(/^[\w-]{1,64}$/);
const anything = z.object({});
const version = z.object({ name: z.string(), version: id });
const run = z
	.object({
		info: z.object({
			run_id: id,
			experiment_id: id,
			status: z.string(),
			artifact_uri: z.string().max(4096),
			lifecycle_stage: z.string(),
		}),
		data: z.object({
			tags: z.array(z.object({ key: z.string(), value: z.string().default("") })).default([]),
		}),
	})
	.transform(({ info, data }) => ({
		id: info.run_id,
		experiment: info.experiment_id,
		status: info.status,
		artifactUri: info.artifact_uri,
		isDeleted: info.lifecycle_stage === "deleted",
		tags: new Map(data.tags.map(({ key, value }) => [key, value])),
	}));
export type Run = z.output<typeof run>;

const PARAMETERS_PER_BATCH = 100;

export class MlflowApi {
	readonly #transport: Transport;
	readonly #job: string | undefined;

	/** @param job the job under which the audit log records the requests */
	constructor(transport: Transport, job?: string) {
		this.#transport = transport;
		this.#job = job;
	}

	/**
	 * Returns the experiment's id, creating the experiment if it is missing.
	 * @throws AlthingError `mlflow.deleted_experiment`
	 */
	async experiment(name: string): Promise<string> {
		const named = z.object({ experiment_id: id });
		const answer = z.object({ experiment: named.extend({ lifecycle_stage: z.string() }) });
		const found = await this.#get("experiments/get-by-name", { experiment_name: name }, answer).catch(
			ignoring("mlflow.not_found"),
		);
		if (found === undefined)
			return (await this.#post("experiment", "experiments/create", { name }, named)).experiment_id;
		if (found.experiment.lifecycle_stage !== "deleted") return found.experiment.experiment_id;
		throw new AlthingError(
			"mlflow.deleted_experiment",
			`The experiment "${name}" was deleted in MLflow. Restore it there, or change mlflow.experiment in node.yaml.`,
		);
	}

	/**
	 * Finds the run with these tags, even if it was deleted.
	 * @param tags must not contain quotation marks
	 */
	async findRun(experiment: string, tags: Texts): Promise<Run | undefined> {
		const filter = pairs(tags)
			.map(({ key, value }) => `tags.\`${key}\` = '${value}'`)
			.join(" and ");
		const search = { experiment_ids: [experiment], filter, run_view_type: "ALL", max_results: 1 };
		const { runs } = await this.#post(
			"lookup",
			"runs/search",
			search,
			z.object({ runs: z.array(run).default([]) }),
		);
		return runs[0];
	}

	async createRun(experiment: string, name: string, startMs: number, tags: Texts): Promise<Run> {
		const body = { experiment_id: experiment, run_name: name, start_time: startMs, tags: pairs(tags) };
		return (await this.#post("run", "runs/create", body, z.object({ run }))).run;
	}

	async setStatus({ id: run_id }: Run, status: RunStatus, endMs?: number): Promise<void> {
		await this.#post("run", "runs/update", { run_id, status, end_time: endMs }, anything);
	}

	async setTags({ id: run_id }: Run, tags: Texts): Promise<void> {
		await this.#post("run", "runs/log-batch", { run_id, tags: pairs(tags) }, anything);
	}

	async deleteRun({ id: run_id }: Run): Promise<void> {
		await this.#post("run", "runs/delete", { run_id }, anything);
	}

	async logParameters({ id: run_id }: Run, parameters: Texts): Promise<void> {
		for (const params of batches(pairs(parameters), PARAMETERS_PER_BATCH))
			await this.#post("parameters", "runs/log-batch", { run_id, params }, anything);
	}

	/** Logs at most 1,000 metrics and tags in total. MLflow stores the tags last. */
	async logMetrics({ id: run_id }: Run, metrics: readonly Metric[], tags: Texts): Promise<void> {
		await this.#post("metrics", "runs/log-batch", { run_id, metrics, tags: pairs(tags) }, anything);
	}

	/** @param folder the result of {@link artifactFolder} */
	async upload(folder: string, { name, bytes }: Pick<ModelArtifact, "name" | "bytes">): Promise<void> {
		const path = `mlflow-artifacts/artifacts/${folder}/${name}`;
		await this.#transport.send(
			{ method: "PUT", path, body: bytes, content: "file", reference: name, job: this.#job },
			z.unknown(),
		);
	}

	/** Finds the version of this registered model that the run produced. */
	async findVersion(name: string, { id: runId }: Run): Promise<string | undefined> {
		const answer = z.object({ model_versions: z.array(version).default([]) });
		const found = await this.#get("model-versions/search", { filter: `run_id = '${runId}'` }, answer);
		return found.model_versions.find((one) => one.name === name)?.version;
	}

	/** Creates a model version, and the registered model if it is missing. */
	async createVersion(
		name: string,
		{ id: run_id, artifactUri }: Run,
		{
			folder,
			description,
			tags,
		}: { readonly folder: string; readonly description: string; readonly tags: Texts },
	): Promise<string> {
		await this.#post("model", "registered-models/create", { name }, anything).catch(
			ignoring("mlflow.exists"),
		);
		const body = { name, run_id, source: `${artifactUri}/${folder}`, description, tags: pairs(tags) };
		const created = await this.#post(
			"model",
			"model-versions/create",
			body,
			z.object({ model_version: version }),
		);
		return created.model_version.version;
	}

	#get<Answer>(name: string, query: Texts, answer: z.ZodType<Answer>): Promise<Answer> {
		const path = `mlflow/${name}?${new URLSearchParams(query)}`;
		return this.#transport.send(
			{ method: "GET", path, content: "lookup", reference: name, job: this.#job },
			answer,
		);
	}

	#post<Answer>(
		content: MlflowRequest["content"],
		name: string,
		body: object,
		answer: z.ZodType<Answer>,
	): Promise<Answer> {
		return this.#transport.send(
			{ method: "POST", path: `mlflow/${name}`, body, content, reference: name, job: this.#job },
			answer,
		);
	}
}

/**
 * Returns the tracking server's path for a run's artifacts. Files are never sent to a host named in a
 * response.
 * @throws AlthingError `mlflow.no_artifact_proxy`
 */
export function artifactFolder({ artifactUri }: Pick<Run, "artifactUri">): string {
	const uri = URL.parse(artifactUri);
	if (uri?.protocol === "mlflow-artifacts:" && uri.host === "" && /^\/[^\\]+$/.test(uri.pathname))
		return uri.pathname.slice(1);
	throw new AlthingError(
		"mlflow.no_artifact_proxy",
		"The tracking server does not proxy this experiment's artifacts. Start MLflow with --serve-artifacts and --artifacts-destination, and set a new mlflow.experiment in node.yaml.",
	);
}

export function* batches<Item>(items: readonly Item[], size: number): Generator<Item[]> {
	for (let from = 0; from < items.length; from += size) yield items.slice(from, from + size);
}

function pairs(texts: Texts): { key: string; value: string }[] {
	return Object.entries(texts).map(([key, value]) => ({ key, value }));
}

function ignoring(code: string): (error: unknown) => undefined {
	return (error) => {
		if (!hasCode(error, code)) throw error;
	};
}
