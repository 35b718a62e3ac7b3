/** Lays out a column's cells along one axis of a plot. */
import { scaleLinear } from "d3-scale";
import {
	dateTicks,
	type Interval,
	numberTicks,
	squareRootScale,
	squareRootTicks,
	type Tick,
} from "#src/charts/scales.ts";
import { shortenUnnamed } from "#src/data/features/codeNames.ts";
import { isDated } from "#src/data/features/featureColumns.ts";
import type { Captions, Stretch } from "./captions.ts";
import type { EffectAxis } from "./effects.ts";

export interface Span {
	/** The index of the span's cell on the axis. */
	readonly cell: number;
	readonly fromPx: number;
	readonly toPx: number;
	/** The position at which the cell's score holds, if it does not hold for the whole span. */
	readonly pointPx?: number;
}

export interface ColumnAxis {
	readonly spans: readonly Span[];
	/** The separate span after the values, for a number or date that may be missing. */
	readonly missing?: Span;
	/** The bins' `density`, in pixels. */
	readonly density?: readonly Stretch[] | undefined;
	/** The ticks, with their values in pixels. */
	readonly ticks: readonly Tick[];
	/** A note that the reader needs to interpret the axis. */
	readonly note?: string;
}

const MAX_CATEGORIES = 10;
/** An axis is stretched if this fraction of the records falls within this first part of it. */
const CROWDED = { records: 0.7, part: 0.15 };
/** The fractions of the axis at which the values end and the missing values begin. */
const BESIDE_MISSING = [0.8, 0.89] as const;
/**
 * The fraction of the axis by which the outer cells extend past the bounds. It keeps a cell visible that
 * holds a single value, such as zero.
 */
const OVERHANG = 0.03;

/** @param pixels the positions of the lowest value or first category, and of the other end */
export function columnAxis(axis: EffectAxis, captions: Captions, pixels: Interval): ColumnAxis {
	const bounds = captions.bounds(axis.column);
	return bounds === undefined
		? listedAxis(axis, captions, pixels)
		: scaledAxis(axis, captions, pixels, bounds);
}

function listedAxis({ column, cells }: EffectAxis, captions: Captions, pixels: Interval): ColumnAxis {
	const possible = [...cells.keys()].filter((cell) => captions.isPossible(column, cells[cell]!));
	const isCut = possible.length > MAX_CATEGORIES;
	const shown = isCut
		? possible.toSorted((a, b) => cells[b]!.share - cells[a]!.share).slice(0, MAX_CATEGORIES)
		: possible;
	const chosen = captions.model.kind === "unmeasured_network" ? "first" : "most common";
	const scale = scaleLinear([0, shown.length], pixels);
	return {
		spans: shown.map((cell, i) => ({ cell, fromPx: scale(i), toPx: scale(i + 1) })),
		ticks: shown.map((cell, i) => ({
			value: scale(i + 0.5),
			label: shortenUnnamed(captions.cell(column, cells[cell]!)),
		})),
		...(isCut ? { note: `the ${shown.length} ${chosen} of ${possible.length}` } : {}),
	};
}

function scaledAxis(
	{ column, cells }: EffectAxis,
	captions: Captions,
	pixels: Interval,
	bounds: Interval,
): ColumnAxis {
	const { edges, shares, points, density } = captions.model.bins[column]!;
	const [least, largest] = bounds;
	const isDate = isDated(captions.columns[column]);
	const low = edges.reduce(
		(sum, edge, bin) => sum + (edge <= least + CROWDED.part * (largest - least) ? shares[bin]! : 0),
		0,
	);
	const isStretched = !isDate && !captions.isNetwork && low > CROWDED.records * (1 - shares.at(-1)!);
	const mayBeMissing = captions.isPossible(column, cells.at(-1)!);
	const along = scaleLinear([0, 1], pixels);
	const end = mayBeMissing ? BESIDE_MISSING[0] : 1;
	const overhang = captions.isNetwork ? 0 : OVERHANG;
	const valuePixels: Interval = [along(overhang), along(end - overhang)];
	const scale = (isStretched ? squareRootScale : scaleLinear)(bounds, valuePixels);
	const round = isDate ? dateTicks(bounds) : isStretched ? squareRootTicks(bounds) : numberTicks(bounds);
	const missing = { cell: cells.length - 1, fromPx: along(BESIDE_MISSING[1]), toPx: along(1) };
	return {
		spans: cells.slice(0, -1).map(({ bins }, cell) => ({
			cell,
			fromPx: cell === 0 ? along(0) : scale(edges[bins[0]! - 1]!),
			toPx: cell === cells.length - 2 ? along(end) : scale(edges[bins.at(-1)!]!),
			...(points && { pointPx: scale(points[cell]!) }),
		})),
		density: density?.map(({ from, to, share }) => ({ from: scale(from), to: scale(to), share })),
		ticks: round.map(({ value, label }) => ({ value: scale(value), label })),
		...(mayBeMissing ? { missing } : {}),
		...(isStretched ? { note: "√ scale" } : {}),
	};
}

export function middleOf({ fromPx, toPx }: Span): number {
	return (fromPx + toPx) / 2;
}
