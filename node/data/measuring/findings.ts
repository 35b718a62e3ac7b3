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
import {
	boundsFrom,
	CLEARLY_FILLED,
	DATE_EDGES,
	NUMBER_EDGES,
} from "../../../src/techniques/queries/measuredBounds.ts";
import { counterpartOf, PUBLIC_WORDS } from "../describing/publicWords.ts";
import { type ColumnTally, FIRST_DATE_CELL, isNone, RANGE_CELLS } from "./columnTally.ts";
import type { FileTallies } from "./fileTallies.ts";
import type { Declaration, MeasuredColumn, MeasuringPlan } from "./measuringPlan.ts";

/**
 * The findings for each measured column, in the form of a declaration. Values are sorted by descending noisy
 * count.
 */
export type Findings = ReadonlyMap<string, Declaration>;

/** Releases a histogram of L2 sensitivity 1. */
type Release = (histogram: SparseHistogram, selection: Selection) => SparseHistogram;

const DAY_MS = 86_400_000;
/** A numeric label with more selected values than this is treated as a quantity. */
const MAX_NUMERIC_CLASSES = 20;
/** A numeric label is also a quantity if its selected values cover less than this share of its numbers. */
const MIN_CLASS_COVERAGE = 0.8;
/**
 * A column with more consecutive pairs per number than this holds row numbers. The threshold is between a
 * fifth and a half.
 */
export const ROW_NUMBER_PAIRS = 0.3;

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

function findingsBy(plan: MeasuringPlan, tallies: FileTallies, release: Release): Findings {
	return new Map(
		plan.columns.map((column) => {
			const find = column.name === plan.label ? labelFinding : featureFinding;
			return [column.name, find(column, tallies.columns.get(column.name)!, release)];
		}),
	);
}

/**
 * Makes two releases if bounds are needed. In one, each cell counts toward either a range or a value. The
 * other is the number of consecutive pairs.
 */
function featureFinding(
	{ findsBounds, selection }: MeasuredColumn,
	tally: ColumnTally,
	release: Release,
): Declaration {
	const { sigma } = selection;
	if (!findsBounds) return categories(selectedValues(release(tally.values, selection), sigma));
	const { cells, keys } = release(
		{ ...tally.values, cells: [...tally.ranges, ...tally.values.cells] },
		selection,
	);
	const [pairs = 0] = release({ cells: [tally.consecutivePairs], keys: new Map() }, selection).cells;
	const values = selectedValues({ cells: cells.slice(RANGE_CELLS), keys }, sigma);
	const numbers = rangeIn(NUMBER_EDGES, cells.slice(0, FIRST_DATE_CELL), sigma);
	const dates = rangeIn(DATE_EDGES, cells.slice(FIRST_DATE_CELL, RANGE_CELLS), sigma);
	const texts = total(values.filter(([value]) => !isNone(value)));
	if (numbers !== undefined && numbers.count >= Math.max(texts, dates?.count ?? 0)) {
		const isRowNumber = pairs > Math.max(CLEARLY_FILLED * sigma, ROW_NUMBER_PAIRS * numbers.count);
		return isRowNumber ? { kind: "ignored" } : { kind: "number", bounds: numbers.bounds };
	}
	if (dates === undefined || dates.count < texts) return categories(values);
	return { kind: "date", bounds: [isoDate(dates.bounds[0]), isoDate(dates.bounds[1])] };
}

/** Makes two releases if bounds are needed: one for the values and one for the numeric range cells. */
function labelFinding(
	{ findsBounds, selection }: MeasuredColumn,
	tally: ColumnTally,
	release: Release,
): Declaration {
	const values = selectedValues(release(tally.values, selection), selection.sigma);
	if (!findsBounds) return categories(values);
	const { cells } = release({ cells: tally.ranges.slice(0, FIRST_DATE_CELL), keys: new Map() }, selection);
	const numbers = rangeIn(NUMBER_EDGES, cells, selection.sigma);
	const numeric = values.filter(([value]) => /^[+-]?[\d.,]*\d(?:e[+-]?\d+)?$/i.test(value));
	if (numbers === undefined || numbers.count < total(values) - total(numeric)) return categories(values);
	const isQuantity =
		numeric.length > MAX_NUMERIC_CLASSES ||
		numeric.some(([value]) => !/^[+-]?\d+$/.test(value)) ||
		(numeric.length > 2 && hasFractions(cells, selection.sigma)) ||
		total(numeric) < MIN_CLASS_COVERAGE * numbers.count;
	return isQuantity ? { kind: "number", bounds: numbers.bounds } : categories(values);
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
	const values = counted.map(([value]) => value);
	if (values.length === 0) return { kind: "ignored" };
	const counterpart = values.length === 1 ? counterpartOf(values[0]!) : undefined;
	return { kind: "category", values: counterpart === undefined ? values : [...values, counterpart] };
}

/** Bounds around the cells that stand out from the noise, and the noisy number of records in these cells. */
function rangeIn(
	edges: readonly number[],
	cells: readonly number[],
	sigma: number,
): { readonly bounds: [number, number]; readonly count: number } | undefined {
	const bounds = boundsFrom(edges, cells, sigma);
	if (bounds === undefined) return undefined;
	const count = cells.reduce((sum, cell) => (cell > CLEARLY_FILLED * sigma ? sum + cell : sum), 0);
	return { bounds: [...bounds], count };
}

function total(counted: Counted): number {
	return counted.reduce((sum, [, count]) => sum + count, 0);
}

function isoDate(day: number): string {
	return new Date(day * DAY_MS).toISOString().slice(0, 10);
}
