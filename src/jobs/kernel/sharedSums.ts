/**
 * Sums a large sample of records on several threads. They claim its chunks from one counter, so each unit is added once.
 * The units are whole steps, so the total has the same bits as on one thread.
 */
import type { Batch } from "../../learning/batch.ts";
import { misuse, type OpenSample } from "../../privacy/kernel/custody.ts";
import type { BoundedSum } from "../../privacy/kernel/opaque.ts";
import { addUnits, convertSteps } from "../../privacy/kernel/unitSums.ts";
import { addTerms, emptyLayers, type Layers } from "../../statistics/exactSummation.ts";
import { boundRowSum, listRowStarts, openUnits, type RowFunction, sumRows } from "./rowSums.ts";
import type { SampledUnits } from "./samples.ts";
import type { RowStatistic } from "./statistic.ts";

/** A sample, as plain data in shared memory. It must not leave the process. */
export interface SharedSample {
	/** See {@link RowStatistic.recipe}. */
	readonly recipe: unknown;
	readonly width: number;
	readonly length: number;
	readonly records: Batch;
	readonly indices: Int32Array;
	/** At index 0, the next chunk that no thread has claimed. */
	readonly claims: Int32Array;
}

/** The chunks that one thread has added, without noise. */
export interface PartialSum {
	readonly chunks: number;
	readonly steps: Layers;
}

/** Other threads of this process. */
export interface SampleHelpers {
	/** Has up to `count` idle threads run {@link sumChunks}, and returns their results. */
	offer(sample: SharedSample, count: number): Promise<PartialSum>[];
}

/** About a millisecond of work on a table of a dozen columns. */
const CHUNK_ROWS = 512;
/** With fewer rows in a round, a thread would hardly win back the time that it takes to start. */
const MIN_ROWS_PER_THREAD = 6 * CHUNK_ROWS;

/**
 * Like {@link sumRows}, which it calls unless the sample is large and lies in shared memory.
 * @throws AlthingError `privacy.misuse`, or the error of a helper that has claimed a chunk
 */
export async function sumRowsInThreads(
	sample: OpenSample<SampledUnits>,
	rowFunction: RowFunction & Pick<RowStatistic, "recipe">,
	helpers: SampleHelpers | undefined,
): Promise<BoundedSum> {
	const { recipe, width, length, canaries } = rowFunction;
	const { inPlace, filler } = sample.units;
	const sumFiller = () => filler && sumRows({ units: filler, origin: sample.origin }, rowFunction);
	const count = Math.floor((inPlace?.indices.length ?? 0) / MIN_ROWS_PER_THREAD) - 1;
	const isPortable = recipe !== undefined && canaries === undefined;
	if (!(helpers && inPlace && count > 0 && isPortable && isShared(inPlace.records))) {
		sumFiller();
		return sumRows(sample, rowFunction);
	}

	const { features, labels, rows } = inPlace.records;
	const indices = new Int32Array(new SharedArrayBuffer(inPlace.indices.byteLength));
	indices.set(inPlace.indices);
	const claims = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
	const shared = { recipe, width, length, records: { features, labels, rows }, indices, claims };
	const offered = helpers.offer(shared, count);
	// A helper that fails before it has claimed a chunk is not missed.
	for (const result of offered) result.catch(() => {});

	sumFiller();
	const steps = await completeSum(sumChunks(shared, rowFunction), offered, countChunks(shared));
	return boundRowSum(convertSteps(steps, 1), sample.origin);
}

/** Adds chunks until none is left. @throws AlthingError `privacy.misuse` */
export function sumChunks(
	sample: SharedSample,
	{ write, length }: Pick<RowStatistic, "write" | "length">,
): PartialSum {
	const { width, records, indices, claims } = sample;
	if (length !== sample.length) throw misuse("a statistic's recipe gave another length");

	const vectors = openUnits(records, { write, width, length }, indices);
	const steps = emptyLayers(length);
	for (let chunks = 0; ; chunks++) {
		const first = CHUNK_ROWS * Atomics.add(claims, 0, 1);
		if (first >= indices.length) return { chunks, steps };
		const starts = listRowStarts(first, Math.min(first + CHUNK_ROWS, indices.length));
		addUnits({ length, bound: 1 }, starts, vectors, steps);
	}
}

function isShared({ features, labels }: Batch): boolean {
	return features.buffer instanceof SharedArrayBuffer && labels.buffer instanceof SharedArrayBuffer;
}

function countChunks({ indices }: SharedSample): number {
	return Math.ceil(indices.length / CHUNK_ROWS);
}

/** Waits only until every chunk is accounted for, because a helper that is still starting has claimed none. */
async function completeSum(
	own: PartialSum,
	offered: readonly Promise<PartialSum>[],
	chunks: number,
): Promise<Layers> {
	const waiting = new Map(
		offered.map((result, i) => [i, Promise.allSettled([result]).then(([outcome]) => ({ i, outcome }))]),
	);
	let missing = chunks - own.chunks;
	let failure: unknown;
	while (missing > 0 && waiting.size > 0) {
		const { i, outcome } = await Promise.race(waiting.values());
		waiting.delete(i);
		if (outcome.status === "rejected") failure ??= outcome.reason;
		else {
			missing -= outcome.value.chunks;
			for (const layer of outcome.value.steps) addTerms(own.steps, layer);
		}
	}
	if (missing !== 0) throw failure ?? misuse("the threads did not add each part of a sample once");
	return own.steps;
}
