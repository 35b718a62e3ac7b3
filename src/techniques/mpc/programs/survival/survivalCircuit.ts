/** Exact Kaplan-Meier curves and the log-rank test under MPC. */
import { sumOfCounts } from "../../arithmetic/bounds.ts";
import { isAtLeast, nearest } from "../../arithmetic/comparison.ts";
import { overRoots, quotient } from "../../arithmetic/division.ts";
import { indices } from "../../arithmetic/matrices.ts";
import { Numbers } from "../../arithmetic/numbers.ts";
import { prefixProducts, prefixSums } from "../../arithmetic/prefixes.ts";
import type { StageCircuit } from "../../stageCircuit.ts";
import { capOf } from "../common/recordGroups.ts";
import { gridOf, groupsOf } from "./survivalGrid.ts";
import type { SurvivalChoice } from "./survivalKeys.ts";

const WORKING_BITS = 23;
export const CURVE_BITS = 10;
export const TEST_BITS = 24;
/** The maximum width, in bits, of the squared sums whose root is taken. */
const SQUARE_BITS = 61;
/** The result warns if the order of events and censorings within cells could change a curve by this much. */
export const MAX_AMBIGUITY = 0.005;
/** Below 2^-6, the variance of the log-rank statistic counts as 0. */
const MIN_VARIANCE_BITS = 6;

/** Rounds: four sequential comparisons, plus about 25. */
export function openCurves(circuit: StageCircuit, choice: SurvivalChoice): void {
	const groups = groupsOf(choice).length;
	const { points, parts, cells } = gridOf(choice, false);
	const ends = sumOfCounts(circuit, "fineEnds", groups * 3 * cells, capOf(choice));
	// Any sum of different counts is in their range.
	const counts = (numbers: Numbers) => numbers.within(0, Number(ends.range.largest));
	const each = indices(groups * cells);
	const [events, atEnd, inside] = [0, 1, 2].map((kind) =>
		ends.at(each.map((index) => index + (2 * Math.floor(index / cells) + kind) * cells)),
	) as [Numbers, Numbers, Numbers];
	const backwards = each.map((index) => index - 2 * (index % cells) + cells - 1);
	const remaining = (leaving: Numbers) => counts(prefixSums(leaving.at(backwards), cells).at(backwards));
	const atRisk = remaining(events.plus(atEnd).plus(inside));
	const persons = choice.byPerson
		? remaining(sumOfCounts(circuit, "lastEnds", groups * cells, capOf(choice), "persons"))
		: undefined;

	const atPoints = (cellOf: (point: number) => number) =>
		indices(groups).flatMap((group) => indices(points).map((point) => group * cells + cellOf(point)));
	const curvesAmong = (observed: Numbers) =>
		prefixProducts(quotient(events, observed, WORKING_BITS, 1).negated().plus(1), cells).at(
			atPoints((point) => point * parts),
		);
	// The true curve lies between these two, in which a cell's censorings either all follow its events or all
	// precede them.
	const [upper, lower] = [curvesAmong(atRisk), curvesAmong(counts(atRisk.minus(inside)))];
	const entering = (persons ?? atRisk).at(atPoints((point) => Math.max(0, (point - 1) * parts + 1)));
	const shown = isAtLeast(entering, [BigInt(choice.minimumRecords)]);
	// Add 1 to the curve, so that 0 marks a hidden value.
	circuit.output("survival", nearest(upper.plus(1).times(shown), CURVE_BITS).vector);
	const threshold = BigInt(Math.round(MAX_AMBIGUITY * 2 ** WORKING_BITS));
	const ambiguous = isAtLeast(upper.minus(lower), [threshold]).times(shown).sum();
	circuit.output("isAmbiguous", isAtLeast(ambiguous, [1n]).vector);
	if (groups === 2) openLogRank(circuit, events, atRisk, persons, choice.minimumRecords);
}

/** Returns the fractional bits of the log-rank test's excess events, given the total number of records. */
export function surplusBits(records: number): number {
	return Math.min(WORKING_BITS, Math.floor(SQUARE_BITS / 2 - Math.log2(2 * records)));
}

/**
 * The log-rank test (Mantel 1966). It compares the first group's events with their expected number, the sum
 * of d n1 / n over all intervals. The difference is measured in standard deviations, where the variance is
 * the sum of d (n1 / n) (1 - n1 / n) (n - d) / (n - 1).
 * @param persons the persons at risk, if the minimum counts them
 */
function openLogRank(
	circuit: StageCircuit,
	events: Numbers,
	atRisk: Numbers,
	persons: Numbers | undefined,
	minimumRecords: number,
): void {
	const intervals = events.length / 2;
	const [ownEvents, otherEvents] = [events.slice(0, intervals), events.slice(intervals)];
	const [ownAtRisk, otherAtRisk] = [atRisk.slice(0, intervals), atRisk.slice(intervals)];
	const most = Number(atRisk.range.largest);
	const allEvents = ownEvents.plus(otherEvents).within(0, most);
	const allAtRisk = ownAtRisk.plus(otherAtRisk).within(0, most);
	const others = allAtRisk.minus(isAtLeast(allAtRisk, [1n])).within(0, most);

	const share = quotient(ownAtRisk, allAtRisk, WORKING_BITS, 1);
	// The correction is at most 1 in intervals with events. Elsewhere it may be 2, but has no effect.
	const correction = quotient(allAtRisk.minus(allEvents), others, WORKING_BITS - 1, 2);
	const spread = share
		.times(share.negated().plus(1), WORKING_BITS, 1)
		.times(correction, WORKING_BITS, 2)
		.times(allEvents)
		.sum()
		.within(-most, most);
	const surplus = ownEvents.minus(share.times(allEvents)).sum().within(-most, most);

	const bits = surplusBits(most);
	const rounded = surplus.shortened(bits);
	const variance = spread.shortened(2 * bits);
	// Rounding can leave a variance of 0 below 0, and a root of a negative number overflows its masks.
	const varies = isAtLeast(spread, [2n ** BigInt(WORKING_BITS - MIN_VARIANCE_BITS)]);
	const squares = rounded
		.times(rounded, 2 * bits)
		.plus(variance.times(varies, 2 * bits))
		.within(0, 2 * most ** 2);
	const sizes = persons?.at([0, intervals]) ?? Numbers.join([ownAtRisk.at([0]), otherAtRisk.at([0])]);
	const enough = isAtLeast(sizes, [BigInt(minimumRecords)]);
	const isDefined = enough
		.at([0])
		.times(enough.at([1]))
		.times(varies);
	circuit.output("enough", isDefined.vector);
	circuit.output("logRankShare", overRoots(rounded, squares, [[0]], TEST_BITS).times(isDefined).vector);
}
