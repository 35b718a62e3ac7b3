/**
 * Feeds one job's training rounds from a streamed dataset, on a dedicated thread. One pass draws the sampled
 * batches of many rounds (plannedRounds.ts). Each local epoch makes its own pass.
 */

import { AlthingError } from "#crypto/error.ts";
import type { Rows } from "#src/data/batches/plannedBatches.ts";
import { ShuffleWindow } from "#src/data/batches/shuffleWindow.ts";
import type { EveryRecord } from "#src/data/batches/streamedPass.ts";
import { choosesRows } from "#src/data/derivation/effectiveSchema.ts";
import { inputCount } from "#src/data/features/featureEncoder.ts";
import type { StreamedRound } from "#src/jobs/passes.ts";
import { diverged, trainOverEpochs } from "#src/learning/localTraining.ts";
import { createTrainer, type EngineTrainer, type Evaluation } from "#src/learning/trainer.ts";
import { unlessFailed } from "#src/privacy/kernel/failures.ts";
import { RandomWords } from "#src/privacy/samplers/randomWords.ts";
import { isFinalEvaluation } from "#src/techniques/training/evaluation/evaluationBudget.ts";
import { chooseBackend } from "#src/techniques/training/job/backendChoice.ts";
import type { ResolvedJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { INITIAL_LOCAL_STATE, type LocalState } from "#src/techniques/training/local/localState.ts";
import { epochsStart } from "#src/techniques/training/local/localSteps.ts";
import {
	roundsAPass,
	type StreamedWork,
	shuffleRows,
	streamedWork,
} from "#src/techniques/training/local/streamedRound.ts";
import { evaluatesCurve } from "#src/techniques/training/plan/plan.ts";
import type { TrainingPlan } from "#src/techniques/training/plan/trainingPlan.ts";
import { type GlobalState, withNetwork } from "#src/techniques/training/release/globalState.ts";
import { oneAtATime } from "../../api/oneAtATime.ts";
import { BLOCK_ROWS, type JobRecords, passOfJob, personCountsOf, registeredSizes } from "./jobRecords.ts";
import { gradientSums, lossSums } from "./modelSums.ts";
import { type ModelWork, PaddedModel } from "./paddedModel.ts";
import { PersonEvaluation } from "./personEvaluation.ts";
import { PlannedRounds } from "./plannedRounds.ts";
import type { ShardedSet } from "./shardedSet.ts";

export interface JobStreamOptions extends JobRecords {
	readonly spec: ResolvedJobSpec;
	readonly plan: TrainingPlan;
	/** Present for a folder. It runs all passes but local epochs. */
	readonly shards?: ShardedSet | undefined;
	/** Randomness for shuffling local epochs. Defaults to the system CSPRNG. */
	readonly words?: RandomWords;
}

export class JobStream {
	readonly #options: JobStreamOptions;
	readonly #work: StreamedWork;
	readonly #roundsAPass: number;
	/** The size of the shuffle window, or 0 for jobs without local epochs. */
	readonly #windowRows: number;
	#model: Promise<PaddedModel> | undefined;
	readonly #planned: PlannedRounds | undefined;
	readonly #inTurn = oneAtATime();
	/** The cached test set, if it fits. */
	#heldOut: Rows | undefined;
	/** Present if the unit of privacy is the person. */
	readonly #byPerson: PersonEvaluation | undefined;
	/** The number of training records, or of persons if they are the unit of privacy. */
	readonly #trainingRows: number;

	/** @throws AlthingError `data.cannot_stream`, `data.streaming_memory` */
	constructor(options: JobStreamOptions) {
		this.#options = options;
		const { spec, plan, records, batchMemoryMiB } = options;
		const work = streamedWork(spec, plan.localSteps, records.trainingRows);
		if (typeof work === "string")
			throw new AlthingError("data.cannot_stream", `This job cannot stream: ${work}.`);
		this.#work = work;
		if (spec.privacy.mechanism !== "none" && spec.privacy.unit === "person")
			this.#byPerson = new PersonEvaluation(options);
		this.#trainingRows = this.#byPerson ? personCountsOf(records).training : records.trainingRows;
		const here = {
			features: inputCount(records.description),
			trainingRows: this.#byPerson ? this.#trainingRows : registeredSizes(records).trainingRows,
			memoryMiB: batchMemoryMiB,
		};
		this.#roundsAPass = roundsAPass(work, { ...here, rounds: spec.training.rounds });
		const schedule = { rounds: spec.training.rounds, roundsAPass: this.#roundsAPass };
		if (work.kind === "batches")
			this.#planned = new PlannedRounds(options, { ...work, ...schedule }, options.shards);
		this.#windowRows = work.kind === "epochs" ? shuffleRows(spec.training, here) : 0;
	}

	/** The number of rounds served by one pass, or 0 if each round makes its own. */
	get roundsAPass(): number {
		return this.#roundsAPass;
	}

	/**
	 * Computes the data of one round. Concurrent calls are serialized.
	 * @param own the participant's local state, which local epochs may use
	 * @throws AlthingError `data.*`, `learning.*`
	 */
	round(round: number, state: GlobalState, own: LocalState = INITIAL_LOCAL_STATE): Promise<StreamedRound> {
		return this.#inTurn(async () => {
			const work = this.#modelWork(round);
			const compute = () => this.#round(round, state, own);
			return work.length === 0 ? await compute() : await (await this.#openModel()).pad(work, compute);
		});
	}

	/** Returns the steps to which this thread pads a round. Only a private job with a cohort has any. */
	#modelWork(round: number): ModelWork[] {
		const { spec, plan, records, shards } = this.#options;
		if (spec.privacy.mechanism === "none" || !choosesRows(records.description)) return [];

		const { trainingRows, heldOutRows } = registeredSizes(records);
		const { localBatch, localEpochs } = spec.training;
		const isFinal = isFinalEvaluation(spec.training, round);
		const inBlocks = { batchRows: BLOCK_ROWS, passes: 1 };
		const work: ModelWork[] = [];
		// A folder's shards compute their sums on other threads.
		const evaluatesHere = shards === undefined || this.#byPerson !== undefined || this.#fitsHeldOut();
		if ((isFinal || evaluatesCurve(spec, plan, round)) && evaluatesHere)
			work.push({ kind: "evaluate", rows: heldOutRows, ...inBlocks });
		if (!isFinal && this.#work.kind === "gradient" && shards === undefined)
			work.push({ kind: "gradient", rows: trainingRows, ...inBlocks });
		if (!isFinal && this.#work.kind === "epochs")
			work.push({ kind: "descent", rows: trainingRows, batchRows: localBatch, passes: localEpochs });
		return work;
	}

	async #round(round: number, state: GlobalState, own: LocalState): Promise<StreamedRound> {
		const { spec, plan } = this.#options;
		const trainingRows = this.#trainingRows;
		const isFinal = isFinalEvaluation(spec.training, round);
		const evaluating =
			isFinal || evaluatesCurve(spec, plan, round)
				? await this.#evaluating(withNetwork(plan, state))
				: undefined;
		const every = evaluating?.every ?? [];
		const ended = async () => evaluating && { evaluation: await evaluating.result() };
		if (isFinal) {
			if (every.length > 0) await passOfJob(this.#options, { every });
			return { trainingRows, batches: [], ...(await ended()) };
		}
		switch (this.#work.kind) {
			case "gradient": {
				const gradient = await this.#gradient(state, every);
				return { trainingRows, batches: [], gradient, ...(await ended()) };
			}
			case "epochs": {
				const trained = await this.#epochs(round, state, own, every);
				return { trainingRows, batches: [], trained, ...(await ended()) };
			}
			case "batches": {
				const drawn = await this.#planned!.stampedBatchesOf(round);
				if (every.length > 0) await passOfJob(this.#options, { every });
				return { trainingRows, ...drawn, ...(await ended()) };
			}
		}
	}

	/** Discards planned batches and frees all memory. The signal must already have ended the passes. */
	async close(): Promise<void> {
		await this.#inTurn(() => {});
		await this.#planned?.close();
		this.#byPerson?.close();
		this.#heldOut?.features.fill(0);
		this.#heldOut = undefined;
		await (await this.#model?.catch(() => undefined))?.trainer.dispose();
	}

	/**
	 * Sums the gradients of all training records at the global parameters, in a pass that also serves `others`.
	 */
	async #gradient(
		{ parameters }: GlobalState,
		others: readonly EveryRecord[],
	): Promise<NonNullable<StreamedRound["gradient"]>> {
		const { shards, plan } = this.#options;
		if (shards !== undefined) return shards.gradient({ model: plan.model, backend: "onnx", parameters });
		const { total, every } = gradientSums(await this.#training(), parameters);
		await passOfJob(this.#options, { every: [every, ...others] });
		return total;
	}

	/**
	 * Runs local epochs, one pass each. The first pass also serves `others`, and is completed even if training
	 * fails. Any failure counts as divergence, and the caller decides how that affects the round.
	 */
	async #epochs(
		round: number,
		state: GlobalState,
		own: LocalState,
		others: readonly EveryRecord[],
	): Promise<NonNullable<StreamedRound["trained"]>> {
		const { spec, plan, records, words = new RandomWords() } = this.#options;
		const { start, rule } = epochsStart({ spec, plan }, round, state, own);
		const size = {
			windowRows: this.#windowRows,
			batchRows: spec.training.localBatch,
			width: inputCount(records.description),
		};
		const model = await this.#openModel();
		let finite = true;
		const unlessDiverged = async <T>(train: () => Promise<T>): Promise<T | undefined> => {
			if (!finite) return undefined;
			const outcome = await unlessFailed(async () => ({ result: await train() }));
			finite &&= outcome !== undefined;
			return outcome?.result;
		};
		const trained = await unlessDiverged(() =>
			trainOverEpochs(model.trainer, start, rule, async (epoch, take) => {
				const window = new ShuffleWindow(
					size,
					(batch) => unlessDiverged(() => model.timeStep(() => take(batch))),
					words,
				);
				try {
					const every: EveryRecord = { part: "train", rows: BLOCK_ROWS, take: (block) => window.add(block) };
					await passOfJob(this.#options, {
						partsBy: words,
						every: epoch === 0 ? [every, ...others] : [every],
					});
					await window.end();
				} finally {
					window.wipe();
				}
				// A private job makes every pass, or a quick round would show that some record diverged.
				if (!finite && spec.privacy.mechanism === "none") throw diverged();
			}),
		);
		return (finite ? trained : undefined) ?? "diverged";
	}

	/**
	 * Prepares an evaluation of the global model: the consumers to add to a pass, and the result once it has
	 * ended.
	 */
	async #evaluating({ parameters }: GlobalState): Promise<{
		readonly every: readonly EveryRecord[];
		result(): Promise<Evaluation>;
	}> {
		const trainer = await this.#training();
		const { lossBound } = this.#options.plan;
		const byPerson = this.#byPerson;
		if (byPerson !== undefined)
			return { every: [], result: () => byPerson.evaluate(trainer, parameters, lossBound) };
		const evaluate = (block: Rows) => trainer.evaluate(parameters, block, lossBound);
		const heldOut = this.#heldOut;
		if (heldOut !== undefined) return { every: [], result: () => evaluate(heldOut) };
		const kept = this.#roomForHeldOut();
		const { shards, spec, plan } = this.#options;
		if (shards !== undefined) {
			const backend = chooseBackend(spec);
			const result = async () => {
				if (kept === undefined) return shards.losses({ model: plan.model, backend, parameters }, lossBound);
				await shards.testRows(kept.add);
				this.#heldOut = kept.rows;
				return evaluate(kept.rows);
			};
			return { every: [], result };
		}
		const { total, every } = lossSums(trainer, parameters, lossBound);
		const take = (block: Rows) => {
			kept?.add(block);
			return every.take(block);
		};
		return {
			every: [{ ...every, take }],
			result: async () => {
				this.#heldOut = kept?.rows;
				return total.rounded();
			},
		};
	}

	async #training(): Promise<EngineTrainer> {
		return (await this.#openModel()).trainer;
	}

	#openModel(): Promise<PaddedModel> {
		const { spec, plan } = this.#options;
		const backend = chooseBackend(spec);
		const { model } = plan;
		this.#model ??= createTrainer({ model, backend, threads: 1 }).then(
			(trainer) => new PaddedModel(trainer, model),
		);
		return this.#model;
	}

	/** Whether the test set fits in a quarter of the batch memory. */
	#fitsHeldOut(): boolean {
		const { records, batchMemoryMiB } = this.#options;
		const rowBytes = 4 * (inputCount(records.description) + 1);
		return registeredSizes(records).heldOutRows * rowBytes <= (batchMemoryMiB * 2 ** 20) / 4;
	}

	/** Allocates a cache for the test set if it fits. */
	#roomForHeldOut(): { readonly rows: Rows; add(block: Rows): void } | undefined {
		if (!this.#fitsHeldOut()) return undefined;
		const { heldOutRows, description } = this.#options.records;
		const width = inputCount(description);
		const features = new Float32Array(heldOutRows * width);
		const labels = new Float32Array(heldOutRows);
		let at = 0;
		return {
			rows: { features, labels, rows: heldOutRows },
			add: (block) => {
				features.set(block.features, at * width);
				labels.set(block.labels, at);
				at += block.rows;
			},
		};
	}
}
