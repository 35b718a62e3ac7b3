/**
 * Scores two models on the same records, with a 95% interval for each difference. Each person counts once, with the mean of
 * their rows, and persons are what the intervals take as independent. Without persons, each row is one.
 */
import type { Compared, ComparedMeasures } from "../../learning/measures/comparison.ts";
import { logLossAt, type Predictions, widthOf } from "../../learning/measures/predictions.ts";
import { rankedClasses } from "../../learning/measures/ranking.ts";
import { student95 } from "../../learning/measures/seeds.ts";
import type { Estimated } from "../../learning/measures/shares.ts";
import { sumOf } from "../../statistics/sumOf.ts";

/** With fewer persons or records, or fewer of a class, an interval understates the error. There is none then. */
export const MIN_TEST_RECORDS = 20;
export const MIN_CLASS_RECORDS = 5;
/** Beyond this, Student's quantile hardly changes, and takes long to find. */
const MAX_FREEDOM = 2000;
/**
 * Two good models may rank all of a few cases alike, and DeLong's variance then misses the cases on which they differ. So a
 * class with fewer units than `below` gets one more, whose placements differ by `gap`, as in Agresti and Coull (1998).
 */
const UNSEEN_CASE = { below: 40, gap: 0.25 };

interface Units {
	readonly count: number;
	readonly ofRow: Int32Array;
	/** One for each row. Those of a unit add up to 1. */
	readonly weights: Float64Array;
}

interface Pairing {
	/** Each row's person, numbered from 0 without gaps. */
	readonly persons?: Int32Array | undefined;
	/** Whether the other model's outputs only rank the records, and so have no log loss. */
	readonly onlyRanks?: boolean | undefined;
}

/** @returns no AUC or R² if all labels are equal, and nothing without rows */
export function pairedMeasures(
	model: Predictions,
	other: Predictions,
	{ persons, onlyRanks }: Pairing = {},
): ComparedMeasures {
	if (model.labels.length === 0) return {};
	const units = unitsOf(persons ?? new Int32Array(model.labels.length).map((_, row) => row));
	if (model.classes === 0) return { r2: pairedR2(model, other, units) };
	return {
		auc: pairedAuc(model, other, units),
		...(!onlyRanks && { logLoss: pairedLoss(model, other, units) }),
	};
}

function unitsOf(ofRow: Int32Array): Units {
	const sizes = new Float64Array(1 + ofRow.reduce((most, unit) => Math.max(most, unit), 0));
	for (const unit of ofRow) sizes[unit]!++;
	return { count: sizes.length, ofRow, weights: Float64Array.from(ofRow, (unit) => 1 / sizes[unit]!) };
}

/** Returns each unit's mean of a value of its rows. */
function meansOf({ count, ofRow, weights }: Units, value: (row: number) => number): Float64Array {
	const means = new Float64Array(count);
	for (let row = 0; row < ofRow.length; row++) means[ofRow[row]!]! += weights[row]! * value(row);
	return means;
}

function squaredDeviations(values: Float64Array): number {
	const mean = sumOf(values) / values.length;
	return sumOf(values.map((value) => (value - mean) ** 2));
}

/** @param independent the number of units that the variance was estimated from */
function around(
	value: number,
	variance: number,
	independent: number,
	{ count }: Units,
): Estimated | undefined {
	if (count < MIN_TEST_RECORDS || independent < MIN_CLASS_RECORDS || !Number.isFinite(variance))
		return undefined;
	const reach = student95(Math.min(MAX_FREEDOM, independent - 1)) * Math.sqrt(variance);
	return { value, interval: [value - reach, value + reach] };
}

/** The paired t interval. A rare class holds most of the loss, so it limits the degrees of freedom. */
function pairedLoss(model: Predictions, other: Predictions, units: Units): Compared {
	const { count } = units;
	const own = meansOf(units, (row) => logLossAt(model, row));
	const others = meansOf(units, (row) => logLossAt(other, row));
	const gains = others.map((loss, unit) => loss - own[unit]!);
	const sides = rankedClasses(model.classes).map((label) => sidesOf(model.labels, label, units));
	const independent = Math.max(...sides.map(({ rarer }) => rarer));
	const gain = around(
		sumOf(gains) / count,
		squaredDeviations(gains) / (count - 1) / count,
		independent,
		units,
	);
	return { model: sumOf(own) / count, other: sumOf(others) / count, gain };
}

/** The jackknife interval, which is wide if one extreme label decides the difference. */
function pairedR2(model: Predictions, other: Predictions, units: Units): Compared | undefined {
	const { labels } = model;
	const { count } = units;
	if (Array.from(labels).every((label) => label === labels[0])) return undefined;
	const mean = sumOf(meansOf(units, (row) => labels[row]!)) / count;
	const deviations = meansOf(units, (row) => labels[row]! - mean);
	const squares = meansOf(units, (row) => (labels[row]! - mean) ** 2);
	const own = meansOf(units, (row) => (labels[row]! - model.outputs[row]!) ** 2);
	const others = meansOf(units, (row) => (labels[row]! - other.outputs[row]!) ** 2);

	const [spread, saved] = [sumOf(squares), sumOf(others) - sumOf(own)];
	const without = squares.map((square, unit) => {
		const spreadWithout = spread - square - deviations[unit]! ** 2 / (count - 1);
		return (saved - others[unit]! + own[unit]!) / spreadWithout;
	});
	const gain = around(saved / spread, (squaredDeviations(without) * (count - 1)) / count, count, units);
	return { model: 1 - sumOf(own) / spread, other: 1 - sumOf(others) / spread, gain };
}

/** Returns the weight and the number of units outside a class (index 0) and in it (index 1). */
function sidesOf(labels: ArrayLike<number>, label: number, units: Units) {
	const shares = [false, true].map((isIn) =>
		meansOf(units, (row) => Number((labels[row] === label) === isIn)),
	);
	const counts = shares.map((ofUnits) => ofUnits.reduce((sum, share) => sum + Number(share > 0), 0));
	return { label, weights: shares.map(sumOf), counts, rarer: Math.min(...counts) };
}

type Sides = ReturnType<typeof sidesOf>;

/**
 * DeLong's interval (DeLong, DeLong and Clarke-Pearson 1988), with the rows of a person added up as in Obuchowski (1997).
 * With more than two classes, the mean one-vs-rest AUC covers those with enough records, if there are any.
 */
function pairedAuc(model: Predictions, other: Predictions, units: Units): Compared | undefined {
	const { labels } = model;
	const present = rankedClasses(model.classes)
		.map((label) => sidesOf(labels, label, units))
		.filter(({ rarer }) => rarer > 0);
	const frequent = present.filter(({ rarer }) => rarer >= MIN_CLASS_RECORDS);
	const ranked = frequent.length > 0 ? frequent : present;
	if (ranked.length === 0) return undefined;

	let [own, others] = [0, 0];
	const influences = new Float64Array(units.count);
	for (const sides of ranked) {
		const [first, second] = [placementsOf(model, sides, units), placementsOf(other, sides, units)];
		own += first.area / ranked.length;
		others += second.area / ranked.length;
		for (const [row, unit] of units.ofRow.entries()) {
			const side = Number(labels[row] === sides.label);
			const deviation = first.placements[row]! - first.area - (second.placements[row]! - second.area);
			const unbiased = Math.sqrt(sides.counts[side]! / (sides.counts[side]! - 1));
			influences[unit]! +=
				(unbiased * deviation * units.weights[row]!) / sides.weights[side]! / ranked.length;
		}
	}

	const unseen = ranked.flatMap(({ rarer }) =>
		rarer < UNSEEN_CASE.below ? UNSEEN_CASE.gap / rarer / ranked.length : [],
	);
	const variance = sumOf(Float64Array.from([...influences, ...unseen], (influence) => influence ** 2));
	const gain = around(own - others, variance, Math.min(...ranked.map(({ rarer }) => rarer)), units);
	const interval = gain?.interval.map((end) => Math.max(-1, Math.min(1, end))) as Estimated["interval"];
	return { model: own, other: others, gain: gain && { ...gain, interval } };
}

/** Returns the AUC, and for each row the share of the other side that it is ranked correctly against. Ties count half. */
function placementsOf(predictions: Predictions, { label, weights: ofSides }: Sides, { weights }: Units) {
	const { labels, outputs } = predictions;
	const width = widthOf(predictions);
	const scores = weights.map((_, row) => outputs[width === 1 ? row : row * width + label]!);
	const order = Int32Array.from(weights.keys()).sort((one, other) => scores[one]! - scores[other]!);

	const placements = new Float64Array(order.length);
	const below = [0, 0];
	let area = 0;
	for (let [first, end] = [0, 0]; first < order.length; first = end) {
		const tied = [0, 0];
		do tied[Number(labels[order[end]!] === label)]! += weights[order[end]!]!;
		while (++end < order.length && scores[order[end]!] === scores[order[first]!]);

		const [negatives, positives] = tied.map((weight, side) => (below[side]! + weight / 2) / ofSides[side]!);
		for (const row of order.subarray(first, end))
			placements[row] = labels[row] === label ? negatives! : 1 - positives!;
		area += (tied[1]! * negatives!) / ofSides[1]!;
		for (const side of [0, 1]) below[side]! += tied[side]!;
	}
	return { area, placements };
}
