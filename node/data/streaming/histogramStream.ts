/**
 * Computes the histograms of a boosted-tree job over a streamed dataset. One pass draws the samples of
 * several rounds if they fit in memory. Otherwise each round makes its own pass.
 */

import { hasCode } from "#crypto/error.ts";
import type { Rows } from "#src/data/batches/plannedBatches.ts";
import type { EveryRecord, Part } from "#src/data/batches/streamedPass.ts";
import { roundsAPass } from "#src/techniques/training/local/streamedRound.ts";
import { type Table, tableOf } from "#src/techniques/trees/job/table.ts";
import type { ResolvedTreeJob } from "#src/techniques/trees/job/treeJob.ts";
import { Examples } from "#src/techniques/trees/rounds/examples.ts";
import { RoundSums } from "#src/techniques/trees/rounds/roundSums.ts";
import type { PersonRows } from "#src/techniques/trees/rounds/units.ts";
import { decodeTreeState } from "#src/techniques/trees/state/treeState.ts";
import { oneAtATime } from "../../api/oneAtATime.ts";
import { type JobRecords, passOfJob, personCountsOf, registeredSizes } from "./jobRecords.ts";
import { personsOfJob } from "./personPass.ts";
import { PlannedRounds } from "./plannedRounds.ts";
import type { ShardedSet } from "./shardedSet.ts";
import { coinsOf } from "./shards.ts";
import type { MapTask } from "./streamTasks.ts";

const BLOCK_ROWS = 4096;

export class HistogramStream {
	readonly #records: JobRecords;
	readonly #table: Table;
	readonly #planned: PlannedRounds | undefined;
	readonly #shards: ShardedSet | undefined;
	readonly #inTurn = oneAtATime();

	constructor(records: JobRecords, spec: ResolvedTreeJob, shards?: ShardedSet) {
		this.#shards = shards;
		this.#records = records;
		this.#table = tableOf(spec);
		this.#planned = plannedRounds(records, this.#table, shards);
	}

	/**
	 * Returns a round's exact sums, as `RoundSums` defines them. Concurrent calls are serialized.
	 * @throws AlthingError `data.*`, `training.bad_state`
	 */
	sums(round: number, state: Uint8Array): Promise<Float64Array> {
		return this.#inTurn(async () => (await this.#sums(round, state)).result());
	}

	async #sums(round: number, state: Uint8Array): Promise<RoundSums> {
		const table = this.#table;
		const sums = new RoundSums(table, round, decodeTreeState(state));
		const parts: Part[] = sums.needsHeldOut ? ["heldOut"] : [];
		if (sums.needsTraining) {
			if (this.#planned === undefined) parts.push("train");
			for (const sample of (await this.#planned?.batchesOf(round)) ?? [])
				sums.addTraining(new Examples(table, sample), 1);
		}
		if (parts.length === 0) return sums;
		const { spec } = table;
		// A person's rows may lie in several shards.
		const shards = table.person === undefined ? this.#shards : undefined;
		if (shards) sums.addTotals(await shards.histogramTotals({ spec, round, state }, parts));
		else
			await this.#read(
				parts.map((part) => consumerOf(part, sums, table, spec.privacy.samplingRate)),
				table.person,
			);
		return sums;
	}

	async #read(every: readonly EveryRecord[], person: PersonRows | undefined): Promise<void> {
		if (person === undefined) {
			await passOfJob(this.#records, { every });
			return;
		}
		for (const { part, rows: blockRows, take } of every)
			for await (const block of personsOfJob(this.#records, { ...person, part, blockRows }))
				await take(block);
	}

	async close(): Promise<void> {
		await this.#inTurn(() => {});
		await this.#planned?.close();
	}
}

/** Returns one shard's `RoundSums.totals`. @throws AlthingError `data.*`, `training.bad_state` */
export async function totalsOfShard(
	task: Extract<MapTask, { kind: "histogramTotals" }>,
	shard: JobRecords,
): Promise<Float64Array> {
	const table = tableOf(task.spec);
	const sums = new RoundSums(table, task.round, decodeTreeState(task.state));
	const rate = task.spec.privacy.samplingRate;
	const consumers = task.parts.map((part) => consumerOf(part, sums, table, 1));
	const sample = consumers.find(({ part }) => part === "train" && rate < 1);
	const plan = { sampling: { kind: "poisson", rate }, first: 0, steps: 1 } as const;
	await passOfJob(shard, {
		every: consumers.filter((one) => one !== sample),
		...(sample && { sample, plan, coins: coinsOf(task) }),
	});
	return sums.totals();
}

/** @param samplingRate 1 if the training records are already sampled */
function consumerOf(part: Part, sums: RoundSums, table: Table, samplingRate: number): EveryRecord {
	const take = (block: Rows) =>
		part === "train"
			? sums.addTraining(new Examples(table, block), samplingRate)
			: sums.addHeldOut(new Examples(table, block));
	return { part, rows: BLOCK_ROWS, take };
}

function plannedRounds(
	job: JobRecords,
	{ spec, encoder, person }: Table,
	shards: ShardedSet | undefined,
): PlannedRounds | undefined {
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
		return new PlannedRounds(
			job,
			{ ...work, rounds, roundsAPass: roundsAPass(work, { ...here, rounds }) },
			shards,
		);
	} catch (error) {
		if (hasCode(error, "data.streaming_memory")) return undefined;
		throw error;
	}
}
