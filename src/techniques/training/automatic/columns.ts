/** What the schema says about a model's inputs before any record is measured. */

import { BUCKET_BITS } from "#src/data/features/buckets.ts";
import { FeatureEncoder, rangeOf, scaledLabel } from "#src/data/features/featureEncoder.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { packedLength } from "#src/statistics/matrices.ts";
import type { JobSpec } from "../job/jobSchema.ts";
import { CALIBRATION_LENGTH } from "./calibratedNetwork.ts";

/** A value that is centered and scaled: a numeric input, or a numeric label. */
export interface NumericColumn {
	/** Its index among the inputs; undefined for the label, which comes last. */
	readonly input: number | undefined;
	/** The middle of its encoded bounds, and their distance from it. */
	readonly middle: number;
	readonly reach: number;
}

/** Consecutive inputs that are whitened together. */
export interface Block {
	readonly first: number;
	readonly size: number;
	/** Where its square matrix and its packed upper triangle begin among those of all blocks. */
	readonly matrixAt: number;
	readonly packedAt: number;
}

export interface Blocks {
	readonly blocks: readonly Block[];
	/** The entries of all blocks' matrices, and of their upper triangles. */
	readonly matrixLength: number;
	readonly packedLength: number;
}

/** Consecutive inputs of which a record sets at most one. */
interface Group {
	readonly first: number;
	readonly size: number;
}

export interface Columns extends Blocks {
	readonly inputs: number;
	readonly numeric: readonly NumericColumn[];
	/** The number of categorical columns, cycles, bits of codes and missing indicators. Each sets at most one input. */
	readonly indicators: number;
	/** All inputs in order. A categorical column is one group, and any other input is its own. */
	readonly groups: readonly Group[];
}

/** Limits the length of a round's vector and the work per record. Up to 256 inputs form one block. */
const MAX_MATRIX_LENGTH = 256 * 256;

export function columnsOfSchema({ features, label }: DatasetSchema): Columns {
	const { layout, scale, width } = new FeatureEncoder(features);
	const column = (input: number | undefined, [least, largest]: readonly number[]): NumericColumn => ({
		input,
		middle: (least! + largest!) / 2,
		reach: (largest! - least!) / 2,
	});
	const numeric = layout.flatMap((part) =>
		part.kind === "scaled" ? [column(part.first, rangeOf(part.bounds, scale))] : [],
	);
	if (label.kind === "number")
		numeric.push(
			column(
				undefined,
				label.bounds.map((bound) => scaledLabel(bound, label.bounds, scale)),
			),
		);
	const indicators = layout.reduce((count, part) => {
		const own = part.kind !== "scaled" || part.fill !== undefined ? 1 : 0;
		return count + own + (part.cycles?.length ?? 0) + (part.firstBit === undefined ? 0 : BUCKET_BITS);
	}, 0);

	const sizes = new Map(layout.map((part) => [part.first, part.kind === "oneHot" ? part.values + 1 : 1]));
	const groups: Group[] = [];
	for (let first = 0; first < width; first += groups.at(-1)!.size)
		groups.push({ first, size: sizes.get(first) ?? 1 });
	return { inputs: width, numeric, indicators, groups, ...blocksOf(width) };
}

export function blocksOf(inputs: number): Blocks {
	const largest = Math.max(1, Math.floor(MAX_MATRIX_LENGTH / inputs));
	const blocks: Block[] = [];
	let [matrixAt, packedAt] = [0, 0];
	for (let first = 0; first < inputs; first += largest) {
		const size = Math.min(largest, inputs - first);
		blocks.push({ first, size, matrixAt, packedAt });
		matrixAt += size * size;
		packedAt += packedLength(size);
	}
	return { blocks, matrixLength: matrixAt, packedLength: packedAt };
}

/** Returns where the diagonal entry of one of a block's inputs lies among the packed triangles of all blocks. */
export function diagonalAt({ first, size, packedAt }: Block, input: number): number {
	return packedAt + packedLength(size) - packedLength(first + size - input);
}

/** Returns the length of the longest measuring sum: the count, then the scaling's statistics or the moments. */
export function measuredLength({ inputs, numeric, packedLength: packed }: Columns): number {
	return 1 + Math.max(2 * numeric.length, inputs + packed);
}

/** Returns the number of values that a participant sends in each round. A gradient may be followed by a loss. */
export function automaticLength(
	{ training }: Pick<JobSpec, "training">,
	columns: Columns,
	parameterCount: number,
): number {
	return Math.max(parameterCount + 1, measuredLength(columns), training.calibration ? CALIBRATION_LENGTH : 0);
}
