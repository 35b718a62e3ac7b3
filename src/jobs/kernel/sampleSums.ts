/** Computes a technique's statistic on a sample. The bound follows from the norms that the clipping was given. */

import type { Batch } from "../../learning/batch.ts";
import { contributionBound, type Summation } from "../../learning/clipping.ts";
import type { Model } from "../../learning/model.ts";
import type { Trainer } from "../../learning/trainer.ts";
import { concatenateSums, padSum, scaleSum } from "../../privacy/kernel/boundedSums.ts";
import { makeSum, misuse, type OpenSample, takeSample, takeSum } from "../../privacy/kernel/custody.ts";
import type { BoundedSum, Sample } from "../../privacy/kernel/opaque.ts";
import { discard, type Values, type Vector, valuesOf } from "../../privacy/values.ts";
import { sumMoments } from "./momentSums.ts";
import { CHUNK_ROWS, reachOfRecord } from "./recordReach.ts";
import { mapFeatures } from "./rowSums.ts";
import type { SampledUnits } from "./samples.ts";
import { type SampleHelpers, sumRowsInThreads } from "./sharedSums.ts";
import type { GradientStatistic, Statistic, WriteRow } from "./statistic.ts";

/** What computes a job's sums. */
export interface Engine {
	readonly model: Model;
	readonly trainer: Trainer;
	/** As the plan asks. The bound allows only for what the trainer does of it. */
	readonly summation?: Summation | undefined;
	readonly canaries?: WriteRow | undefined;
	readonly helpers?: SampleHelpers | undefined;
	/** Receives a model-sized vector behind the sum, so that it can be freed once it is encoded. */
	readonly onComputed?: ((vector: Vector) => void) | undefined;
}

/** Covers the rounding of a sum of losses. */
const LOSS_MARGIN = 1 + 2 ** -16;

/** Consumes a sample. @throws AlthingError `privacy.misuse`, and as the trainer */
export async function sumSample(
	sample: Sample<SampledUnits>,
	statistic: Statistic,
	engine: Engine,
): Promise<BoundedSum> {
	const { units, origin } = takeSample(sample);
	// The filler comes first, because an attached trainer's sum is valid only until its next one. Sums of rows add
	// their own, while other threads work.
	if (units.filler !== undefined && statistic.kind !== "rows") {
		const unused: Vector[] = [];
		const onComputed = (vector: Vector) => unused.push(vector);
		await sumUnits({ units: units.filler, origin }, statistic, { ...engine, onComputed });
		unused.forEach(discard);
	}
	return await sumUnits({ units, origin }, statistic, engine);
}

/** For a job without noise, returns a batch's sum, padded with zeros. @throws AlthingError as {@link sumSample} */
export async function sumExactly(
	batch: Batch,
	statistic: Statistic,
	engine: Engine,
	length: number,
): Promise<Values> {
	const units = { batch, expectedBatch: batch.rows, isAttached: false };
	const sum = await sumUnits({ units, origin: { reads: ["train"], samplingRate: 1 } }, statistic, engine);
	return takeSum(padSum(sum, length)).totals;
}

/** Reads the statistic's numbers first, so that its function cannot make them depend on the rows. */
async function sumUnits(
	sample: OpenSample<SampledUnits>,
	statistic: Statistic,
	engine: Engine,
): Promise<BoundedSum> {
	if (sample.units.isAttached && (statistic.kind !== "gradients" || statistic.standardize !== undefined))
		throw misuse("the rows of an attached trainer cannot be read");
	if (statistic.kind === "gradients") return await sumGradients(sample, statistic, engine);

	const own = { ...statistic, width: engine.model.inputs, canaries: engine.canaries };
	const sum =
		own.kind === "rows" ? await sumRowsInThreads(sample, own, engine.helpers) : sumMoments(sample, own);
	return scaleSum(sum, own.factor);
}

async function sumGradients(
	{ units, origin }: OpenSample<SampledUnits>,
	{ standardize, parameters: given, ...numbers }: GradientStatistic,
	{ model, trainer, summation: asked, onComputed }: Engine,
): Promise<BoundedSum> {
	const { clipping, factor, withinUnit, loss } = standardize ? structuredClone(numbers) : numbers;
	const parameters = standardize ? given.slice() : given;
	const summation = summationOf(units, asked);
	const bound = reachOfRecord(contributionBound(clipping), units.expectedBatch, false, summation);

	const batch = standardize ? standardized(units.batch, model, standardize) : units.batch;
	const clipped = await trainer.clippedGradientSum(parameters, batch, { ...clipping, ...summation });
	// A float32 sum comes from an attached trainer, which releases it itself.
	if (clipped.sum instanceof Float64Array) onComputed?.(clipped.sum);
	let sum = scaleSum(makeSum({ totals: valuesOf(clipped.sum), storage: clipped.sum, bound, origin }), factor);

	const append = (value: number, reach: number, unit: number) => {
		const last = makeSum({ totals: valuesOf(Float64Array.of(value)), bound: reach, origin });
		sum = concatenateSums(sum, scaleSum(last, unit));
	};
	if (withinUnit !== undefined) append(clipped.withinNorm - clipped.examples / 2, 1 / 2, withinUnit);
	if (loss !== undefined) {
		const { lossSum } = await trainer.evaluate(parameters, batch, loss.bound);
		append(lossSum / loss.bound, LOSS_MARGIN, loss.unit);
	}
	return sum;
}

/** An attached trainer chooses its own chunks, and persons are grouped by size instead of shuffled. */
function summationOf({ isAttached, rowsPerPerson }: SampledUnits, asked: Summation = {}): Summation {
	return {
		chunkRows: isAttached ? undefined : CHUNK_ROWS.find((rows) => rows === asked.chunkRows),
		isShuffled: isAttached || rowsPerPerson !== undefined ? undefined : asked.isShuffled,
	};
}

function standardized(
	batch: Batch,
	{ inputs, task }: Model,
	{ write, center, scale }: NonNullable<GradientStatistic["standardize"]>,
): Batch {
	const labels = task === "regression" ? batch.labels.map((label) => (label - center) / scale) : batch.labels;
	return { ...batch, features: mapFeatures(batch, inputs, write), labels };
}
