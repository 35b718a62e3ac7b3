/**
 * Draws the batches of upcoming rounds from a streamed dataset, with double buffering.
 * Each pass fills half of the batch memory, and the next pass fills the other half in the background, so only
 * the first round waits. A batch is used once, for the round that it was drawn for. Batches of missed rounds
 * are discarded, and a repeated round is drawn again.
 */

import { randomUUID } from "node:crypto";
import { PersonBatches } from "#src/data/batches/personBatches.ts";
import { everyPersonRow } from "#src/data/batches/personRows.ts";
import type { PlannedBatches, Rows } from "#src/data/batches/plannedBatches.ts";
import type { PlannedSteps, StepSampling } from "#src/data/batches/streamedPass.ts";
import { inputCount } from "#src/data/features/featureEncoder.ts";
import type { StreamedRound } from "#src/jobs/passes.ts";
import { type JobRecords, passOfJob } from "./jobRecords.ts";
import type { ShardedSet } from "./shardedSet.ts";

export interface BatchSchedule {
	readonly sampling: StepSampling;
	/** If present, steps select persons, and take at most this many rows of each. */
	readonly rowsPerPerson?: number | undefined;
	readonly stepsPerRound: number;
	readonly rounds: number;
	readonly roundsAPass: number;
}

/** A pass that collects the batches for upcoming rounds. */
interface Planning {
	readonly firstRound: number;
	readonly endRound: number;
	readonly batches: Promise<PlannedBatches>;
	readonly stop: AbortController;
}

export class PlannedRounds {
	readonly #records: JobRecords;
	readonly #schedule: BatchSchedule;
	readonly #shards: ShardedSet | undefined;
	#current: Planning | undefined;
	#ahead: Planning | undefined;

	constructor(records: JobRecords, schedule: BatchSchedule, shards?: ShardedSet) {
		this.#shards = shards;
		this.#records = records;
		this.#schedule = schedule;
	}

	/** Discards planned batches. The signal must already have ended the passes. */
	async close(): Promise<void> {
		for (const planning of [this.#current, this.#ahead]) {
			discard(planning);
			await planning?.batches.catch(() => {});
		}
		this.#current = undefined;
		this.#ahead = undefined;
	}

	/**
	 * Returns one batch for each step of the round. Calls must not overlap.
	 * @throws AlthingError `data.*`
	 */
	async batchesOf(round: number): Promise<Rows[]> {
		const { stepsPerRound, rounds } = this.#schedule;
		if (!(await offers(this.#current, round, stepsPerRound))) {
			discard(this.#current);
			this.#current = undefined;
			if (covers(this.#ahead, round)) this.#current = this.#ahead;
			else discard(this.#ahead);
			this.#ahead = undefined;
			this.#current ??= this.#plan(round);
		}
		const current = this.#current!;
		let planned: PlannedBatches;
		try {
			planned = await current.batches;
		} catch (error) {
			// The next round tries another pass.
			if (this.#current === current) this.#current = undefined;
			throw error;
		}
		const first = round * stepsPerRound;
		const batches = Array.from({ length: stepsPerRound }, (_, step) => planned.take(first + step)!);
		if (this.#ahead === undefined && current.endRound < rounds) this.#ahead = this.#plan(current.endRound);
		return batches;
	}

	/** Like {@link batchesOf}, with how they were drawn. */
	async stampedBatchesOf(round: number): Promise<Pick<StreamedRound, "batches" | "stamp" | "drawnFrom">> {
		const { trainingRows: rows, description } = this.#records.records;
		const { sampling, rowsPerPerson } = this.#schedule;
		return {
			batches: await this.batchesOf(round),
			stamp: { sampleId: randomUUID(), sampling, rowsPerPerson },
			drawnFrom: { rows, width: inputCount(description) },
		};
	}

	#plan(firstRound: number): Planning {
		const { rounds, roundsAPass, sampling, stepsPerRound } = this.#schedule;
		const endRound = Math.min(rounds, firstRound + roundsAPass);
		const stop = new AbortController();
		const signal = AbortSignal.any([stop.signal, this.#records.signal]);
		const plan = {
			sampling,
			first: firstRound * stepsPerRound,
			steps: Math.max(1, endRound - firstRound) * stepsPerRound,
		};
		const batches = this.#collect(plan, signal);
		// The error surfaces when a round awaits these batches.
		batches.catch(() => {});
		return { firstRound, endRound, batches, stop };
	}

	async #collect(plan: PlannedSteps, signal: AbortSignal): Promise<PlannedBatches> {
		const { rowsPerPerson } = this.#schedule;
		if (rowsPerPerson === undefined)
			return (
				this.#shards?.batches(plan, signal) ?? (await passOfJob(this.#records, { plan, signal })).batches!
			);
		const width = inputCount(this.#records.records.description);
		const batches = new PersonBatches(plan, { width, rowsPerPerson });
		await passOfJob(this.#records, { ...everyPersonRow("train", (block) => batches.add(block)), signal });
		return batches.finish();
	}
}

function covers(planning: Planning | undefined, round: number): boolean {
	return planning !== undefined && planning.firstRound <= round && round < planning.endRound;
}

/** Whether the round's batches are planned and still unused. */
async function offers(
	planning: Planning | undefined,
	round: number,
	stepsPerRound: number,
): Promise<boolean> {
	if (!covers(planning, round)) return false;
	const planned = await planning!.batches.catch(() => undefined);
	return planned?.has(round * stepsPerRound) ?? false;
}

function discard(planning: Planning | undefined): void {
	planning?.stop.abort();
	planning?.batches.then(
		(planned) => planned.discard(),
		() => {},
	);
}
