/**
 * Differentially private hyperparameter tuning on a local dataset. A tuning run is planned, charged, and then
 * executed in the background. Its outcome is stored with the charge, so a restart can lose a run in progress
 * but never its charge.
 */

import { setTimeout } from "node:timers/promises";
import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { blankLike } from "#src/data/blankRecords.ts";
import { isEffective } from "#src/data/schema.ts";
import { checkSpecification } from "#src/jobs/specification.ts";
import { PARTITIONS } from "#src/privacy/budget/records.ts";
import type { Receipt } from "#src/privacy/kernel/release.ts";
import { resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { type Tuned, type Tuning, type TuningPlan, tuningSchema } from "#src/techniques/training/tuning.ts";
import { actorOf, type CallContext, tokenHolderOf } from "../../api/call.ts";
import type { JsonObject } from "../../api/common.ts";
import type { TuningService, TuningView } from "../../api/data/tuning.ts";
import { localReleaseEntry } from "../../budget/auditEntries.ts";
import type { Budgets } from "../../budget/budgets.ts";
import { dataUsed } from "../../data/auditEntries.ts";
import type { Datasets, RegisteredDataset } from "../../data/datasets.ts";
import { chargedTo, withoutSpent } from "../../data/deliveries/selection.ts";
import { rangeField } from "../../data/delivery.ts";
import { paddedSizes, publicSizes } from "../../data/publicSize.ts";
import { jobErrorOf } from "../../jobs/runs/failures.ts";
import type { Logger } from "../../logging/logger.ts";
import type { Store } from "../../store/index.ts";
import { processorClock } from "../../workers/processorClock.ts";
import { createWorkerPool, type WorkerPool } from "../../workers/workerPool.ts";
import { checkNetworkJob } from "../networkJob.ts";
import type { TuningResult, TuningTask } from "./tuningTasks.ts";

export interface TuningsOptions {
	readonly store: Pick<Store, "mechanismExecutions" | "audit">;
	readonly datasets: Datasets;
	readonly budgets: Budgets;
	readonly log: Logger;
}

/** A tuning run that takes longer than a day is stopped. */
const RUN_TIMEOUT_MS = 86_400_000;
/** The longest timer delay, about 24 days. */
const LONGEST_WAIT_MS = 2 ** 31 - 1;
const MECHANISM = "repeat_and_select";

export class Tunings implements TuningService {
	readonly #options: TuningsOptions;
	readonly #pool: WorkerPool<TuningTask, TuningResult>;
	readonly #running = new Map<string, Promise<void>>();
	readonly #stopping = new AbortController();
	#last: Promise<void> = Promise.resolve();

	constructor(options: TuningsOptions) {
		this.#options = options;
		// Two dedicated threads, so that trials delay neither job rounds nor the planning of the next run.
		this.#pool = createWorkerPool({
			script: new URL("./tuningWorker.ts", import.meta.url),
			threads: 2,
			mayEndIdle: () => true,
		});
	}

	/** Stops all runs, which are then reported as failed. */
	async stop(): Promise<void> {
		this.#stopping.abort();
		await this.#pool.stop();
		await Promise.all(this.#running.values());
	}

	/**
	 * Charges the whole tuning run and starts it.
	 * @throws AlthingError `job.invalid`, `tuning.unsupported`, `tuning.unreachable_target`, `data.not_found`,
	 *   `budget.exceeded`, all before anything is charged
	 */
	async start(
		{ spec, tuning: asked }: { readonly spec: JsonObject; readonly tuning: JsonObject },
		{ caller }: CallContext,
	): Promise<TuningView> {
		const tuning = checkSpecification(asked, tuningSchema);
		const job = checkNetworkJob(spec, "tuning");
		const whole = this.#options.datasets.requireInMemory(job.data.set, "tuning");
		const { description } = whole;
		const resolved = resolveJobSpec({ ...job, data: { ...job.data, description } });
		const planOn = async (some: RegisteredDataset) =>
			(
				(await this.#pool.run({
					kind: "plan",
					spec: resolved,
					tuning,
					// A refusal is free, so it may depend only on the public size.
					rows: publicSizes(some).trainingRows,
				})) as Extract<TuningResult, { kind: "plan" }>
			).plan;
		const { budgets } = this.#options;
		const analyst = tokenHolderOf(caller);
		const data = await withoutSpent(
			whole,
			{ budgets, analyst },
			async (some) => (await planOn(some)).charges,
		);
		const plan = await planOn(data);
		const id = `tuning-${toHex(randomBytes(8))}`;
		const receipt = await budgets.chargeForGood(data.name, id, analyst, chargedTo(data, plan.charges));
		const startedAt = new Date().toISOString();
		const record: KeepOutcome = (outcome, hiddenUntil) =>
			this.#record(id, data, plan, tuning, { outcome, hiddenUntil }, startedAt);
		const { audit } = this.#options.store;
		const subject = { actor: actorOf(caller), job: id, dataset: data.name };
		await Promise.all([
			audit.append(dataUsed(data, "tuning", subject, resolved.data.description)),
			// Logged at the start, because the end time would reveal the number of trials.
			audit.append(
				localReleaseEntry(subject, { kind: "tuning", mechanism: MECHANISM, epsilonSpent: tuning.epsilon }),
			),
			record({ state: "running" }),
		]);
		const running = this.#inTurn(() => this.#run({ data, plan, tuning, receipt }, record));
		this.#running.set(
			id,
			running.finally(() => this.#running.delete(id)),
		);
		return this.show({ tuning: id });
	}

	/** @throws AlthingError `tuning.not_found` */
	async show({ tuning: id }: { readonly tuning: string }): Promise<TuningView> {
		const execution = await this.#options.store.mechanismExecutions.get(`${id}/${PARTITIONS[0]}`);
		if (execution === undefined || execution.mechanism !== MECHANISM)
			throw new AlthingError("tuning.not_found", `There is no tuning run ${id}.`, { tuning: id });
		const { dataset, epsilon, delta, outcome, hiddenUntil, deliveries } =
			execution.parameters as unknown as Recorded;
		const common = { id, dataset, charged: { epsilon, delta }, ...(deliveries && { deliveries }) };
		const { rollback } = this.#options.budgets;
		if (hiddenUntil !== undefined && rollback !== undefined)
			return { ...common, state: "failed", reason: rollback.message };
		if (hiddenUntil !== undefined && Date.parse(hiddenUntil) > Date.now())
			return { ...common, state: "running", toldAt: hiddenUntil };
		if (outcome.state !== "running" || this.#running.has(id)) return { ...common, ...outcome };
		const reason = "the node was stopped during the run; the budget charge is not refunded";
		return { ...common, state: "failed", reason };
	}

	/**
	 * Serializes runs, including their padding. Otherwise a run's waiting time would reveal the number of
	 * trials in the previous run.
	 */
	#inTurn(run: () => Promise<void>): Promise<void> {
		const turn = this.#last.then(run);
		this.#last = turn;
		return turn;
	}

	async #run(paid: PaidTuning, record: KeepOutcome): Promise<void> {
		const { log } = this.#options;
		try {
			const toldAt = await this.#trials(paid, record).catch(async (error: unknown) => {
				const failure = jobErrorOf(error);
				if (failure !== error) log.error({ err: error }, "a tuning run failed");
				await record({ state: "failed", reason: failure.message });
			});
			if (toldAt === undefined) return;
			await setTimeout(toldAt.ms - Date.now(), undefined, { signal: this.#stopping.signal });
			if (this.#options.budgets.rollback === undefined) await record(toldAt.outcome);
		} catch (error) {
			// If the node stopped during the wait, the outcome is stored and is revealed at its scheduled time.
			if (!this.#stopping.signal.aborted)
				log.error({ err: error }, "could not store the outcome of a tuning run");
		}
	}

	/** @returns the stored outcome, and the time at which it may be revealed */
	async #trials(
		{ data, plan, tuning, receipt }: PaidTuning,
		record: KeepOutcome,
	): Promise<{ readonly outcome: Outcome; readonly ms: number }> {
		const { datasets } = this.#options;
		const { description } = plan.jobs[0]!.data;
		const records = await datasets.parts(data, description);
		const work = { plan, records };
		const options = { timeoutMs: RUN_TIMEOUT_MS };
		// The rehearsal's duration is revealed, so it must not depend on the size of a cohort.
		const rehearsal = isEffective(description) ? blankLike(records, paddedSizes(data)) : records;
		const rehearsed = await this.#pool.run({ kind: "rehearse", ...work, records: rehearsal }, options);
		const { tookMs } = rehearsed as Extract<TuningResult, { kind: "rehearse" }>;
		const longestMs = Math.min(LONGEST_WAIT_MS, plan.maxTrials * tookMs);
		let ms = Date.now() + longestMs;
		// The processor time in another job's rounds would show the number of trials.
		void processorClock.hide(() => setTimeout(longestMs, undefined, { ref: false }));
		await record({ state: "running", toldAt: new Date(ms).toISOString() });
		const { tuned } = (await this.#pool.run({ kind: "run", ...work }, options)) as Extract<
			TuningResult,
			{ kind: "run" }
		>;
		// The trials overran the padding, so extend it by whole multiples.
		while (ms < Date.now()) ms += longestMs;
		const outcome = found(receipt.release(tuned, { promise: tuning }), tuning, plan);
		await record(outcome, new Date(ms).toISOString());
		return { outcome, ms };
	}

	/**
	 * Records one mechanism execution per charge, with the outcome, which `budget audit` requires. The end time
	 * is omitted, because the duration would reveal the number of trials to every reader.
	 */
	async #record(
		id: string,
		data: RegisteredDataset,
		plan: TuningPlan,
		{ epsilon, delta, candidates }: Tuning,
		{ outcome, hiddenUntil }: Pick<Recorded, "outcome" | "hiddenUntil">,
		startedAt: string,
	): Promise<void> {
		const dataset = data.name;
		for (const { partition, event } of plan.charges) {
			const execution = `${id}/${partition}`;
			const parameters = {
				event,
				partition,
				dataset,
				...rangeField(data),
				candidates,
				epsilon,
				delta,
				outcome,
				hiddenUntil,
				privacyUnit: "record",
			};
			await this.#options.store.mechanismExecutions.put(execution, {
				id: execution,
				budgetId: dataset,
				mechanism: MECHANISM,
				parameters: JSON.parse(JSON.stringify(parameters)),
				epsilonConsumed: epsilon,
				deltaConsumed: delta,
				utilityMetrics:
					outcome.state === "done" && outcome.score !== undefined && hiddenUntil === undefined
						? { score: outcome.score }
						: {},
				durationMs: 0,
				executedAt: startedAt,
			});
		}
	}
}

interface PaidTuning {
	readonly data: RegisteredDataset;
	readonly plan: TuningPlan;
	readonly tuning: Tuning;
	readonly receipt: Receipt;
}

type Outcome = Omit<TuningView, "id" | "dataset" | "charged">;

/** The parameters that {@link Tunings} stores with the event. */
interface Recorded extends Pick<TuningView, "deliveries"> {
	readonly dataset: string;
	readonly epsilon: number;
	readonly delta: number;
	readonly outcome: Outcome;
	/** ISO time before which the tuning counts as running. */
	readonly hiddenUntil?: string | undefined;
}

type KeepOutcome = (outcome: Outcome, hiddenUntil?: string) => Promise<void>;

function found(
	{ candidate, score, scoreInterval }: Tuned,
	{ candidates }: Tuning,
	{ measure }: TuningPlan,
): Outcome {
	if (candidate === undefined) return { state: "done" };
	return {
		state: "done",
		chosen: { index: candidate, settings: JSON.parse(JSON.stringify(candidates[candidate])) },
		measure,
		...(score !== undefined && { score, scoreInterval }),
	};
}
