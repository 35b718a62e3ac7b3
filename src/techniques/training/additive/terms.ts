/** The terms of an additive model: the functions of one column each, whose weighted sum is the model without interactions. */

import { FeatureEncoder, rangeOf, scaledLabel } from "#src/data/features/featureEncoder.ts";
import type { CycleName } from "#src/data/features/timestamps.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { Row } from "#src/jobs/kernel/statistic.ts";
import { clamp } from "#src/statistics/clamp.ts";
import { type Blocks, blocksOf } from "../automatic/columns.ts";
import { curvedAmong, KNOTS } from "../job/additiveChoice.ts";

/** A numeric column, a numeric label or a survival time, whose quantiles are measured. */
export interface Measured {
	/** Its encoded bounds. */
	readonly least: number;
	readonly largest: number;
	/** Its index among the inputs; undefined for the label. */
	readonly input: number | undefined;
	/** Whether the next input is 1 where the value is missing. */
	readonly hasFlag: boolean;
}

/** A number or date. It has {@link KNOTS} terms: a ramp between each two knots, and a line that follows the tails. */
export interface Curve extends Measured {
	readonly input: number;
	readonly firstTerm: number;
	/** Where the column's own 0 lies in encoded units. An export rounds a value in proportion to its distance from there. */
	readonly origin: number;
}

/** Terms that are multiples of consecutive inputs. */
export interface Direct {
	readonly input: number;
	readonly firstTerm: number;
	readonly size: number;
	readonly factor: number;
	/** Whether exactly one of the inputs is 1. */
	readonly isOneHot: boolean;
	/** Each term's mean, before it is measured. */
	readonly expected: number;
}

/** A column's missing value, or its unlisted category (gaps.ts). */
export interface Gap {
	/** The input and the term that are 1 in a row with the gap. */
	readonly input: number;
	readonly term: number;
	/** The first of the column's inputs, and the one after its last. */
	readonly inputRange: readonly [number, number];
	/** The column's direct terms in such a row, from `firstTerm` on. */
	readonly firstTerm: number;
	readonly values: readonly number[];
}

/** A column whose cells are also hashed into buckets. */
export interface CodeColumn {
	/** Its index in `columnStarts`. */
	readonly column: number;
	readonly firstBit: number;
	readonly isNumber: boolean;
}

/** What the levels of a column are, if it is an axis of a table: a curve's knots, or inputs that are 1 in turn. */
export type Levels =
	| { readonly curve: number }
	| (Pick<Direct, "input" | "firstTerm" | "size"> & { readonly cycle?: CycleName });

type Task = "classes" | "number" | "survival";

interface CurveRule {
	readonly rampHeight: number;
	/** The line's rise over the spread, which is the distance between the outer knots. */
	readonly lineHeight: number;
	/** The distance from the median at which the line ends. An outlier could dominate a classifier's other columns. */
	readonly tailSpreads: number;
}

export interface Terms extends Blocks, CurveRule {
	readonly task: Task;
	readonly inputs: number;
	readonly outputs: number;
	readonly count: number;
	/** Each column's first term, followed by the number of terms. Each part of a timestamp counts as a column. */
	readonly columnStarts: readonly number[];
	readonly curves: readonly Curve[];
	readonly direct: readonly Direct[];
	/** For each column; undefined for an embedding, or a number without a curve. */
	readonly levels: readonly (Levels | undefined)[];
	readonly codeColumns: readonly CodeColumn[];
	readonly gaps: readonly Gap[];
	/** `model.cells`, or 0. */
	readonly cells: number;
	readonly label: Measured | undefined;
	/** The times at which a survival job asks for risks. */
	readonly horizons: readonly number[];
	/** The usual total variance of the terms. */
	readonly variance: number;
	/** The share of it that belongs to embeddings. */
	readonly embeddedShare: number;
}

/**
 * The terms' sizes are a prior on their weights, because directions of small variance are not stretched. Chosen on the
 * development tables of `npm run bench -- tables`.
 */
const CURVE_RULES = {
	classes: { rampHeight: 0.4, lineHeight: 1.5, tailSpreads: 3 },
	number: { rampHeight: 0.6, lineHeight: 1, tailSpreads: 8 },
	survival: { rampHeight: 0.25, lineHeight: 1.5, tailSpreads: 3 },
} satisfies Record<Task, CurveRule>;
const YES_NO_HEIGHT = 1.4;
const VECTOR_NORM = 2;
const CYCLE_HEIGHT = 1;
const VARIANCE = { curve: 0.48, yesNo: 0.4, category: 0.9, vector: VECTOR_NORM * VECTOR_NORM };

export function termsOf({ features, label }: DatasetSchema, cells = 0): Terms {
	const encoder = new FeatureEncoder(features);
	const { columns, layout, scale, width: inputs } = encoder;
	const [curves, direct, columnStarts]: [Curve[], Direct[], number[]] = [[], [], []];
	const [levels, codeColumns]: [(Levels | undefined)[], CodeColumn[]] = [[], []];
	const curved = new Set(curvedAmong(columns));
	let [count, variance] = [0, 0];
	const addDirect = (input: number, size: number, factor: number, expected: number, isOneHot = false) => {
		direct.push({ input, firstTerm: count, size, factor, expected, isOneHot });
		count += size;
	};

	for (const [column, part] of layout.entries()) {
		const { firstBit, cycles = [] } = part;
		if (firstBit !== undefined)
			codeColumns.push({ column: columnStarts.length, firstBit, isNumber: part.kind === "scaled" });

		columnStarts.push(count);
		if (part.kind === "oneHot") {
			levels.push({ input: part.first, firstTerm: count, size: part.values + 1 });
			addDirect(part.first, part.values + 1, 1, 1 / (part.values + 1), true);
			variance += (VARIANCE.category * part.values) / (part.values + 1);
		} else if (part.kind === "vector") {
			levels.push(undefined);
			addDirect(part.first, part.width, VECTOR_NORM, 0);
			variance += VARIANCE.vector;
		} else {
			const [least, largest] = rangeOf(part.bounds, scale);
			const hasFlag = part.fill !== undefined;
			if (!curved.has(columns[column]!)) {
				const isYesNo = columns[column]!.kind === "yes-no";
				levels.push(isYesNo ? { input: part.first, firstTerm: count, size: 1 } : undefined);
				const factor = YES_NO_HEIGHT / (largest - least);
				addDirect(part.first, 1, factor, (factor * (least + largest)) / 2);
				variance += VARIANCE.yesNo;
			} else {
				const origin = least - (part.bounds[0] * (largest - least)) / (part.bounds[1] - part.bounds[0]);
				levels.push({ curve: curves.length });
				curves.push({ least, largest, input: part.first, hasFlag, firstTerm: count, origin });
				count += KNOTS;
				variance += VARIANCE.curve;
			}
			if (hasFlag) addDirect(part.first + 1, 1, 1, 0);
		}

		for (const { name, first, size } of cycles) {
			columnStarts.push(count);
			levels.push({ input: first, firstTerm: count, size, cycle: name });
			addDirect(first, size, CYCLE_HEIGHT, CYCLE_HEIGHT / size);
			variance += VARIANCE.category * CYCLE_HEIGHT * CYCLE_HEIGHT;
		}
	}

	const [least, largest] = encodeLabelBounds(label, scale);
	const task = label.kind === "number" || label.kind === "survival" ? label.kind : "classes";
	const usual = Math.max(VARIANCE.yesNo, variance);
	return {
		task,
		...CURVE_RULES[task],
		inputs,
		outputs: label.kind === "class" ? label.classes.length : 1,
		count,
		columnStarts: [...columnStarts, count],
		curves,
		direct,
		levels,
		codeColumns,
		gaps: gapsOf(encoder, direct),
		cells,
		label: least === undefined ? undefined : { least, largest: largest!, input: undefined, hasFlag: false },
		horizons: (label.kind === "survival" && label.horizons) || [],
		variance: usual,
		embeddedShare: (VARIANCE.vector * layout.filter(({ kind }) => kind === "vector").length) / usual,
		...blocksOf(count),
	};
}

function encodeLabelBounds(label: DatasetSchema["label"], scale: FeatureEncoder["scale"]): readonly number[] {
	if (label.kind === "survival") return label.bounds;
	return label.kind === "number" ? label.bounds.map((bound) => scaledLabel(bound, label.bounds, scale)) : [];
}

function gapsOf(encoder: FeatureEncoder, direct: readonly Direct[]): Gap[] {
	const { layout, width } = encoder;
	const missing = new Float32Array(width);
	let next = 0;
	return layout.flatMap((part, column): Gap | [] => {
		const end = layout[column + 1]?.first ?? width;
		const own: Direct[] = [];
		while (next < direct.length && direct[next]!.input < end) own.push(direct[next++]!);
		// In a category without a list, every value is unlisted.
		if (part.kind === "vector" || (part.kind === "oneHot" && part.values === 0)) return [];
		if (!encoder.write(column, Number.NaN, missing)) return [];

		const input = part.first + (part.kind === "oneHot" ? part.values : 1);
		const { firstTerm, input: firstInput } = own[0]!;
		const values = own.flatMap(({ input: from, size, factor }) =>
			Array.from(missing.subarray(from, from + size), (value) => factor * value),
		);
		return { input, term: firstTerm + input - firstInput, inputRange: [part.first, end], firstTerm, values };
	});
}

/** Where a curve's terms bend. All positions are float32 values, in encoded units. */
export interface Shape {
	/** Strictly ascending. */
	readonly knots: readonly number[];
	readonly median: number;
	readonly rampHeight: number;
	/** The line has this slope from `low` to `high`, and is flat elsewhere. */
	readonly slope: number;
	readonly low: number;
	readonly high: number;
}

/** Relative to the bounds. A steeper ramp would lose precision in the float32 network. */
const MIN_GAP = 2 ** -18;
const MIN_GAP_OF_SPREAD = 1e-3;
/** The spread of a column whose quantiles coincide, relative to its bounds. */
const UNKNOWN_SPREAD = 1 / 8;
/** Quantiles are one value if closer than this, relative to the bounds. */
const TIED_STEP = 2 ** -26;
/** Relative to a column's magnitude: a step that is more than rounding, and a ramp on which rounding does not matter. */
const DISTINCT_STEP = 2 ** -20;
const SAFE_GAP = 2 ** -14;
/** Relative to the bounds. A column of about this magnitude or more is exported in float64. */
const MAX_MAGNITUDE = 2 ** 10;
/** A ramp is widened to at most these shares of what was measured, or loose bounds would blur the column. */
const MAX_WIDENING = { ofSpread: 1 / 16, ofStep: 1 / 4 };
const MIDDLE = KNOTS >> 1;

/** @param quantiles {@link KNOTS} for each curve */
export function shapesOf(
	{ curves, rampHeight, lineHeight, tailSpreads }: Terms,
	quantiles: Float64Array,
): Shape[] {
	return curves.map((curve, i) => {
		const { least, largest } = curve;
		const own = Array.from(quantiles.subarray(i * KNOTS, (i + 1) * KNOTS));
		const finest = MIN_GAP * Math.max(largest - least, Math.abs(least) / 4, Math.abs(largest) / 4);
		const measured = own[KNOTS - 1]! - own[0]!;
		const knots = spacedKnots(
			curve,
			own,
			Math.max(finest, MIN_GAP_OF_SPREAD * measured, safeGap(curve, own)),
		);

		const covered = knots[KNOTS - 1]! - knots[0]!;
		const spread = measured < 2 * finest ? Math.max(covered, UNKNOWN_SPREAD * (largest - least)) : covered;
		const median = Math.fround(own[MIDDLE]!);
		return {
			knots,
			median,
			rampHeight,
			slope: lineHeight / spread,
			low: Math.fround(median - tailSpreads * spread),
			high: Math.fround(median + tailSpreads * spread),
		};
	});
}

/**
 * Returns the width that keeps a ramp's slope from magnifying float32 rounding. Ramps at a value that many rows share learn
 * a step however narrow they are. Such a value may hold only one quantile, and then does not show as a tie.
 */
function safeGap({ least, largest, origin }: Curve, quantiles: readonly number[]): number {
	const range = largest - least;
	const ofValues = Math.min(MAX_MAGNITUDE * range, Math.abs(quantiles[MIDDLE]! - origin));
	const forExports = Math.min(
		SAFE_GAP * ofValues,
		MAX_WIDENING.ofSpread * (quantiles.at(-1)! - quantiles[0]!),
	);

	const steps = quantiles.slice(1).map((quantile, k) => quantile - quantiles[k]!);
	if (steps.every((step) => step >= TIED_STEP * range)) return forExports;

	const magnitude = Math.max(range, ofValues);
	const room = Math.min(...steps.filter((step) => step > DISTINCT_STEP * magnitude));
	return Math.max(forExports, Math.min(SAFE_GAP * magnitude, MAX_WIDENING.ofStep * room));
}

/** Moves quantiles apart from the median outward, so that a common value has ramps on each side that its bounds allow. */
function spacedKnots({ least, largest }: Curve, quantiles: readonly number[], gap: number): number[] {
	const knots = quantiles.map((quantile, k) =>
		Math.fround(clamp(quantile, least + k * gap, largest - (KNOTS - 1 - k) * gap)),
	);
	for (let k = MIDDLE + 1; k < KNOTS; k++) knots[k] = Math.fround(Math.max(knots[k]!, knots[k - 1]! + gap));
	for (let k = MIDDLE - 1; k >= 0; k--) knots[k] = Math.fround(Math.min(knots[k]!, knots[k + 1]! - gap));
	return knots;
}

/** Writes a curve's terms for a value. */
export function writeCurve(
	{ knots, median, rampHeight, slope, low, high }: Shape,
	value: number,
	into: Float64Array,
	at: number,
): void {
	for (let k = 0; k + 1 < KNOTS; k++)
		into[at + k] = rampHeight * clamp((value - knots[k]!) / (knots[k + 1]! - knots[k]!), 0, 1);
	into[at + KNOTS - 1] = slope * (clamp(value, low, high) - median);
}

/** Writes a row's terms. A missing number's terms are their means, so that its flag alone has its effect. */
export function writeTerms(
	{ curves, direct }: Terms,
	shapes: readonly Shape[],
	means: Float64Array,
	{ features }: Row,
	into: Float64Array,
): void {
	for (let curve = 0; curve < curves.length; curve++) {
		const { input, hasFlag, firstTerm } = curves[curve]!;
		writeCurve(shapes[curve]!, features[input]!, into, firstTerm);
		if (hasFlag && features[input + 1] !== 0)
			for (let k = firstTerm; k < firstTerm + KNOTS; k++) into[k] = means[k]!;
	}
	for (const { input, firstTerm, size, factor, isOneHot } of direct) {
		let total = 0;
		for (let i = 0; i < size; i++) {
			into[firstTerm + i] = factor * features[input + i]!;
			total += into[firstTerm + i]!;
		}
		// Only a blank record has no category. It must take as long as a real one (../local/rehearsal.ts).
		if (isOneHot && total === 0) into[firstTerm] = 1;
	}
}
