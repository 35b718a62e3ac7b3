/**
 * Writes the groups of cells into the network. The first layer passes on the bits of codes, and has a unit for each level of
 * a table's axis that its hinges do not give. The second has a unit that is 1 in each cell.
 */
import { BUCKET_BITS } from "#src/data/features/buckets.ts";
import { BENDS, MAX_PAIRS } from "../job/additiveChoice.ts";
import type { AdditiveState } from "./additiveState.ts";
import { type Axis, levelCount } from "./cells/axes.ts";
import { cellCount, type Group } from "./cells/groups.ts";
import { rareGapsOf } from "./gaps.ts";
import type { Shape, Terms } from "./terms.ts";

/** A dense layer's parameters. The kernel is inputs × units. */
export interface Dense {
	readonly kernel: Float32Array;
	readonly bias: Float32Array;
}

/** An affine function of a layer's inputs. */
interface Affine {
	readonly constant: number;
	readonly weights: readonly (readonly [input: number, weight: number])[];
}

const ONE: Affine = { constant: 1, weights: [] };

function isBetweenKnots(axes: readonly Axis[]): boolean {
	return axes.every(({ kind }) => kind === "knots");
}

/** Returns the units that a group takes in the second layer. */
export function unitCount(axes: readonly Axis[]): number {
	return isBetweenKnots(axes) ? 2 * cellCount(axes) + levelCount(axes[0]!) : cellCount(axes);
}

function combineAffine(...parts: (readonly [factor: number, Affine])[]): Affine {
	return {
		constant: parts.reduce((sum, [factor, { constant }]) => sum + factor * constant, 0),
		weights: parts.flatMap(([factor, { weights }]) =>
			weights.map(([input, weight]) => [input, factor * weight] as const),
		),
	};
}

function inputAt(input: number): Affine {
	return { constant: 0, weights: [[input, 1]] };
}

/** Returns the function that fills a layer's next unit, and returns that unit as an input of the following layer. */
function unitAdder({ kernel, bias }: Dense, first: number): (affine: Affine) => Affine {
	let unit = first;
	return ({ constant, weights }) => {
		bias[unit] = constant;
		for (const [input, weight] of weights) kernel[input * bias.length + unit]! += weight;
		return inputAt(unit++);
	};
}

/** Returns what is 1 if the bits spell a bucket, and else at most -1. Each bit is -1 or 1, or all are 0. */
function matchOf(bits: readonly Affine[], bucket: number): Affine {
	return combineAffine(
		[1 - BUCKET_BITS, ONE],
		...bits.map((bit, place) => [(bucket >> place) & 1 ? 1 : -1, bit] as const),
	);
}

function bitsFrom(firstBit: number): Affine[] {
	return Array.from({ length: BUCKET_BITS }, (_, place) => inputAt(firstBit + place));
}

export function writeCells(
	terms: Terms,
	shapes: readonly Shape[],
	state: AdditiveState,
	[first, second, last]: readonly [Dense, Dense, Dense],
): void {
	const { outputs } = terms;
	const signalUnits = 2 * (outputs + 2 * MAX_PAIRS);
	const addFirst = unitAdder(first, terms.curves.length * BENDS + signalUnits);
	const addSecond = unitAdder(second, signalUnits);
	const gain = state.label.scale * state.calibration.slope;
	const addOutput = ({ constant, weights: units }: Affine, { weights }: Group, cell: number): void => {
		for (let k = 0; k < outputs; k++) {
			const weight = gain * weights[cell * outputs + k]!;
			last.bias[k]! += constant * weight;
			for (const [unit, factor] of units) last.kernel[unit * outputs + k]! += factor * weight;
		}
	};

	for (const group of state.cells?.kept ?? []) {
		const [axis] = group.axes;
		const cells =
			group.axes.length === 1 && axis?.kind === "buckets"
				? codeCells(axis, addFirst, addSecond)
				: tableCells(
						group.axes,
						group.axes.map((one) => levelsOf(one, shapes, rareGapOn(one, terms, state), addFirst)),
						addSecond,
					);
		for (const [cell, part] of cells.entries()) addOutput(part, group, cell);
	}
}

type AddUnit = ReturnType<typeof unitAdder>;

function withRest(levels: readonly Affine[], whole = ONE): Affine[] {
	const others = levels.flatMap(({ weights }) => weights.map(([input, weight]) => [input, -weight] as const));
	return [...levels, { constant: whole.constant, weights: [...whole.weights, ...others] }];
}

function codeCells(
	{ firstBit, buckets }: Extract<Axis, { kind: "buckets" }>,
	addFirst: AddUnit,
	addSecond: AddUnit,
): Affine[] {
	const inputs = bitsFrom(firstBit);
	const raised = inputs.map(addFirst);
	const isPresent = combineAffine([1, raised[0]!], [1, addFirst(combineAffine([-1, inputs[0]!]))]);
	const bits = raised.map((bit) => combineAffine([2, bit], [-1, isPresent]));
	return withRest(buckets.map((bucket) => addSecond(matchOf(bits, bucket))));
}

/** Returns the input that marks a gap in an axis's column, if that gap is rare. */
function rareGapOn(axis: Axis, terms: Terms, state: AdditiveState): Affine | undefined {
	const input =
		axis.kind === "knots"
			? terms.curves[axis.curve]!.input
			: axis.kind === "inputs"
				? axis.inputs[0]!
				: axis.firstBit;
	const gap = rareGapsOf(terms, state).find(({ inputRange: [first, end] }) => first <= input && input < end);
	return gap && inputAt(gap.input);
}

/** Returns each level's part of a row, from the first layer. A row with a rare gap is in no level, and so in no cell. */
function levelsOf(
	axis: Axis,
	shapes: readonly Shape[],
	gap: Affine | undefined,
	addFirst: AddUnit,
): Affine[] {
	const whole = gap ? combineAffine([1, ONE], [-1, addFirst(gap)]) : ONE;
	const addLevel = (match: Affine) => addFirst(gap ? combineAffine([1, match], [-1, gap]) : match);
	if (axis.kind === "inputs")
		return withRest(
			axis.inputs.map((input) => addLevel(inputAt(input))),
			whole,
		);
	if (axis.kind === "buckets")
		return withRest(
			axis.buckets.map((bucket) => addLevel(matchOf(bitsFrom(axis.firstBit), bucket))),
			whole,
		);

	const { curve, knots } = axis;
	const hinges = knots.map((knot) => inputAt(curve * BENDS + 1 + shapes[curve]!.knots.indexOf(knot)));
	const ramps = knots.slice(1).map((knot, k) => {
		const slope = 1 / (knot - knots[k]!);
		return combineAffine([slope, hinges[k]!], [-slope, hinges[k + 1]!]);
	});
	return [whole, ...ramps].map((ramp, k) =>
		k < ramps.length ? combineAffine([1, ramp], [-1, ramps[k]!]) : ramp,
	);
}

/** Returns each cell's part of a row, as `product` in cells/groups.ts gives it: min(a, b) is a - relu(a - b). */
function tableCells(
	axes: readonly Axis[],
	[rows, columns]: readonly Affine[][],
	addSecond: AddUnit,
): Affine[] {
	return rows!.flatMap((a) => {
		const both = columns!.map((b) => addSecond(combineAffine([1, a], [1, b], [-1, ONE])));
		if (!isBetweenKnots(axes)) return both;

		const own = addSecond(a);
		return columns!.map((b, j) =>
			combineAffine([0.5, both[j]!], [0.5, own], [-0.5, addSecond(combineAffine([1, a], [-1, b]))]),
		);
	});
}
