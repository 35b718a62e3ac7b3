/** Evaluates a model on a streamed test set in which each person counts once, with the means over their rows. */

import { everyPersonRow, type PersonRows } from "#src/data/batches/personRows.ts";
import { inputCount } from "#src/data/features/featureEncoder.ts";
import { personAt, personKey } from "#src/data/persons/personHash.ts";
import { PERSON_WORDS } from "#src/data/persons/personIds.ts";
import { takeRows } from "#src/learning/batch.ts";
import { EvaluationTotal } from "#src/learning/engine/evaluationTotal.ts";
import { NO_LOSS_CAP } from "#src/learning/loss.ts";
import type { EngineTrainer, Evaluation } from "#src/learning/trainer.ts";
import { type JobRecords, passOfJob, personCountsOf, registeredSizes } from "./jobRecords.ts";

/** The cached rows and the persons' sums each get this fraction of the batch memory. */
const MEMORY_SHARE = 1 / 8;
/** An upper estimate of the memory for one person's sums. */
const PERSON_BYTES = 192;
/** Half of the entries that a Map can hold. */
const MAX_PERSONS_AT_ONCE = 2 ** 23;

type TestRows = Omit<PersonRows, "lots">;

export class PersonEvaluation {
	readonly #job: JobRecords;
	/** If the sums of all persons do not fit in memory, each reading of the test set covers one shard of them. */
	readonly #shards: number;
	readonly #fitsCache: boolean;
	#cached: readonly TestRows[] | undefined;

	constructor(job: JobRecords) {
		const { records, batchMemoryMiB } = job;
		const roomBytes = batchMemoryMiB * 2 ** 20 * MEMORY_SHARE;
		this.#job = job;
		this.#shards = Math.ceil(
			personCountsOf(records).heldOut / Math.min(MAX_PERSONS_AT_ONCE, roomBytes / PERSON_BYTES),
		);
		const rowBytes = 4 * (inputCount(records.description) + 1 + PERSON_WORDS);
		this.#fitsCache = registeredSizes(records).heldOutRows * rowBytes <= roomBytes;
	}

	/** @throws AlthingError `data.*`, `learning.*` */
	async evaluate(trainer: EngineTrainer, parameters: Float32Array, lossBound: number): Promise<Evaluation> {
		const total = new EvaluationTotal();
		for (let shard = 0; shard < this.#shards; shard++) {
			const sums = new Map<string, { loss: number; score: number; rows: number }>();
			await this.#read(async (block) => {
				const rows = Uint32Array.from(block.labels.keys()).filter(
					(row) => personAt(block, row)[0]! % this.#shards === shard,
				);
				let next = 0;
				await trainer.scoreRows(parameters, takeRows(block, rows), lossBound, (loss, score) => {
					const key = personKey(personAt(block, rows[next++]!));
					const own = sums.get(key) ?? { loss: 0, score: 0, rows: 0 };
					sums.set(key, { loss: own.loss + loss, score: own.score + score, rows: own.rows + 1 });
				});
			});
			for (const { loss, score, rows } of sums.values()) {
				total.add({ lossSum: loss / rows, correct: score / rows, examples: 1 });
				if (lossBound === NO_LOSS_CAP) total.addSquares((loss / rows) ** 2, (score / rows) ** 2);
			}
		}
		return total.rounded();
	}

	/** Erases the cached rows. */
	close(): void {
		for (const { features } of this.#cached ?? []) features.fill(0);
		this.#cached = undefined;
	}

	async #read(take: (block: TestRows) => Promise<void>): Promise<void> {
		if (this.#cached !== undefined) {
			for (const block of this.#cached) await take(block);
			return;
		}
		const kept: TestRows[] | undefined = this.#fitsCache ? [] : undefined;
		const wanted = everyPersonRow("heldOut", (block) => {
			const { features, labels, persons, rows } = block;
			kept?.push({ features: features.slice(), labels: labels.slice(), persons: persons.slice(), rows });
			return take(block);
		});
		await passOfJob(this.#job, wanted);
		this.#cached = kept;
	}
}
