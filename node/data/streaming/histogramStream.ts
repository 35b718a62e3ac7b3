/**
 * Computes the histograms of a boosted-tree job over a streamed dataset. One pass draws the samples of
 * several rounds if they fit in memory. Otherwise each round makes its own pass.
 */

import { hasCode } from "../../../crypto/error.ts";
import type { Rows } from "../../../src/data/batches/plannedBatches.ts";
import type { EveryRecord } from "../../../src/data/batches/streamedPass.ts";
import { roundsAPass } from "../../../src/techniques/training/local/streamedRound.ts";
import { type Table, tableOf } from "../../../src/techniques/trees/job/table.ts";
import type { ResolvedTreeJob } from "../../../src/techniques/trees/job/treeJob.ts";
import { Examples } from "../../../src/techniques/trees/rounds/examples.ts";
import { RoundSums } from "../../../src/techniques/trees/rounds/roundSums.ts";
import { decodeTreeState } from "../../../src/techniques/trees/state/treeState.ts";
import { type JobRecords, passOfJob, personCountsOf, registeredSizes } from "./jobRecords.ts";
import { personsOfJob } from "./personPass.ts";
import { PlannedRounds } from "./plannedRounds.ts";
import type { TreeRound } from "./streamTasks.ts";

const BLOCK_ROWS = 4096;

export class HistogramStream {
	readonly #records: JobRecords;
	readonly #table: Table;
	readonly #planned: PlannedRounds | undefined;
	#turn: Promise<unknown> = Promise.resolve();

	constructor(records: JobRecords, spec: ResolvedTreeJob) {
		this.#records = records;
		this.#table = tableOf(spec);
		this.#planned = plannedRounds(records, this.#table);
	}

	/**
	 * Returns a round's exact sums, as `RoundSums` defines them. Concurrent calls are serialized.
	 * @throws AlthingError `data.*`, `training.bad_state`
	 */
	sums(round: number, state: Uint8Array): Promise<Float64Array> {
		const answer = this.#turn.then(async () => (await this.#sums(round, state)).result());
		this.#turn = answer.catch(() => {});
		return answer;
	}

	/** Returns one shard's `RoundSums.totals`, for a job without sampling. */
	async totals(round: number, state: Uint8Array): Promise<Float64Array> {
		return (await this.#sums(round, state)).totals();
	}

	async #sums(round: number, state: Uint8Array): Promise<RoundSums> {
		const table = this.#table;
		const sums = new RoundSums(table, round, decodeTreeState(state));
		const train = (block: Rows) =>
			sums.addTraining(new Examples(table, block), table.spec.privacy.samplingRate);
		const evaluate = (block: Rows) => sums.addHeldOut(new Examples(table, block));
		const every: EveryRecord[] = sums.needsHeldOut
			? [{ part: "heldOut", rows: BLOCK_ROWS, take: evaluate }]
			: [];
		if (sums.needsTraining) {
			if (this.#planned === undefined) every.push({ part: "train", rows: BLOCK_ROWS, take: train });
			for (const sample of (await this.#planned?.batchesOf(round)) ?? [])
				sums.addTraining(new Examples(table, sample), 1);
		}
		if (every.length > 0) await this.#read(every);
		return sums;
	}

	async #read(every: readonly EveryRecord[]): Promise<void> {
		const { person } = this.#table;
		if (person === undefined) {
			await passOfJob(this.#records, { every });
			return;
		}
		for (const { part, rows: blockRows, take } of every)
			for await (const block of personsOfJob(this.#records, { ...person, part, blockRows }))
				await take(block);
	}

	async close(): Promise<void> {
		await this.#turn;
		await this.#planned?.close();
	}
}

/** Returns a round's exact sums, given the added totals of all shards. */
export function sumsOfTotals({ spec, round, state }: TreeRound, totals: Float64Array): Float64Array {
	const sums = new RoundSums(tableOf(spec), round, decodeTreeState(state));
	sums.addTotals(totals);
	return sums.result();
}

function plannedRounds(job: JobRecords, { spec, encoder, person }: Table): PlannedRounds | undefined {
	const rate = spec.privacy.samplingRate;
	if (rate === 1) return undefined;
	const { rounds } = spec.training;
	const work = {
		kind: "batches",
		sampling: { kind: "poisson", rate },
		stepsPerRound: 1,
		rowsPerPerson: person?.rowsPerPerson,
	} as const;
	const here = {
		features: encoder.width,
		trainingRows: person ? personCountsOf(job.records).training : registeredSizes(job.records).trainingRows,
		memoryMiB: job.batchMemoryMiB,
	};
	try {
		return new PlannedRounds(job, { ...work, rounds, roundsAPass: roundsAPass(work, { ...here, rounds }) });
	} catch (error) {
		if (hasCode(error, "data.streaming_memory")) return undefined;
		throw error;
	}
}
