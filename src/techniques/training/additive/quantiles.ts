/**
 * Finds the quantiles of each number, however loose its bounds are. A round counts the rows between the current estimates.
 * The next estimates come from all counts so far, made monotone, so one noisy round cannot lose a part of the range.
 */
import { decodeTime } from "#src/data/survivalLabel.ts";
import { clamp } from "#src/statistics/clamp.ts";
import { isotonic } from "#src/statistics/isotonic.ts";
import { COUNT_UNIT, STATISTICS_NORM } from "../automatic/measuring.ts";
import { KNOTS } from "../job/additiveChoice.ts";
import { type AdditiveState, NO_VALUES, type PhaseRules, pooledWith } from "./additiveState.ts";
import type { Measured, Terms } from "./terms.ts";

/** The bins between and around the quantiles, and one for missing values. */
const BINS = KNOTS + 2;
/** The share of rows outside the first and the last quantile: this many times a bin's noise, within bounds. */
const OUTER_SHARE = { noises: 3, least: 0.02, largest: 0.15 };
/** Relative to the bounds. It is the resolution of float32 inputs. */
const MIN_SCALE = 2 ** -24;
/** The label weighs this share of all curves together. With poor knots a column is lost, but with a poor center the model. */
const LABEL_WEIGHT = 0.5;

function measuredOf({ curves, label }: Terms): readonly Measured[] {
	return label === undefined ? curves : [...curves, label];
}

/** What a row adds to one bin of a histogram: by default, that of a curve. */
function binUnit({ curves, label, cells }: Terms, column?: Measured): number {
	// Jobs without cells keep their results.
	if (cells === 0)
		return STATISTICS_NORM / Math.sqrt(Math.max(1, curves.length + (label === undefined ? 0 : 1)));

	const ofLabel = label === undefined ? 0 : Math.max(1, LABEL_WEIGHT * curves.length);
	const weight = column !== undefined && column === label ? ofLabel : 1;
	return STATISTICS_NORM * Math.sqrt(weight / Math.max(1, curves.length + ofLabel));
}

/**
 * Returns the share of the rows that should lie beyond each of the label's two outer quantiles.
 * @param noise the standard deviation of the noise on one round's means
 */
export function findLabelOuterShare(terms: Terms, noise: number): number {
	return levelsFor(noise / binUnit(terms, terms.label))[0]!;
}

export const quantilesPhase: PhaseRules = {
	counts: true,
	length: (terms) => 1 + BINS * measuredOf(terms).length,

	writer({ terms, state: { quantiles } }) {
		const measured = measuredOf(terms);
		const units = measured.map((column) => binUnit(terms, column));
		return (row, into) => {
			const label = terms.task === "survival" ? decodeTime(row.label) : row.label;
			into[0] = COUNT_UNIT;
			for (let i = 0; i < measured.length; i++) {
				const { input, hasFlag } = measured[i]!;
				const at = input ?? 0;
				const value = input === undefined ? label : row.features[at]!;
				let bin = 0;
				for (let k = 0; k < KNOTS; k++) bin += value > quantiles[i * KNOTS + k]! ? 1 : 0;
				into[1 + i * BINS + (hasFlag && row.features[at + 1] !== 0 ? BINS - 1 : bin)] = units[i]!;
			}
		};
	},

	step({ terms, state, remaining }, { values, noise }) {
		const measured = measuredOf(terms);
		const units = measured.map((column) => binUnit(terms, column));
		const pooled = pooledWith(state, values);
		const present = measured.map((column, i) => {
			const [missing, binNoise] = [pooled[(i + 1) * BINS]! / units[i]!, noise / units[i]!];
			const isSeen = column.hasFlag && missing > (2 * binNoise) / Math.sqrt(state.sums + 1);
			return clamp(isSeen ? 1 - missing : 1, Math.min(1, 3 * binNoise), 1);
		});

		const histogram = (i: number) =>
			values.slice(1 + i * BINS, (i + 1) * BINS).map((value) => value / units[i]!);
		const shares = measured.flatMap((_, i) => cumulativeShares(histogram(i), present[i]!));
		const probes = {
			positions: Float64Array.from([...state.probes.positions, ...state.quantiles]),
			shares: Float64Array.from([...state.probes.shares, ...shares]),
		};

		const quantiles = measured.flatMap((column, i) => {
			const points = pointsOf(probes, i, measured.length, present[i]!);
			const last = state.quantiles.subarray(i * KNOTS, (i + 1) * KNOTS);
			return quantilesFrom(
				points,
				column,
				last,
				levelsFor(noise / units[i]! / present[i]!, remaining % 2 === 1),
			);
		});
		return { pooled, probes, quantiles: Float64Array.from(quantiles) };
	},

	end(terms, { noise }) {
		const means = new Float64Array(terms.count);
		const levels = levelsFor(noise / binUnit(terms));
		for (const { firstTerm } of terms.curves)
			for (let k = 0; k + 1 < KNOTS; k++)
				means[firstTerm + k] = terms.rampHeight * (1 - (levels[k]! + levels[k + 1]!) / 2);
		for (const { firstTerm, size, expected } of terms.direct)
			means.fill(expected, firstTerm, firstTerm + size);
		// Clipping pulls a measured mean toward its guess, which would give an absent gap a share.
		for (const { firstTerm, term } of terms.gaps.filter((gap) => means[gap.term] !== 0))
			means.fill(1 / (term - firstTerm), firstTerm, term).fill(0, term, term + 1);
		return { means, probes: { positions: NO_VALUES, shares: NO_VALUES } };
	},
};

/** Returns the share of all rows up to each quantile, after spreading the error of the total over the bins. */
function cumulativeShares(histogram: Float64Array, present: number): number[] {
	const excess = (histogram.reduce((sum, share) => sum + share, 0) - present) / histogram.length;
	let reached = 0;
	return Array.from({ length: KNOTS }, (_, k) => {
		reached += histogram[k]! - excess;
		return reached;
	});
}

/**
 * Returns the levels of the quantiles. The outer ones lie as far out as the noise allows.
 * @param isNarrow every other round probes further in, which corrects an outer quantile that noise has sent into empty space
 */
function levelsFor(binNoise: number, isNarrow = false): number[] {
	const outer =
		(isNarrow ? 2 : 1) * clamp(OUTER_SHARE.noises * binNoise, OUTER_SHARE.least, OUTER_SHARE.largest);
	return Array.from({ length: KNOTS }, (_, k) => outer + ((1 - 2 * outer) * k) / (KNOTS - 1));
}

interface Point {
	readonly position: number;
	readonly share: number;
}

/** Returns a column's distribution function at all positions that were probed, in ascending order. */
function pointsOf(
	{ positions, shares }: AdditiveState["probes"],
	column: number,
	columns: number,
	present: number,
): Point[] {
	const probed: Point[] = [];
	for (let first = column * KNOTS; first < positions.length; first += columns * KNOTS)
		for (let at = first; at < first + KNOTS; at++)
			probed.push({ position: positions[at]!, share: shares[at]! / present });
	// Falling shares make the regression pool the probes of one position.
	probed.sort((one, other) => one.position - other.position || other.share - one.share);

	const fitted = isotonic(probed.map(({ share }) => share));
	return probed.map(({ position }, i) => ({ position, share: clamp(fitted[i]!, 0, 1) }));
}

/**
 * Inverts the distribution function. It interpolates on a scale that shrinks distances far from the last median, because a
 * wide gap toward a loose bound is mostly empty.
 */
function quantilesFrom(
	probed: readonly Point[],
	{ least, largest }: Measured,
	last: Float64Array,
	levels: readonly number[],
): number[] {
	const middle = KNOTS >> 1;
	const center = last[middle]!;
	const scale = Math.max(last[middle + 2]! - last[middle - 2]!, MIN_SCALE * (largest - least));
	const shrunk = (position: number) => (position - center) / (scale + Math.abs(position - center));
	const points = [{ position: least, share: 0 }, ...probed, { position: largest, share: 1 }];

	return levels.map((level) => {
		const next = points.findIndex(({ share }) => share >= level);
		const [below, above] = [points[next - 1]!, points[next]!];
		const part = (level - below.share) / (above.share - below.share);
		const at = shrunk(below.position) + part * (shrunk(above.position) - shrunk(below.position));
		return clamp(center + (scale * at) / (1 - Math.abs(at)), below.position, above.position);
	});
}
