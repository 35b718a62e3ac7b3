/** Pads the time that a pass spends in the model to what the whole dataset would take. Reading takes as long for any cohort. */

import { blankRows } from "#src/data/blankRecords.ts";
import { trainOverEpochs } from "#src/learning/localTraining.ts";
import type { Model } from "#src/learning/model.ts";
import type { Batch, EngineTrainer } from "#src/learning/trainer.ts";
import { warmUp } from "#src/learning/warmUp.ts";
import { Padding, padded } from "#src/privacy/kernel/padding.ts";

/** Work that a round does on every row of a partition. */
export interface ModelWork {
	readonly kind: "evaluate" | "gradient" | "descent";
	/** The rows of the whole dataset's partition, and how many of them one step takes. */
	readonly rows: number;
	readonly batchRows: number;
	readonly passes: number;
}

const ONE_STEP = { epochs: 1, batchSize: 1, learningRate: 1e-12, momentum: 0.5 };

export class PaddedModel {
	/** Counts the time of its steps. */
	readonly trainer: EngineTrainer;
	readonly #model: Model;
	readonly #padding = new Padding();
	readonly #warm = new Set<ModelWork["kind"]>();
	#spentMs = 0;

	constructor(trainer: EngineTrainer, model: Model) {
		this.#model = model;
		this.trainer = {
			parameterCount: trainer.parameterCount,
			backend: trainer.backend,
			clippedGradientSum: (...given) => this.timeStep(() => trainer.clippedGradientSum(...given)),
			gradientSum: (...given) => this.timeStep(() => trainer.gradientSum(...given)),
			evaluate: (...given) => this.timeStep(() => trainer.evaluate(...given)),
			scoreRows: (...given) => this.timeStep(() => trainer.scoreRows(...given)),
			predict: (...given) => this.timeStep(() => trainer.predict(...given)),
			logits: (...given) => this.timeStep(() => trainer.logits(...given)),
			dispose: () => trainer.dispose(),
		};
	}

	/** Runs a round, whose steps are at most those of `work`. */
	async pad<Result>(work: readonly ModelWork[], round: () => Promise<Result>): Promise<Result> {
		let rehearsedMs = 0;
		for (const one of work)
			rehearsedMs += one.passes * Math.ceil(one.rows / one.batchRows) * (await this.#stepMs(one));
		return await padded(rehearsedMs, round, () => this.#spentMs);
	}

	async #stepMs({ kind, rows, batchRows }: ModelWork): Promise<number> {
		const { trainer } = this;
		const step = (batch: Batch) => {
			const parameters = new Float32Array(trainer.parameterCount);
			if (kind === "evaluate") return trainer.evaluate(parameters, batch, 1);
			if (kind === "gradient") return trainer.gradientSum(parameters, batch);
			return trainOverEpochs(trainer, parameters, ONE_STEP, (_, take) => take(batch));
		};
		if (!this.#warm.has(kind)) await warmUp(this.#model, step);
		this.#warm.add(kind);

		const size = { rows: Math.min(rows, batchRows) };
		return await this.#padding.rehearsedMs(kind, () => step(blankRows(this.#model.inputs, size)));
	}

	/** Counts a step as the model's time, once even if it calls the trainer. */
	async timeStep<Result>(step: () => Promise<Result>): Promise<Result> {
		const beforeMs = this.#spentMs;
		const startedMs = performance.now();
		try {
			return await step();
		} finally {
			this.#spentMs = beforeMs + performance.now() - startedMs;
		}
	}
}
