/** Chooses the batch sizes for which graphs are compiled. */
import { embeddedTokens, exampleValues } from "../gradientCost.ts";
import { MODEL_LIMITS } from "../layers.ts";
import type { Model } from "../model.ts";

/** The sizes that batches are padded to. A plan's bound on summation error assumes at most 512 rows, or its `chunkRows`. */
const SIZES = [32, 64, 128, 256, 512] as const;
/** Chunk sizes for models that are too large for the usual ones. */
const SMALLER = [16, 8, 4, 2, 1] as const;
/** The memory budget for the values of one chunk's step, in bytes. */
const MEMORY_BYTES = 48 * 2 ** 20;

/**
 * The batch sizes to compile a model's graphs for, ascending; longer batches run in chunks of the
 * last. Chosen so that activations, errors and per-example gradients of a chunk fit a fixed memory.
 */
export function chunkSizes(model: Model, chunkRows = Infinity): readonly number[] {
	const rows = Math.min(chunkRows, MEMORY_BYTES / (4 * exampleValues(model)));
	const fitting = SIZES.filter((size) => size <= rows);
	return fitting.length > 0 ? fitting : [SMALLER.find((size) => size <= rows) ?? 1];
}

/** Each number of rows per example needs its own graph, so it gets only one size. */
const GROUPED_SIZES = [256, 128, 64, 32, ...SMALLER] as const;

/**
 * Returns the rows in a chunk whose examples have `rowsPerExample` rows each, or undefined if one such example does
 * not fit. The chunk needs no more memory than the budget for {@link chunkSizes}.
 * @param rowsPerExample a power of two
 * @param chunkRows exceeded only by a chunk of one example, which is added to no other in float32
 */
export function groupedChunkSize(
	model: Model,
	rowsPerExample: number,
	chunkRows = Infinity,
): number | undefined {
	// The margin of clippingTargets covers an embedding's gradient up to this many tokens.
	if (rowsPerExample * embeddedTokens(model) > MODEL_LIMITS.tokens) return undefined;
	const fitting = MEMORY_BYTES / (4 * exampleValues(model, rowsPerExample));
	const rows = Math.min(fitting, Math.max(chunkRows, rowsPerExample));
	return GROUPED_SIZES.find((size) => size <= rows && size >= rowsPerExample);
}

/** Returns an upper estimate of a chunk's memory in bytes, for examples of up to `rowsPerExample` rows. */
export function chunkBytes(model: Model, rowsPerExample = 1): number {
	const ofRows = 4 * chunkSizes(model).at(-1)! * exampleValues(model);
	return rowsPerExample === 1 ? ofRows : Math.max(ofRows, MEMORY_BYTES);
}
