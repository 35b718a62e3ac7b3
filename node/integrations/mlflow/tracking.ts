/**
 * MLflow tracking. An event only marks its job as changed, and the data is read from the admin RPC later.
 * Jobs therefore never wait for MLflow, and an outage of any length costs one mark per job.
 */
import { z } from "zod";
import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError, hasCode } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { GAP_EVENT, JOB_ROUND_EVENT, JOB_STATE_EVENT } from "../../api/eventTypes.ts";
import type { JobDetail, JobSummary } from "../../api/jobs/jobs.ts";
import type { LocalRpc } from "../../api/localRpc.ts";
import {
	type MlflowService,
	type MlflowStatus,
	type TrackedJob,
	trackedJob,
} from "../../api/operations/mlflow.ts";
import type { MlflowConfig } from "../../config/mlflow.ts";
import { defineCollection } from "../../store/collection.ts";
import type { Collection } from "../../store/index.ts";
import type { IntegrationParts } from "../integration.ts";
import { EgressLog } from "../outbound/egressLog.ts";
import { retryAfterMsOf } from "../outbound/retryAfter.ts";
import { artifactFolder, MlflowApi } from "./api.ts";
import { Backlog } from "./backlog.ts";
import { isTraining, whyWithheld } from "./disclosure.ts";
import { RUN_STATUS, updateRun } from "./jobRun.ts";
import { Transport } from "./transport.ts";

/** The state that MLflow has confirmed. It is only a cache: without it, MLflow is queried again. */
const sentSchema = trackedJob
	.pick({ rounds: true, run: true, model: true, reason: true })
	.extend({ status: z.string(), isSigned: z.boolean() });
const MLFLOW_SENT = defineCollection("mlflow-sent", sentSchema, "discard", "index");

const SHORTEST_PAUSE_MS = 1000;
/** A job's whole history is read each time, so a long one is sent less often. */
const PAUSE_MS_PER_ROUND = 5;

export class MlflowTracking implements MlflowService {
	readonly #config: MlflowConfig;
	readonly #parts: IntegrationParts;
	readonly #rpc: LocalRpc;
	readonly #transport: Transport;
	readonly #egress: EgressLog;
	readonly #sent: Collection<z.infer<typeof sentSchema>>;
	/** The prefix of the keys in `#sent`, so that everything is resent to a different server or experiment. */
	readonly #destination: string;
	readonly #backlog = new Backlog();
	readonly #obstacles = new Map<
		string,
		{ readonly state: "withheld" | "retrying"; readonly reason: string }
	>();
	#current: string | undefined;
	#wake = () => {};

	constructor(config: MlflowConfig, parts: IntegrationParts) {
		this.#config = config;
		this.#parts = parts;
		// This role cannot see exact counts or this organization's local metrics.
		this.#rpc = parts.rpcAs("data_scientist");
		this.#transport = new Transport(config, parts);
		this.#egress = new EgressLog(parts.store.audit);
		this.#sent = parts.store.collection(MLFLOW_SENT);
		const destination = hashFields("althing/mlflow-destination/1", this.#transport.url, config.experiment);
		this.#destination = `${toHex(destination).slice(0, 16)}/`;
	}

	/** Resolves when the node stops. */
	async run(): Promise<void> {
		const warn = (error: unknown) =>
			this.#parts.log.warn({ err: error }, "jobs could not be listed for MLflow");
		const markAll = () => this.#markUnsent().catch(warn);
		await Promise.all([this.#follow(markAll), markAll().then(() => this.#work())]);
	}

	async status(): Promise<MlflowStatus> {
		const jobs: TrackedJob[] = [];
		for (const { id, name, state } of await this.#trainings()) {
			const isMarked = this.#current === id || this.#backlog.has(id);
			const { status, isSigned: _, ...sent } = (await this.#sent.get(this.#destination + id)) ?? {};
			const isPending = isMarked || status !== RUN_STATUS[state];
			jobs.push({
				job: id,
				name,
				rounds: 0,
				...sent,
				state: isPending ? "pending" : "sent",
				...this.#obstacles.get(id),
			});
		}
		return { url: this.#transport.url, experiment: this.#config.experiment, jobs };
	}

	async test(): Promise<{ experiment: string }> {
		const api = new MlflowApi(this.#transport);
		const experiment = await api.experiment(this.#config.experiment);
		const run = await api.createRun(experiment, "althing mlflow test", Date.now(), {});
		try {
			await api.upload(artifactFolder(run), {
				name: "test.txt",
				bytes: Buffer.from("althing mlflow test\n"),
			});
			await api.findVersion(this.#config.modelPrefix, run);
		} finally {
			await api.deleteRun(run);
		}
		this.#backlog.endPauses();
		this.#wake();
		return { experiment: this.#pageOf(experiment) };
	}

	async #follow(onGap: () => Promise<void>): Promise<void> {
		for await (const { type, job, data } of this.#rpc.events(this.#parts.signal)) {
			if (type === GAP_EVENT) await onGap();
			else if (type === "federation.signed" && typeof data.jobId === "string") this.#mark(data.jobId);
			else if ((type === JOB_ROUND_EVENT || type === JOB_STATE_EVENT) && job !== undefined) this.#mark(job);
		}
		this.#wake();
	}

	#mark(job: string): void {
		this.#backlog.add(job);
		this.#wake();
	}

	/** Marks the oldest jobs first, so that versions are numbered in job order. */
	async #markUnsent(): Promise<void> {
		for (const { id, state, round, singleOrganization } of (await this.#trainings()).reverse()) {
			const sent = await this.#sent.get(this.#destination + id);
			const awaitsSignature = !singleOrganization && state === "completed" && !sent?.isSigned;
			if (sent?.status !== RUN_STATUS[state] || sent.rounds < round || awaitsSignature) this.#mark(id);
		}
	}

	/** The newest first. */
	async #trainings(): Promise<JobSummary[]> {
		try {
			return (await this.#rpc.call("job.list", {})).jobs.filter(isTraining);
		} catch (error) {
			if (hasCode(error, "federation.not_member")) return [];
			throw error;
		}
	}

	async #work(): Promise<void> {
		while (!this.#parts.signal.aborted) {
			const next = this.#backlog.take(performance.now());
			if ("job" in next) {
				await this.#attempt(next.job);
				continue;
			}
			const woken = Promise.withResolvers<void>();
			this.#wake = woken.resolve;
			const timer = Number.isFinite(next.waitMs) ? setTimeout(woken.resolve, next.waitMs) : undefined;
			await woken.promise;
			clearTimeout(timer);
		}
	}

	async #attempt(id: string): Promise<void> {
		const { log, signal } = this.#parts;
		this.#current = id;
		try {
			const job = await this.#rpc.call("job.show", { job: id });
			if (isTraining(job)) await this.#send(job);
			const pauseMs = Math.max(SHORTEST_PAUSE_MS, PAUSE_MS_PER_ROUND * job.history.length);
			this.#backlog.succeeded(id, performance.now() + pauseMs);
		} catch (error) {
			const isGone = hasCode(error, "job.not_found") || hasCode(error, "federation.not_member");
			if (signal.aborted || isGone) return;
			const reason = error instanceof AlthingError ? error.message : "See the node's log for the error.";
			if (this.#obstacles.get(id)?.reason !== reason)
				log.warn({ err: error, job: id }, "a job could not be sent to MLflow; retrying");
			this.#obstacles.set(id, { state: "retrying", reason });
			this.#backlog.failed(id, performance.now(), retryAfterMsOf(error));
		} finally {
			this.#current = undefined;
		}
	}

	async #send(job: JobDetail): Promise<void> {
		const [config, rpc] = [this.#config, this.#rpc];
		const reason = await whyWithheld(job, rpc, config);
		if (reason !== undefined) {
			this.#obstacles.set(job.id, { state: "withheld", reason });
			return;
		}
		const hasModel = job.state === "completed" && job.model !== undefined;
		const model = hasModel ? await rpc.call("model.show", { job: job.id }) : undefined;
		const status = RUN_STATUS[job.state];
		const rounds = (job.history.at(-1)?.round ?? -1) + 1;
		const isSigned = model?.signature !== undefined;
		const sent = await this.#sent.get(this.#destination + job.id);
		const isSame = sent?.status === status && sent.rounds === rounds && sent.isSigned === isSigned;
		// After a failure, MLflow may have stored more than it confirmed.
		if (isSame && !this.#obstacles.has(job.id)) return;
		const api = new MlflowApi(this.#transport, job.id);
		const { run, ...outcome } = await updateRun(job, model, { config, api, rpc, egress: this.#egress });
		const page = `${this.#pageOf(run.experiment)}/runs/${run.id}`;
		await this.#sent.put(this.#destination + job.id, { status, rounds, isSigned, run: page, ...outcome });
		this.#obstacles.delete(job.id);
	}

	#pageOf(experiment: string): string {
		return `${this.#transport.url}/#/experiments/${experiment}`;
	}
}
