/** The sums that the kernel computes for the automatic optimizer and the additive model, before noise. */

import { densify, sumRows } from "#src/jobs/kernel/rowSums.ts";
import { sumExactly } from "#src/jobs/kernel/sampleSums.ts";
import type { Row, RowStatistic } from "#src/jobs/kernel/statistic.ts";
import type { Batch, Trainer } from "#src/learning/trainer.ts";
import { takeSum } from "#src/privacy/kernel/custody.ts";
import { whole } from "#src/privacy/values.ts";
import {
	type AdditiveJob,
	additiveLength,
	additiveStatistic,
} from "#src/techniques/training/additive/additiveRound.ts";
import type { AdditiveState } from "#src/techniques/training/additive/additiveState.ts";
import { automaticStatistic } from "#src/techniques/training/automatic/automaticRound.ts";
import type { AutomaticState } from "#src/techniques/training/automatic/automaticState.ts";
import { automaticLength } from "#src/techniques/training/automatic/columns.ts";

export function rowAt({ features, labels, rows }: Batch, index: number): Row {
	const width = features.length / rows;
	return { features: features.subarray(index * width, (index + 1) * width), label: labels[index]! };
}

export function rowSum(batch: Batch, length: number, write: RowStatistic["write"]): Float64Array {
	const units = { batch, expectedBatch: batch.rows, isAttached: false };
	const width = batch.features.length / Math.max(1, batch.rows);
	return whole(
		takeSum(sumRows({ units, origin: { reads: [], samplingRate: 1 } }, { width, length, write })).totals,
	);
}

/** Returns the function that writes a row's vector of a round in full, and the vector's length. */
export function additiveWriter(job: AdditiveJob, state: AdditiveState, round: number) {
	const { write, length } = additiveStatistic(job, state, round);
	return { write: densify(write), length };
}

export function additiveSum(
	job: AdditiveJob,
	state: AdditiveState,
	round: number,
	batch: Batch,
): Float64Array {
	const { length, write, factor } = additiveStatistic(job, state, round);
	const sum = new Float64Array(additiveLength(job.terms));
	sum.set(rowSum(batch, length, write));
	return sum.map((value) => value * factor);
}

export async function automaticSum(
	job: Parameters<typeof automaticStatistic>[0],
	trainer: Trainer,
	state: AutomaticState,
	batch: Batch,
	round: number,
): Promise<Float64Array> {
	const length = automaticLength(job.spec, job.columns, trainer.parameterCount);
	return whole(
		await sumExactly(batch, automaticStatistic(job, state, round), { model: job.model, trainer }, length),
	);
}
