/**
 * Divides what a model reads into the parts that get an effect of their own: a column, and beside it a timestamp's
 * cycles and a number's codes. Each part has cells, and a code at which the model is evaluated for each cell.
 */
import { BUCKETS, bucketOfUnlisted, unlistedCode } from "#src/data/features/buckets.ts";
import { nameCodes, nameNumberBucket } from "#src/data/features/codeNames.ts";
import type { FeatureColumn } from "#src/data/features/featureColumns.ts";
import { CYCLE_PLACES, type CycleName } from "#src/data/features/timestamps.ts";
import { clamp } from "#src/statistics/clamp.ts";
import { sumOf } from "#src/statistics/sumOf.ts";
import type { ExplainedBins } from "../../trees/explanation/captions.ts";
import { binOf, edgesUpTo } from "../../trees/model/treeModel.ts";
import {
	type BoostedSplinesModel,
	type Curve,
	findKey,
	locateOnKnots,
	readInput,
	readSource,
	type Source,
	type Table,
} from "../model/model.ts";
import { locateRecords } from "./density.ts";

/** The terms of a model that read one part. */
interface Terms {
	readonly curves: readonly Curve[];
	readonly tables: readonly Table[];
	/** Indices into the model's `inputs`. */
	readonly inputs: readonly number[];
}

interface Cells extends Omit<ExplainedBins, "shares"> {
	/** The column that represents the part in captions. */
	readonly column: FeatureColumn;
	/** One for each cell. The last is NaN, for a missing value. */
	readonly codes: readonly number[];
}

export interface Part extends Terms, Cells, ExplainedBins {}

/** A table whose scores are less than this part of the largest term's was penalized to nothing. */
const NEGLIGIBLE = 1e-4;

/** A category's code that no table and no tree knows. */
const UNKNOWN_CODE = unlistedCode(BUCKETS);

/** A code at each place of a cycle. Day 4 is a Monday, and day 31 m lies in month m of 1970. */
const CODE_AT_PLACE: Readonly<Record<CycleName, (place: number) => number>> = {
	hour: (place) => place / 24,
	weekday: (place) => 4 + place,
	month: (place) => 31 * place,
};

/** @param columns of the model's schema */
export function splitIntoParts(model: BoostedSplinesModel, columns: readonly FeatureColumn[]): Part[] {
	const sources = [
		...model.curves.map((curve) => ({ column: curve.column, reads: "value" as const, curve })),
		...model.tables.map((table) => ({ column: table.column, reads: table.reads, table })),
		...model.inputs.map(({ column, reads }, input) => ({ column, reads, input })),
	];
	const groups = Map.groupBy(sources, ({ column, reads }) =>
		columns[column]!.kind === "yes-no" ? `${column}` : `${column} ${reads}`,
	);
	return [...groups.values()].map((group) => {
		const terms = {
			curves: group.flatMap((one) => ("curve" in one ? [one.curve] : [])),
			tables: group.flatMap((one) => ("table" in one ? [one.table] : [])),
			inputs: group.flatMap((one) => ("input" in one ? [one.input] : [])),
		};
		const cells = listCells(model, terms, group[0]!, columns[group[0]!.column]!);
		return { ...terms, ...cells, shares: estimateShares(model, terms, cells) };
	});
}

/** Whether a table of a number's frequent values adds nothing to its curve. */
export function isIdleTable({ curves, tables }: BoostedSplinesModel, table: Table): boolean {
	if (table.reads !== "bucket") return false;
	const measure = (scores: readonly number[]) =>
		scores.reduce((most, one) => Math.max(most, Math.abs(one)), 0);
	const largest = measure([...curves, ...tables].map(({ scores }) => measure(scores)));
	return measure([...table.scores, ...table.other]) <= NEGLIGIBLE * largest;
}

function listCells(model: BoostedSplinesModel, terms: Terms, source: Source, column: FeatureColumn): Cells {
	const { reads } = source;
	if (column.kind === "yes-no") return { column, codes: [0, 1, Number.NaN], edges: [0.5] };
	if (reads === "value" && column.kind !== "category") return listPoints(model, terms, column);

	const named = (part: string, values: readonly string[], codes: readonly number[]): Cells => ({
		column: { name: `${column.name}: ${part}`, kind: "category", values: [...values] },
		codes: [...codes, Number.NaN],
		edges: [],
	});
	if (reads !== "value" && reads !== "category" && reads !== "bucket") {
		const codes = [...CYCLE_PLACES[reads].keys()].map(CODE_AT_PLACE[reads]);
		return { ...named(reads, CYCLE_PLACES[reads], codes), lastLabel: "missing" };
	}

	const known = [...terms.tables, ...terms.inputs.flatMap((input) => model.inputs[input]!.lookup ?? [])];
	const keys = [...new Set(known.flatMap((one) => one.keys))].sort((a, b) => a - b);
	if (column.kind === "category") return listCategories(column, keys);
	const range = model.curves.find((curve) => curve.column === source.column)?.range;
	return named(
		"codes",
		keys.map((key) => nameNumberBucket(key, range)),
		keys,
	);
}

/** Lists the categories that the model tells apart. The key -1 is a missing value, and without `codes` also an unlisted one. */
function listCategories(column: FeatureColumn & { kind: "category" }, keys: readonly number[]): Cells {
	const [listed, unlisted] = [keys.filter((key) => key >= 0), keys.filter((key) => key < -1).reverse()];
	const own = [...listed, ...unlisted];
	const buckets = unlisted.map((key) => bucketOfUnlisted(key)!);
	// An unlisted value may share a listed one's bucket, but it has its own score and must not get that name.
	const values = [
		...listed.map((key) => column.values[key]!),
		...nameCodes({ ...column, values: [] }, buckets),
	];
	if (!keys.includes(-1)) return { column: { ...column, values }, codes: [...own, Number.NaN], edges: [] };

	const hasOthers = column.codes === true || listed.length < column.values.length;
	return {
		column: { ...column, values: hasOthers ? [...values, "(any other)"] : values },
		codes: [...own, ...(hasOthers ? [UNKNOWN_CODE] : []), Number.NaN],
		edges: [],
		lastLabel: column.codes ? "missing" : "unlisted or missing",
	};
}

/**
 * Evaluates a number or date within the range in which the records lie: at the knots, and in the middle of each of the
 * trees' bins that has no knot. The bins' edges lie between the records' values, so they are not used themselves.
 */
function listPoints(model: BoostedSplinesModel, { curves, inputs }: Terms, column: FeatureColumn): Cells {
	const knots = curves.flatMap((curve) => curve.knots);
	const cuts = [...new Set(inputs.flatMap((input) => model.bins[input]!.edges))].sort((a, b) => a - b);
	const breaks = [...knots, ...cuts].sort((a, b) => a - b);
	const asBars = (values: string[], codes: readonly number[]): Cells => ({
		column: { name: column.name, kind: "category", values },
		codes: [...codes, Number.NaN],
		edges: [],
		lastLabel: "missing",
	});
	if (breaks.length === 0) return asBars(["present"], [0]);

	const [stated] = curves.map(({ range }) => range);
	const hasRange = stated !== undefined && stated[0] < stated[1];
	// Without a range, the effect is shown a little beyond its first step too.
	const margin =
		cuts[0] === breaks[0] ? (breaks.at(-1)! - breaks[0]!) / 8 || Math.max(1, Math.abs(breaks[0]!) / 8) : 0;
	const [low, high] = hasRange ? stated : [breaks[0]! - margin, breaks.at(-1)!];

	const known = [low, ...knots.filter((knot) => knot > low && knot < high), high];
	const filled = new Set(known.map((point) => edgesUpTo(cuts, point)));
	const middles = cuts.slice(1).flatMap((end, i) => (filled.has(i + 1) ? [] : (cuts[i]! + end) / 2));
	const inside = middles.filter((middle) => middle > low && middle < high);
	const points = [...new Set([...known, ...inside])].sort((a, b) => a - b);
	const isFlag = column.kind === "number" && points.length === 2 && Number.isInteger(low) && high === low + 1;
	if (isFlag) return asBars(points.map(String), points);

	const edges = points.slice(1).map((point, i) => (points[i]! + point) / 2);
	const bins = inputs.length === 0 ? undefined : model.bins[inputs[0]!];
	const density = hasRange && bins ? locateRecords(curves[0]!, bins) : undefined;
	return { column, codes: [...points, Number.NaN], edges, points, range: [low, high], density };
}

/**
 * Returns the share of the records in each cell. It comes from the part's table, or else from the trees' bins, which are
 * finer than a curve's knots. Two cells in one bin share its records so that their mean is kept, and more do so evenly.
 */
function estimateShares(model: BoostedSplinesModel, terms: Terms, { codes, density }: Cells): number[] {
	const { shares, locate } = findPublishedShares(model, terms);
	const places = codes.map(locate);
	const alike = Map.groupBy(codes, locate);
	const weights = places.map((place, cell) => {
		const [own, stretch] = [alike.get(place)!, density?.[place]];
		if (own.length !== 2 || stretch === undefined) return shares[place]! / own.length;
		const upper = clamp(((stretch.from + stretch.to) / 2 - own[0]!) / (own[1]! - own[0]!), 0, 1);
		return shares[place]! * (codes[cell] === own[1] ? upper : 1 - upper);
	});
	const total = sumOf(weights);
	return weights.map((weight) => (total > 0 ? weight / total : 1 / weights.length));
}

function findPublishedShares(
	model: BoostedSplinesModel,
	{ curves: [curve], tables: [table], inputs: [input] }: Terms,
): { readonly shares: readonly number[]; readonly locate: (code: number) => number } {
	if (table !== undefined) {
		const locate = (code: number) => findKey(table.keys, readSource(table.reads, code));
		if (!(table.reads in CYCLE_PLACES)) return { shares: table.shares, locate };

		// A cycle's table counts its rare places and the missing values together.
		const others = table.shares.at(-1)!;
		const missing = Math.min(others, findMissingShare(model, table.column));
		return {
			shares: [...table.shares.slice(0, -1), others - missing, missing],
			locate: (code) => locate(code) + Number(Number.isNaN(code)),
		};
	}
	if (input !== undefined) {
		const bins = model.bins[input]!;
		return { shares: bins.shares, locate: (code) => binOf(bins, readInput(model.inputs[input]!, code)) };
	}
	const { knots, shares } = curve!;
	return {
		shares,
		locate: (code) => (Number.isNaN(code) ? knots.length : Math.round(locateOnKnots(knots, code))),
	};
}

function findMissingShare({ inputs, bins }: BoostedSplinesModel, column: number): number {
	const input = inputs.findIndex((one) => one.column === column && one.reads === "value");
	return bins[input]?.shares.at(-1) ?? 0;
}
