/** Derives a label's classes or bounds from what was released about it, by post-processing. */

import { isDoubtfulWord } from "#src/data/features/cellCodes.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import { CLEARLY_FILLED, NUMBER_EDGES } from "#src/techniques/queries/measuredBounds.ts";
import type { Finding } from "./featureFinding.ts";
import { recordsIn, TEXT_FORMS } from "./forms.ts";
import { type Counted, categoriesAmong, type Measured, numberCells, reaches, total } from "./measured.ts";
import { isExactReading, type MeasuringPlan } from "./measuringPlan.ts";
import { estimateRange, numberBounds, numberBulk, smallLabelBounds } from "./ranges.ts";

/** A numeric label with more selected values than this is treated as a quantity. */
export const MAX_NUMERIC_CLASSES = 20;
/** A numeric label is also a quantity if its selected values cover less than this share of its numbers. */
const MIN_CLASS_COVERAGE = 0.8;
/** Two named numbers that cover this share of a label are its classes, however large the rest are, such as a code 99. */
const BINARY_COVERAGE = 0.95;
/** Class codes rarely reach this number. */
export const QUANTITY_MAGNITUDE = 64;
/**
 * A measurement in coarse steps has at least `values` selected values, and `evenGaps` of the gaps between them are one step.
 * The rarest value has few records, both in standard deviations of the noise and as a share of the most frequent value's.
 * The counts of neighboring values have an autocorrelation above `smoothness`, which those of codes in arbitrary order
 * reach for about one label in 30.
 */
const COARSE_STEPS = { values: 11, evenGaps: 0.7, rarestSigmas: 12, rarestShare: 1 / 3, smoothness: 0.35 };
/** If a label's range cells reach this number and some values have no name, too many classes would be lost. */
const MANY_CODES = 16;
/** Each of a count's last `values` named values has at most `ratio` times the records of the one two before it. The last has few. */
const FADING = { values: 4, ratio: 0.8, lastSigmas: 18 };
/**
 * Noise alone leaves this many standard deviations of a label unexplained once in 30,000 runs, or in 160. In a small table,
 * a class that is overlooked holds much of the records.
 */
const CLEARLY_UNEXPLAINED = { large: 4, small: 2.5 };

export function labelFinding(
	plan: MeasuringPlan,
	{ forms, survey, values, valueSigma }: Pick<Measured, "forms" | "survey" | "values" | "valueSigma">,
): Finding {
	const { labelKind: wanted, size } = plan;
	/** Whether these values leave clearly more of `count` records unexplained than the noise on both does. */
	const leaves = (found: Counted, count: number, variance: number): boolean =>
		count - total(found) >
		CLEARLY_UNEXPLAINED[size === "large" ? size : "small"] *
			Math.sqrt(variance + found.length * valueSigma ** 2);
	if (survey === undefined)
		return classes(values, !!forms && leaves(values, recordsIn(forms, TEXT_FORMS), 2 * forms.sigma ** 2));

	const cells = numberCells(survey);
	const numbers = numberBulk(cells);
	const numeric = values.filter(([value]) => /^[+-]?[\d.,]*\d(?:e[+-]?\d+)?$/i.test(value));
	const plain = values.filter(([value]) => !isDoubtfulWord(value));
	if (numbers === undefined || numbers.count < total(plain) - total(numeric))
		return classes(values, leaves(values, survey.texts, cells.sigma ** 2));

	const hasRareNumbers = leaves(numeric, numbers.count, numbers.filledCells * cells.sigma ** 2);
	const isBinary = numeric.length === 2 && total(numeric) >= BINARY_COVERAGE * numbers.count;
	const isQuantity =
		wanted === "number" ||
		numeric.length > MAX_NUMERIC_CLASSES ||
		numeric.some(([value]) => !/^[+-]?\d+$/.test(value)) ||
		(numeric.length > 2 && hasFractions(cells.counts, cells.sigma)) ||
		(total(numeric) < MIN_CLASS_COVERAGE * numbers.count && (numeric.length < 2 || hasRareNumbers)) ||
		(hasRareNumbers && !isBinary && reaches(numbers, wanted === "class" ? QUANTITY_MAGNITUDE : MANY_CODES)) ||
		(wanted === undefined && fadesOut(numeric, valueSigma)) ||
		(wanted === undefined && !isExactReading(plan) && hasCoarseSteps(numeric, valueSigma));
	if (!isQuantity) return classes(values, hasRareNumbers);
	return {
		kind: "number",
		bounds: size === "large" ? numberBounds(numbers, cells) : smallLabelBounds(numbers, cells),
		range: estimateRange(cells),
	};
}

/**
 * Whether integers look like a rounded measurement, such as a speed in steps of 5. Few values then cover most records,
 * and the noise can hide both the other values and their total.
 */
function hasCoarseSteps(integers: Counted, sigma: number): boolean {
	if (integers.length < COARSE_STEPS.values) return false;

	const ascending = integers.toSorted(([one], [other]) => Number(one) - Number(other));
	const gaps = ascending.slice(1).map(([value], before) => Number(value) - Number(ascending[before]![0]));
	const step = Math.min(...gaps);
	const counts = ascending.map(([, count]) => count);
	const few = Math.min(COARSE_STEPS.rarestSigmas * sigma, COARSE_STEPS.rarestShare * Math.max(...counts));
	return (
		step > 1 &&
		gaps.filter((gap) => gap === step).length >= COARSE_STEPS.evenGaps * gaps.length &&
		Math.min(...counts) <= few &&
		computeAutocorrelation(counts) > COARSE_STEPS.smoothness
	);
}

/** Returns the sample autocorrelation at lag 1, or NaN for a constant series. */
function computeAutocorrelation(series: readonly number[]): number {
	const mean = sumOf(series) / series.length;
	const centered = series.map((value) => value - mean);
	const products = centered.slice(1).map((value, before) => value * centered[before]!);
	return sumOf(products) / sumOf(centered.map((value) => value ** 2));
}

/**
 * Whether integers run from 0 or 1 without a gap and get rarer until the noise hides them, as counts do. Taken for classes,
 * the highest counts would get the label of the most frequent one.
 */
function fadesOut(integers: Counted, sigma: number): boolean {
	const ascending = integers.toSorted(([one], [other]) => Number(one) - Number(other));
	const first = ascending[0]?.[0] === "1" ? 1 : 0;
	const gap = ascending.findIndex(([value], place) => Number(value) !== first + place);
	// Near the threshold, chance decides which values are named.
	const counts = ascending.slice(0, gap < 0 ? undefined : gap).map(([, count]) => count);
	if (counts.length < FADING.values) return false;

	const tail = counts.slice(-FADING.values);
	const falls = tail.slice(2).every((count, before) => count < FADING.ratio * tail[before]!);
	return falls && ascending.slice(counts.length - 1).every(([, count]) => count <= FADING.lastSigmas * sigma);
}

/** A label has at least two classes, so a single one that implies no other leaves some unnamed. */
function classes(counted: Counted, leavesRecords: boolean): Finding {
	const values = categoriesAmong(counted);
	if (values.length === 0) return { kind: "ignored" };
	return { kind: "category", values, ...((leavesRecords || values.length === 1) && { hasUnnamed: true }) };
}

/**
 * Whether a range cell without any integer stands out from the noise. It gathers fractions that are each too rare to
 * be selected. Noise alone does this to one label in 30,000, so it does not overrule two classes.
 */
function hasFractions(cells: readonly number[], sigma: number): boolean {
	return cells.some((count, cell) => {
		const [from, to] = [NUMBER_EDGES[cell]!, NUMBER_EDGES[cell + 1]!];
		return count > CLEARLY_FILLED * sigma && from > -1 && to < 1 && from !== 0;
	});
}
