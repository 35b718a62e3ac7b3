/**
 * Releases the noisy histograms of a measuring plan, and derives each column's bounds or categories by
 * post-processing.
 */

import { gaussian } from "../../../src/privacy/accounting/events.ts";
import { PARTITIONS } from "../../../src/privacy/budget/records.ts";
import { effectiveNoiseMultiplier } from "../../../src/privacy/integerNoise.ts";
import { Noise } from "../../../src/privacy/kernel/noise.ts";
import type { Released } from "../../../src/privacy/kernel/opaque.ts";
import { Receipt } from "../../../src/privacy/kernel/release.ts";
import { seal } from "../../../src/privacy/kernel/sealing.ts";
import {
	type Selection,
	type SparseHistogram,
	selectionThreshold,
	selectPartitions,
} from "../../../src/privacy/mechanisms/partitionSelection.ts";
import { CLEARLY_FILLED, NUMBER_EDGES } from "../../../src/techniques/queries/measuredBounds.ts";
import { isDoubtfulWord, isNone, valuesAmong } from "../describing/distinctValues.ts";
import { counterpartOf, PUBLIC_WORDS } from "../describing/publicWords.ts";
import { type ColumnTally, FIRST_DATE_CELL, RANGE_CELLS } from "./columnTally.ts";
import type { FileTallies } from "./fileTallies.ts";
import { type Declaration, LABEL_IN_SECOND_PASS, type MeasuringPlan, sigmaOf } from "./measuringPlan.ts";
import {
	type Bulk,
	dateBounds,
	dateBulk,
	type NoisyCells,
	numberBounds,
	numberBulk,
	seemsBinary,
	typicalDate,
	typicalNumber,
} from "./ranges.ts";

/** What the histograms show about a column. Values are sorted by descending noisy count. */
export type Finding = Declaration & {
	/** A number or date near the median, which stands in for missing ones. */
	readonly typical?: number | string;
	/** Whether a number shows no value but 0 and 1. */
	readonly seemsBinary?: boolean;
	/** Whether a label has classes that are too rare to be named, and needs a class for them. */
	readonly hasUnnamed?: boolean;
};

export type Findings = ReadonlyMap<string, Finding>;

/** Releases a histogram of L2 sensitivity 1. */
type Release = (histogram: SparseHistogram, selection: Selection) => SparseHistogram;

/** A numeric label with more selected values than this is treated as a quantity. */
export const MAX_NUMERIC_CLASSES = 20;
/** A numeric label is also a quantity if its selected values cover less than this share of its numbers. */
const MIN_CLASS_COVERAGE = 0.8;
/**
 * A column with more consecutive pairs per number than this holds row numbers. The threshold is between a
 * fifth and a half.
 */
export const ROW_NUMBER_PAIRS = 0.3;
/**
 * What a feature's releases weigh in the second pass. Repeating its range cells matters only if no column needs more.
 */
const WEIGHTS = { values: 1, pairs: 0.4, ranges: 0.02 };
/** The part of the second pass for the values of a label that spreads like a quantity. */
const QUANTITY_IN_SECOND_PASS = 0.1;
/** Class codes rarely reach this number, and rarely fill this many range cells. */
const QUANTITY = { largest: 64, filledCells: 4 };
/** If a label's range cells reach this number and some values have no name, too many classes would be lost. */
const MANY_CODES = 16;
/** Each of a count's last `values` named values has at most `ratio` times the records of the one two before it. The last has few. */
const FADING = { values: 4, ratio: 0.8, lastSigmas: 18 };
/** Text that stays below this many standard deviations in the survey is too rare to hold a category. */
const SOME_TEXT = 2;
/** Noise alone leaves this many standard deviations of a label unexplained once in 30,000 runs. */
const CLEARLY_UNEXPLAINED = 4;

/**
 * Measures the columns with differential privacy. The operator's CLI runs this, and its node keeps the ledger.
 * @param charge has the node charge the Gaussian mechanism of the plan, durably
 * @throws AlthingError `privacy.unpaid`, and what `charge` throws
 */
export async function measureColumns(
	plan: MeasuringPlan,
	tallies: FileTallies,
	charge: () => Promise<unknown>,
): Promise<Released<Findings>> {
	await charge();
	const event = gaussian(plan.noiseMultiplier);
	const receipt = new Receipt(
		PARTITIONS.map((partition) => ({ partition, event, extraDelta: plan.selectionDelta })),
	);

	const noise = new Noise();
	const findings = findingsBy(plan, tallies, (histogram, selection) => {
		noise.note(PARTITIONS, gaussian(effectiveNoiseMultiplier({ sigma: selection.sigma, sensitivity: 1 })));
		return selectPartitions(histogram, selection);
	});
	return receipt.release(seal(findings, noise.draws), { promise: { epsilon: plan.epsilon } });
}

/**
 * Returns the findings as if the noise on every count were `sigmas` standard deviations. The result is not
 * private: it may only help the operator's CLI decide whether to spend budget, and must never reach a schema.
 */
export function rehearseColumns(plan: MeasuringPlan, tallies: FileTallies, sigmas: number): Findings {
	return findingsBy(plan, tallies, ({ cells, keys }, selection) => {
		const noise = sigmas * selection.sigma;
		return {
			cells: cells.map((count) =>
				count + noise > CLEARLY_FILLED * selection.sigma ? Math.max(count, count + noise) : 0,
			),
			keys: new Map([...keys].filter(([, count]) => count + noise >= selectionThreshold(selection))),
		};
	});
}

/** The noisy histogram in which each cell of a column counts toward one range, or as text. */
interface Survey {
	readonly ranges: NoisyCells;
	readonly texts: number;
	readonly textSigma: number;
}

/** The releases of one column in the second pass, and their weights or shares. 0 stands for no release. */
type Needs = Readonly<Record<keyof typeof WEIGHTS, number>>;

/** All that was released about a column. */
interface Measured {
	readonly survey: Survey | undefined;
	readonly values: Counted;
	readonly valueSigma: number;
	readonly pairs: { readonly count: number; readonly sigma: number } | undefined;
}

function findingsBy(plan: MeasuringPlan, tallies: FileTallies, release: Release): Findings {
	const { label, columns, minimumCount, selectionDelta } = plan;
	// Public cells have no threshold, so they use none of the delta.
	const releaseCells = (cells: readonly number[], share: number): NoisyCells => {
		const sigma = sigmaOf(plan, share);
		const selection = { sigma, minimumCount, delta: selectionDelta };
		return { counts: release({ cells, keys: new Map() }, selection).cells, sigma };
	};

	const surveys = columns.map(({ name, findsBounds, surveyShare }): Survey | undefined => {
		if (!findsBounds) return undefined;
		const { ranges, kinds, doubtfulCells } = tallies.columns.get(name)!;
		const { counts, sigma } = releaseCells([...ranges, kinds.text + doubtfulCells], surveyShare);
		return {
			ranges: { counts: counts.slice(0, RANGE_CELLS), sigma },
			texts: counts.at(-1)!,
			textSigma: sigma,
		};
	});

	const shares = secondPassShares(plan, surveys);
	const delta = selectionDelta / shares.filter(({ values }) => values > 0).length;
	return new Map(
		columns.map(({ name }, place) => {
			const tally: ColumnTally = tallies.columns.get(name)!;
			const [first, share] = [surveys[place], shares[place]!];
			const valueSigma = share.values > 0 ? sigmaOf(plan, share.values) : 0;
			const selection = { sigma: valueSigma, minimumCount, delta };
			const values = share.values > 0 ? selectedValues(release(tally.values, selection), valueSigma) : [];
			const pairs = share.pairs > 0 ? releaseCells([tally.consecutivePairs], share.pairs) : undefined;
			const survey =
				first && share.ranges > 0
					? { ...first, ranges: averaged(first.ranges, releaseCells(tally.ranges, share.ranges)) }
					: first;

			const measured = {
				survey,
				values,
				valueSigma,
				pairs: pairs && { count: pairs.counts[0]!, sigma: pairs.sigma },
			};
			return [name, name === label ? labelFinding(measured, plan.labelKind) : featureFinding(measured)];
		}),
	);
}

/** Splits what the survey has left among the columns. It reads only the survey's noisy counts. */
function secondPassShares(
	{ label, columns }: MeasuringPlan,
	surveys: readonly (Survey | undefined)[],
): Needs[] {
	const passShare = 1 - sum(columns.map(({ surveyShare }) => surveyShare));
	const labelPlace = columns.findIndex(({ name }) => name === label);
	const needs = surveys.map((survey, place) => (place === labelPlace ? undefined : needsOf(survey)));
	const weights = sum(needs.flatMap((one) => Object.values(one ?? {})));

	const labelPart = labelPlace < 0 ? 0 : weights === 0 ? 1 : labelPartOf(surveys[labelPlace]);
	const scale = (passShare * (1 - labelPart)) / (weights || 1);
	return needs.map((one) =>
		one === undefined
			? { values: passShare * labelPart, pairs: 0, ranges: 0 }
			: { values: scale * one.values, pairs: scale * one.pairs, ranges: scale * one.ranges },
	);
}

function labelPartOf(survey: Survey | undefined): number {
	const numbers = survey && numberBulk(numberCells(survey));
	return numbers !== undefined &&
		reaches(numbers, QUANTITY.largest) &&
		numbers.filledCells >= QUANTITY.filledCells
		? QUANTITY_IN_SECOND_PASS
		: LABEL_IN_SECOND_PASS;
}

function reaches({ span: [least, largest] }: Bulk, magnitude: number): boolean {
	return Math.max(-least, largest) >= magnitude;
}

function needsOf(survey: Survey | undefined): Needs {
	if (survey === undefined) return { values: WEIGHTS.values, pairs: 0, ranges: 0 };
	const [numbers, dates] = [numberBulk(numberCells(survey)), dateBulk(dateCells(survey))];
	const found = Math.max(numbers?.count ?? 0, dates?.count ?? 0);
	const hasText = survey.texts > Math.max(SOME_TEXT * survey.textSigma, found / 2);
	// Distinct integers need at least as wide a span as they are many.
	const mayCountRows = numbers !== undefined && Math.max(...numbers.span.map(Math.abs)) >= numbers.count / 4;
	const isUnclear = found === 0 && !hasText;
	return {
		values: hasText ? WEIGHTS.values : 0,
		pairs: mayCountRows || isUnclear ? WEIGHTS.pairs : 0,
		ranges: isUnclear ? WEIGHTS.values : found > 0 ? WEIGHTS.ranges : 0,
	};
}

/** Combines two releases of the same cells, each weighted by its precision. */
function averaged(first: NoisyCells, second: NoisyCells): NoisyCells {
	const weight = second.sigma ** 2 / (first.sigma ** 2 + second.sigma ** 2);
	return {
		counts: first.counts.map((count, cell) => weight * count + (1 - weight) * second.counts[cell]!),
		sigma: first.sigma * Math.sqrt(weight),
	};
}

function numberCells({ ranges: { counts, sigma } }: Survey): NoisyCells {
	return { counts: counts.slice(0, FIRST_DATE_CELL), sigma };
}

function dateCells({ ranges: { counts, sigma } }: Survey): NoisyCells {
	return { counts: counts.slice(FIRST_DATE_CELL), sigma };
}

function featureFinding({ survey, values, pairs }: Measured): Finding {
	if (survey === undefined) return categories(values);
	const [numbers, dates] = [numberBulk(numberCells(survey)), dateBulk(dateCells(survey))];
	const texts = total(values.filter(([value]) => !isNone(value) && !isDoubtfulWord(value)));
	if (numbers !== undefined && numbers.count >= Math.max(texts, dates?.count ?? 0)) {
		const isRowNumber =
			pairs !== undefined &&
			pairs.count > Math.max(CLEARLY_FILLED * pairs.sigma, ROW_NUMBER_PAIRS * numbers.count);
		if (isRowNumber) return { kind: "ignored" };
		return {
			kind: "number",
			bounds: numberBounds(numbers, numberCells(survey)),
			typical: typicalNumber(numbers),
			seemsBinary: seemsBinary(numbers),
		};
	}
	if (dates === undefined || dates.count < texts) return categories(values);
	return { kind: "date", bounds: dateBounds(dates), typical: typicalDate(dates) };
}

function labelFinding({ survey, values, valueSigma }: Measured, wanted: MeasuringPlan["labelKind"]): Finding {
	if (survey === undefined) return classes(values, false);
	const cells = numberCells(survey);
	const numbers = numberBulk(cells);
	/** Whether these values leave clearly more of `count` records unexplained than the noise does. */
	const leaves = (found: Counted, count: number, surveyCells: number): boolean =>
		count - total(found) >
		CLEARLY_UNEXPLAINED * Math.sqrt(surveyCells * cells.sigma ** 2 + found.length * valueSigma ** 2);
	const numeric = values.filter(([value]) => /^[+-]?[\d.,]*\d(?:e[+-]?\d+)?$/i.test(value));
	const plain = values.filter(([value]) => !isDoubtfulWord(value));
	if (numbers === undefined || numbers.count < total(plain) - total(numeric))
		return classes(values, leaves(values, survey.texts, 1));

	const hasRareNumbers = leaves(numeric, numbers.count, numbers.filledCells);
	const isQuantity =
		wanted === "number" ||
		numeric.length > MAX_NUMERIC_CLASSES ||
		numeric.some(([value]) => !/^[+-]?\d+$/.test(value)) ||
		(numeric.length > 2 && hasFractions(cells.counts, cells.sigma)) ||
		(total(numeric) < MIN_CLASS_COVERAGE * numbers.count && (numeric.length < 2 || hasRareNumbers)) ||
		(hasRareNumbers && reaches(numbers, wanted === "class" ? QUANTITY.largest : MANY_CODES)) ||
		(wanted === undefined && fadesOut(numeric, valueSigma));
	return isQuantity
		? { kind: "number", bounds: numberBounds(numbers, cells) }
		: classes(values, hasRareNumbers);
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
	const found = categories(counted);
	if (found.kind !== "category") return found;
	return leavesRecords || found.values.length === 1 ? { ...found, hasUnnamed: true } : found;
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

type Counted = readonly (readonly [value: string, count: number])[];

/** Public words that stand out from the noise, and the selected keys. */
function selectedValues({ cells, keys }: SparseHistogram, sigma: number): Counted {
	const words = PUBLIC_WORDS.map((word, cell) => [word, cells[cell]!] as const);
	return [...words.filter(([, count]) => count > CLEARLY_FILLED * sigma), ...keys].sort(
		([, a], [, b]) => b - a,
	);
}

function categories(counted: Counted): Declaration {
	const values = valuesAmong(counted.map(([value]) => value));
	if (values.length === 0) return { kind: "ignored" };
	const counterpart = values.length === 1 ? counterpartOf(values[0]!) : undefined;
	return { kind: "category", values: counterpart === undefined ? values : [...values, counterpart] };
}

function total(counted: Counted): number {
	return sum(counted.map(([, count]) => count));
}

function sum(terms: readonly number[]): number {
	return terms.reduce((all, term) => all + term, 0);
}
