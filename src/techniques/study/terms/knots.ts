import { clamp } from "#src/statistics/clamp.ts";
import { log10 } from "#src/statistics/elementary.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { ExactSum, Steps } from "../contract/analysis.ts";
import type { StudySetting, StudyTable } from "../contract/table.ts";
import { createRefusal } from "../findings/shared.ts";
import { MAX_SPLINE_DEGREES, type Spline } from "../formula/splines.ts";
import { countUnitsWhere } from "../regression/smallCounts.ts";

const MAX_SPLITS = 15;
export const MAX_KNOT_SUMS = 2 + MAX_SPLITS;
/** A bin for each knot is split into at most 12. */
export const MAX_KNOT_LENGTH = 12 * (MAX_SPLINE_DEGREES + 1);
/** A bin is split only if it holds about this many times the smallest cell. */
export const SPLIT_CELLS = 3;
/** The share of the values beyond each boundary knot, as in Harrell's restricted cubic splines. */
const TAIL = 0.05;
/** A bin is narrow enough at this share of the distance between the boundary knots. */
const PRECISION = 0.01;

/** Holds the values from `low` up to, but without, `high`. */
interface Bin {
	readonly low: number;
	readonly high: number;
	readonly rows: number;
	/** Set if it is outermost and has too few units. Its edge may be the minimum or maximum, so it gets no knot. */
	readonly isExposed?: boolean;
}

/**
 * Returns the ascending knots, with the boundary knots. Like R, it uses every value, even of an incomplete row.
 * @throws AlthingError `study.disclosive`, or `study.collinear` if the values are too few or too alike
 */
export function* placeKnots(spline: Spline, { smallestCell }: StudySetting): Steps<ExactSum, number[]> {
	const [low, high] = [spline.knots[0]!, spline.knots.at(-1)!];
	const isUsed = (x: number) => (spline.states.boundary ? x > low && x < high : x >= low && x <= high);
	// The bins end at the bounds. A value beyond them still counts toward the quantiles.
	const ranked = (x: number) => (Number.isFinite(x) ? clamp(x, low, high) : x);
	const valuesOf = (table: StudyTable) =>
		spline.x
			.values(table)
			.map(ranked)
			.map((x) => (isUsed(x) ? x : Number.NaN));

	const [rows = 0, units = 0] = yield countSum(valuesOf);
	const least = SPLIT_CELLS * smallestCell;
	if (units < least) throw createRefusal("study.disclosive/knots", { spline: spline.name, minUnits: least });

	const isFull = (bin: Bin) => bin.rows * units >= least * rows;
	// The first bin reaches a little further, so that it holds the values at the upper bound.
	let bins: readonly Bin[] = [{ low, high: high + 1e-7 * Math.max(high - low, Math.abs(high)), rows }];
	for (let split = 1; split <= MAX_SPLITS; split++) {
		const chosen = knotBins(bins, spline, isFull);
		const width = spline.states.boundary ? high - low : (chosen.at(-1)?.low ?? 0) - (chosen[0]?.low ?? 0);
		const coarse = chosen.filter((bin) => isFull(bin) && bin.high - bin.low > PRECISION * width);
		// While the knots lack bins, any full bin may hold distinct values.
		const wanted = coarse.length === 0 && chosen.length < binsNeeded(spline) ? bins.filter(isFull) : coarse;
		const open = wanted.filter((bin) => partsOf(bin).length > 1).slice(0, MAX_SPLINE_DEGREES + 1);
		if (open.length === 0) break;
		const parts = yield* splitBins(open, valuesOf, `knots ${split}`);
		bins = [...bins.filter((bin) => !open.includes(bin)), ...parts].sort((one, other) => one.low - other.low);
	}

	const outer = [bins[0]!, bins.at(-1)!];
	const holders = rows === units ? outer.map((bin) => bin.rows) : yield countHolders(outer, valuesOf);
	bins = bins.map((bin) => ({ ...bin, isExposed: (holders[outer.indexOf(bin)] ?? Infinity) < smallestCell }));
	const chosen = knotBins(bins, spline, isFull).map((bin) => bin.low);
	if (chosen.length !== binsNeeded(spline))
		throw createRefusal("study.collinear/knots", { spline: spline.name });
	const knots = spline.states.boundary ? [low, ...chosen, high] : withTails(chosen, bins, isFull);
	return interpolateKnots(knots, bins);
}

/** Moves each interior knot from the edge of its quantile's bin toward the quantile, if that bin was too sparse to split. */
function interpolateKnots(knots: readonly number[], bins: readonly Bin[]): number[] {
	const rows = sumOf(bins.map((bin) => bin.rows));
	const df = knots.length - 1;
	return knots.map((knot, k) => {
		const at = binAt(bins, k / df);
		const bin = bins[at]!;
		const width = bin.high - bin.low;
		// A bin from one integer to the next usually holds only the first, as with ages and counts.
		const isCoarse = width !== 1 && width > PRECISION * (knots[df]! - knots[0]!);
		if (k === 0 || k === df || knot !== bin.low || !isCoarse) return knot;

		const rank = (k / df) * rows - sumOf(bins.slice(0, at).map((one) => one.rows));
		const parts = partsOf(bin);
		return parts[Math.floor((parts.length * rank) / (bin.rows + 1))]?.low ?? knot;
	});
}

function binsNeeded({ knots, states }: Spline): number {
	return knots.length - (states.boundary ? 2 : 0);
}

/** Counts the rows that have a value, and their units. */
export function countSum(valuesOf: (table: StudyTable) => Float64Array): ExactSum {
	const local = (table: StudyTable) => {
		const values = valuesOf(table);
		const units = countUnitsWhere(table, (row) => !Number.isNaN(values[row]));
		return Float64Array.of(values.filter((x) => !Number.isNaN(x)).length, units);
	};
	return { name: "spline values", length: 2, span: "counts", local };
}

function countHolders(bins: readonly Bin[], valuesOf: (table: StudyTable) => Float64Array): ExactSum {
	const local = (table: StudyTable) => {
		const x = valuesOf(table);
		return Float64Array.from(bins, ({ low, high }) =>
			countUnitsWhere(table, (row) => x[row]! >= low && x[row]! < high),
		);
	};
	return { name: "outer bins", length: bins.length, span: "counts", local };
}

/** Returns the distinct bins whose lower edges would be the knots. They may be too few. */
function knotBins(bins: readonly Bin[], spline: Spline, isFull: (bin: Bin) => boolean): Bin[] {
	const df = spline.knots.length - 1;
	const isInside = (bin: Bin) => bin.low > spline.knots[0]! && !bin.isExposed;
	if (spline.states.boundary) return interiorBins(bins, bins.filter(isInside), df);

	// The lower edge of a wide, sparse bin may be far below its values.
	const [lowest, highest] = [binAt(bins, TAIL), binAt(bins, 1 - TAIL)];
	const last = bins[highest]!.isExposed ? Math.max(0, highest - 1) : highest;
	const isLoose = !isFull(bins[lowest]!) && isWide(bins[lowest]!, bins[highest]!.low - bins[lowest]!.low);
	const first = isLoose || bins[lowest]!.isExposed ? lowest + 1 : lowest;
	if (first >= last) return [bins[last]!];
	return [bins[first]!, ...interiorBins(bins, bins.slice(first + 1, last), df), bins[last]!];
}

function isWide({ low, high }: Bin, range: number): boolean {
	return high - low > 0.1 * range;
}

/**
 * Moves each boundary knot into its quantile's bin, if that is wide and too sparse to split. It takes the density to fall
 * linearly from the bin's inner edge to 0, within the bin and within the distance between the knots.
 */
function withTails(knots: readonly number[], bins: readonly Bin[], isFull: (bin: Bin) => boolean): number[] {
	const [first, last] = [knots[0]!, knots.at(-1)!];
	const rowsIn = (some: readonly Bin[]) => some.reduce((sum, { rows }) => sum + rows, 0);
	const depthIn = ({ low, high, rows }: Bin, beyond: readonly Bin[]) => {
		const reach = Math.min(high - low, last - first);
		const depth = reach * (1 - Math.sqrt(Math.max(0, TAIL * rowsIn(bins) - rowsIn(beyond)) / rows));
		const power = Math.round(log10(reach)) - 1;
		return { depth, rounded: (x: number) => Number(`${Math.round(x / Number(`1e${power}`))}e${power}`) };
	};

	const moved = [...knots];
	const [lowest, highest] = [binAt(bins, TAIL), binAt(bins, 1 - TAIL)];
	const [below, above] = [bins[lowest]!, bins[highest]!];
	if (below.low < first) {
		const { depth, rounded } = depthIn(below, bins.slice(0, lowest));
		moved[0] = Math.min(first, Math.max(below.low, rounded(below.high - depth)));
	}
	if (!isFull(above) && isWide(above, last - first)) {
		const { depth, rounded } = depthIn(above, bins.slice(highest + 1));
		const knot = rounded(above.low + depth);
		if (knot > last && knot < above.high) moved[moved.length - 1] = knot;
	}
	return moved;
}

/** Takes R's quantiles of all values. If ties make knots coincide, it takes those of the allowed bins instead. */
function interiorBins(bins: readonly Bin[], allowed: readonly Bin[], df: number): Bin[] {
	const shares = Array.from({ length: df - 1 }, (_, k) => (k + 1) / df);
	const usual = shares.map((share) => bins[binAt(bins, share)]!);
	if (usual.every((bin, k) => allowed.includes(bin) && bin !== usual[k - 1])) return usual;
	if (allowed.length <= shares.length) return [...allowed];

	let previous = -1;
	return shares.map((share, k) => {
		previous = Math.min(Math.max(binAt(allowed, share), previous + 1), allowed.length - shares.length + k);
		return allowed[previous]!;
	});
}

/** Returns the index of the bin that holds a quantile. */
function binAt(bins: readonly Bin[], share: number): number {
	let remaining = share * bins.reduce((sum, { rows }) => sum + rows, 0);
	for (const [index, { rows }] of bins.entries()) {
		remaining -= rows;
		if (remaining <= 0) return index;
	}
	return bins.length - 1;
}

/** Returns the parts that hold values. */
function* splitBins(
	bins: readonly Bin[],
	valuesOf: (table: StudyTable) => Float64Array,
	name: string,
): Steps<ExactSum, Bin[]> {
	const parts = bins.flatMap(partsOf);
	const local = (table: StudyTable) => {
		const counts = new Float64Array(parts.length);
		for (const x of valuesOf(table)) {
			const index = parts.findIndex(({ low, high }) => x >= low && x < high);
			if (index >= 0) counts[index]!++;
		}
		return counts;
	};
	const counts = yield { name, length: parts.length, span: "counts", local };
	const filled = parts
		.map((part, index) => ({ ...part, rows: counts[index]! }))
		.filter(({ rows }) => rows > 0);
	if (filled.length > 0) return filled;
	throw createRefusal("study.overflow/knots");
}

/** Divides a bin at the multiples of a power of ten. */
function partsOf({ low, high }: Bin): Pick<Bin, "low" | "high">[] {
	const power = Math.ceil(log10(high - low) - 1e-3) - 1;
	const times = (multiple: number) => Number(`${multiple}e${power}`);
	const first = Math.floor(low / times(1));
	if (!(Math.abs(first) < 1e9)) return [];

	const cuts = Array.from({ length: 12 }, (_, k) => times(first + k)).filter(
		(cut) => cut > low && cut < high,
	);
	return [low, ...cuts].map((edge, k) => ({ low: edge, high: cuts[k] ?? high }));
}
