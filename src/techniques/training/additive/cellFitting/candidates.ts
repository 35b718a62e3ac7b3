/** The tables that are worth testing: pairs of important columns, and of the parts of a timestamp. */
import { clamp } from "#src/statistics/clamp.ts";
import { MAX_TABLE_LEVELS } from "../../job/additiveChoice.ts";
import type { AdditiveState } from "../additiveState.ts";
import { type Axis, levelCount } from "../cells/axes.ts";
import { cellCount, type Group, newGroup, sharesOf, varianceOf } from "../cells/groups.ts";
import { columnEffects } from "../effects.ts";
import { shapesOf, type Terms } from "../terms.ts";
import { termWeights } from "../whitening.ts";
import { cellsInRound } from "./cellSums.ts";

const MIN_CANDIDATES = 6;
const MAX_CANDIDATES = 24;
/** The candidates divide a row's norm, so their number is this over the noise on a round's means. */
const CANDIDATE_NOISE = 0.045;
/** The hours of a day, and a level for other rows. */
const MAX_LEVELS = 24;
const MAX_TABLE_CELLS = 168;
/** A column with no effect alone may still change another's, so each counts as having this share of the largest importance. */
const MIN_IMPORTANCE = 0.02;
/** A part of a timestamp often has no effect but on another part. */
const MIN_CYCLE_IMPORTANCE = 0.1;
/** Closer knots, relative to the curve's spread, would leave a level few rows and magnify float32 rounding. */
const MIN_GAP = 1 / 64;
/** Codes replace a column's own levels if the most frequent ones have this share of its rows. */
const MIN_CODE_SHARE = 0.6;
/** A rarer category has no level of its own. */
const MIN_LEVEL_SHARE = 0.01;

interface Ranked {
	readonly axis: Axis;
	readonly importance: number;
}

/** @param coded the model's groups of codes */
export function candidateTables(terms: Terms, state: AdditiveState, coded: readonly Group[]): Group[] {
	const columns = rankedAxes(terms, state, coded);
	const pairs = columns
		.flatMap((one, place) => columns.slice(0, place).map((other) => [other, one] as const))
		.sort((one, other) => promiseOf(other) - promiseOf(one))
		.slice(0, Math.round(clamp(CANDIDATE_NOISE / state.noise, MIN_CANDIDATES, MAX_CANDIDATES)));

	let room = cellsInRound(terms);
	return pairs.flatMap(([one, other]) => {
		const axes = fitting([one.axis, other.axis]);
		if (cellCount(axes) > room) return [];
		room -= cellCount(axes);
		return newGroup(axes, terms.outputs, Math.sqrt(promiseOf([one, other]) / promiseOf(pairs[0]!)));
	});
}

function promiseOf([one, other]: readonly [Ranked, Ranked]): number {
	return one.importance * other.importance;
}

/** Returns the axes of the most important columns. */
function rankedAxes(terms: Terms, state: AdditiveState, coded: readonly Group[]): Ranked[] {
	const effects = columnEffects(terms, state.covariances, termWeights(terms, state.whitening, state.average));
	const own = ownAxes(terms, state);
	const columns = effects.map(({ importance }, column) => {
		const { firstBit } = terms.codeColumns.find((one) => one.column === column) ?? {};
		const codes = coded.find(({ axes: [axis] }) => axis!.kind === "buckets" && axis!.firstBit === firstBit);
		return {
			axis: (codes && codeAxis(codes)) ?? own[column],
			importance: importance + (codes ? varianceOf(codes, terms.outputs) : 0),
		};
	});

	const largest = columns.reduce((most, { importance }) => Math.max(most, importance), 0);
	if (!(largest > 0)) return [];

	return columns
		.flatMap(({ axis, importance }, column) => {
			const least = "cycle" in (terms.levels[column] ?? {}) ? MIN_CYCLE_IMPORTANCE : MIN_IMPORTANCE;
			return axis === undefined || levelCount(axis) < 2
				? []
				: { axis, importance: importance + least * largest };
		})
		.sort((one, other) => other.importance - one.importance)
		.slice(0, MAX_CANDIDATES + 1);
}

function ownAxes(terms: Terms, { quantiles, means }: AdditiveState): (Axis | undefined)[] {
	const shapes = shapesOf(terms, quantiles);
	return terms.levels.map((levels): Axis | undefined => {
		if (levels === undefined) return undefined;
		if ("curve" in levels) {
			const { knots: all, slope } = shapes[levels.curve]!;
			const knots = [all[0]!];
			for (const knot of all)
				if (knot - knots.at(-1)! >= (MIN_GAP * terms.lineHeight) / slope) knots.push(knot);
			return { kind: "knots", curve: levels.curve, knots };
		}

		const { input, firstTerm, size, cycle } = levels;
		const places = Array.from({ length: size }, (_, place) => place);
		if (size === 1) return { kind: "inputs", inputs: [input] };
		const shareOf = (place: number) => means[firstTerm + place]!;
		const frequent = places
			.sort((one, other) => shareOf(other) - shareOf(one))
			.filter((place) => cycle !== undefined || shareOf(place) > MIN_LEVEL_SHARE);
		// The last input's rows are those of the last level.
		return {
			kind: "inputs",
			inputs: frequent.slice(0, Math.min(size, MAX_LEVELS) - 1).map((place) => input + place),
		};
	});
}

function codeAxis(group: Group): Axis | undefined {
	const [axis] = group.axes;
	if (axis?.kind !== "buckets") return undefined;

	const shares = sharesOf(group);
	const places = [...axis.buckets.keys()]
		.filter((place) => shares[place]! > MIN_LEVEL_SHARE)
		.slice(0, MAX_LEVELS - 1);
	const share = places.reduce((sum, place) => sum + shares[place]!, 0);
	return share < MIN_CODE_SHARE
		? undefined
		: { ...axis, buckets: places.map((place) => axis.buckets[place]!) };
}

/** Merges the rarest levels of the longer axis until a table is small enough. */
function fitting(axes: Axis[]): Axis[] {
	const [first, second] = axes.map(levelCount) as [number, number];
	if (first * second <= MAX_TABLE_CELLS && first + second <= MAX_TABLE_LEVELS) return axes;

	const longer = first > second ? 0 : 1;
	const axis = axes[longer]!;
	const shorter =
		axis.kind === "inputs"
			? { ...axis, inputs: axis.inputs.slice(0, -1) }
			: axis.kind === "buckets"
				? { ...axis, buckets: axis.buckets.slice(0, -1) }
				: axis;
	return fitting(axes.with(longer, shorter));
}
