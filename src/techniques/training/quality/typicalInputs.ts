/** What a job's schema and public state say about typical records. It reads no record. */
import { FeatureEncoder, rangeOf } from "#src/data/features/featureEncoder.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { AdditiveState } from "../additive/additiveState.ts";
import { listOccupiedBuckets, type OccupiedBucket } from "../additive/cellFitting/occupancy.ts";
import { shapesOf, termsOf } from "../additive/terms.ts";
import type { AutomaticState } from "../automatic/automaticState.ts";
import { type Columns, columnsOfSchema } from "../automatic/columns.ts";
import type { Whitening } from "../automatic/whitening.ts";
import type { GlobalState } from "../release/globalState.ts";

/** All values are encoded, as the model takes them. */
export interface TypicalInputs {
	/** A typical value of each input. For a category's inputs, these are the shares of its values. */
	readonly values: Float32Array;
	/** The range that holds most records, by the index of a numeric input. */
	readonly ranges: ReadonlyMap<number, readonly [number, number]>;
	/** Evenly spaced quantiles by the index of a numeric input, if they were measured. */
	readonly quantiles?: ReadonlyMap<number, readonly number[]>;
	/** The center and the mean absolute deviation by the index of a numeric input, if they were measured instead. */
	readonly spreads?: ReadonlyMap<number, Spread>;
	/** The buckets that have a weight and clearly hold records, the most common first, by the first bit of their column. */
	readonly buckets?: ReadonlyMap<number, readonly OccupiedBucket[]>;
	/** A typical value of a numeric label, if it was measured. */
	readonly label?: number | undefined;
	/** Whether the values were measured during training. Otherwise they are the middle of the schema's bounds. */
	readonly isMeasured: boolean;
}

export interface Spread {
	readonly center: number;
	/** Rare values are clipped in it. Undefined if training measured none, or found none within the bounds. */
	readonly deviation: number | undefined;
	/** Whether an additive model gives the input a straight line instead of a curve. */
	readonly isStraight?: boolean;
}

/** A normal distribution's mean absolute deviation, in standard deviations. */
const MEAN_DEVIATION = 0.8;
/** The half width of a measured range, in standard deviations. */
const RANGE_SCALES = 2.5;

export function typicalInputs(description: DatasetSchema, state: GlobalState): TypicalInputs {
	const { additive, automatic } = state;
	const stated = statedInputs(description);
	if (additive !== undefined && additive.means.length > 0) return ofAdditive(description, stated, additive);
	return automatic === undefined || automatic.measured === 0
		? stated
		: ofAutomatic(description, stated, automatic);
}

/**
 * Returns the inputs of a record with the most common categories and no missing number, if those were measured. A network
 * has only seen indicators of 0 or 1. A share of 0.01 in one can move an additive model to the end of a curve.
 */
export function typicalRecord(encoder: FeatureEncoder, { values, isMeasured }: TypicalInputs): Float32Array {
	const record = values.slice();
	if (!isMeasured) return record;

	const chooseMode = (first: number, size: number): void => {
		const shares = record.subarray(first, first + size);
		const mode = shares.reduce((best, share, at) => (share > shares[best]! ? at : best), 0);
		shares.fill(0)[mode] = 1;
	};
	for (const [column, part] of encoder.layout.entries()) {
		if (part.kind === "oneHot") chooseMode(part.first, part.values + 1);
		for (const { first, size } of part.cycles ?? []) chooseMode(first, size);
		if (part.kind !== "scaled") continue;

		if (part.fill !== undefined) record[part.first + 1] = 0;
		if (encoder.columns[column]!.kind === "yes-no") {
			const [no, yes] = rangeOf(part.bounds, encoder.scale);
			record[part.first] = values[part.first]! > (no + yes) / 2 ? yes : no;
		}
	}
	return record;
}

/** A number is typical at its median, and ranges between its outer quantiles. */
function ofAdditive(description: DatasetSchema, stated: TypicalInputs, state: AdditiveState): TypicalInputs {
	const terms = termsOf(description);
	const [values, ranges] = [stated.values.slice(), new Map(stated.ranges)];
	const quantiles = new Map<number, readonly number[]>();
	for (const [curve, { knots, median }] of shapesOf(terms, state.quantiles).entries()) {
		const { input } = terms.curves[curve]!;
		values[input] = median;
		quantiles.set(input, knots);
		ranges.set(input, within(stated.ranges.get(input)!, knots[0]!, knots.at(-1)!));
	}
	for (const { input, firstTerm, size, factor } of terms.direct)
		for (let i = 0; i < size; i++) values[input + i] = state.means[firstTerm + i]! / factor;

	const spreads = new Map<number, Spread>();
	for (const input of ranges.keys())
		if (!quantiles.has(input))
			spreads.set(input, { center: values[input]!, deviation: undefined, isStraight: true });
	return {
		values,
		ranges,
		quantiles,
		spreads,
		buckets: new Map(listCodeGroups(state).map(({ firstBit, occupied }) => [firstBit, occupied])),
		label: terms.task === "number" ? state.label.center : undefined,
		isMeasured: true,
	};
}

function listCodeGroups(state: AdditiveState | undefined) {
	return (state?.cells?.kept ?? []).flatMap((group) => {
		const [axis, other] = group.axes;
		if (axis?.kind !== "buckets" || other !== undefined) return [];
		return { firstBit: axis.firstBit, weighted: axis.buckets.length, occupied: listOccupiedBuckets(group) };
	});
}

/** Returns the names of the columns in which the model has weights for buckets that may hold no record. */
export function listDoubtfulCodes({ features }: DatasetSchema, { additive }: GlobalState): string[] {
	const { columns, layout } = new FeatureEncoder(features);
	return listCodeGroups(additive)
		.filter(({ weighted, occupied }) => occupied.length < weighted)
		.map(({ firstBit }) => columns[layout.findIndex((part) => part.firstBit === firstBit)]!.name);
}

function ofAutomatic(
	description: DatasetSchema,
	stated: TypicalInputs,
	automatic: AutomaticState,
): TypicalInputs {
	const columns = columnsOfSchema(description);
	const { centers, scales } = automatic.scaling;
	const ranges = new Map(stated.ranges);
	const spreads = new Map<number, Spread>();
	let label: number | undefined;
	for (const [i, { input, reach: ofBounds }] of columns.numeric.entries()) {
		const [center, scale] = [centers[i]!, scales[i]!];
		if (input === undefined) {
			label = center;
			continue;
		}
		const reach = RANGE_SCALES * scale;
		ranges.set(input, within(stated.ranges.get(input)!, center - reach, center + reach));
		spreads.set(input, { center, deviation: scale < ofBounds ? MEAN_DEVIATION * scale : undefined });
	}
	return { values: meansIn(columns, automatic.whitening), ranges, spreads, label, isMeasured: true };
}

function statedInputs({ features }: DatasetSchema): TypicalInputs {
	const { layout, width, scale } = new FeatureEncoder(features);
	const values = new Float32Array(width);
	const ranges = new Map<number, readonly [number, number]>();
	for (const part of layout) {
		if (part.kind === "oneHot") values.fill(1 / part.values, part.first, part.first + part.values);
		for (const { first, size } of part.cycles ?? []) values.fill(1 / size, first, first + size);
		if (part.kind !== "scaled") continue;
		const [least, largest] = rangeOf(part.bounds, scale);
		ranges.set(part.first, [least, largest]);
		values[part.first] = (least + largest) / 2;
	}
	return { values, ranges, isMeasured: false };
}

function within(bounds: readonly [number, number], low: number, high: number): readonly [number, number] {
	const [least, largest] = [Math.max(bounds[0], low), Math.min(bounds[1], high)];
	return least < largest ? [least, largest] : bounds;
}

/** Returns the inputs that whitening maps to 0, by substitution in its triangular blocks. */
function meansIn({ inputs, blocks }: Columns, { matrix, offset }: Whitening): Float32Array {
	const means = Float64Array.from(offset.subarray(0, inputs));
	for (const { first, size, matrixAt } of blocks)
		for (let j = 0; j < size; j++) {
			for (let i = 0; i < j; i++) means[first + j]! -= means[first + i]! * matrix[matrixAt + i * size + j]!;
			means[first + j]! /= matrix[matrixAt + j * size + j]!;
		}
	return Float32Array.from(means);
}
