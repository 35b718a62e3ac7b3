/** Fills polygons with smooth edges on a white bitmap. Lengths are in pixels. */
import type { Point } from "../../charts/figure.ts";

/** Red, green and blue, from 0 to 255. */
export type Color = readonly number[];

/** Coverage is exact along a row of pixels, and sampled this many times across it. */
const SCANS_PER_ROW = 4;

interface Crossing {
	readonly x: number;
	/** 1 if the edge leads down, and -1 if it leads up. */
	readonly winding: number;
}

export class Canvas {
	readonly widthPx: number;
	readonly heightPx: number;
	/** Three bytes for each pixel, row by row. */
	readonly pixels: Uint8ClampedArray;
	readonly #coverage: Float32Array;

	constructor(widthPx: number, heightPx: number) {
		this.widthPx = widthPx;
		this.heightPx = heightPx;
		this.pixels = new Uint8ClampedArray(3 * widthPx * heightPx).fill(255);
		this.#coverage = new Float32Array(widthPx);
	}

	/** Fills closed outlines by the nonzero rule (SVG 1.1, 11.3). What lies outside the bitmap is clipped. */
	fill(outlines: readonly (readonly Point[])[], color: Color, opacity = 1): void {
		const coverage = this.#coverage;
		const rows = Map.groupBy(this.#crossings(outlines), ([scan]) => Math.floor(scan / SCANS_PER_ROW));
		for (const [row, scans] of rows) {
			const spans = scans.flatMap(([, crossings]) => insideSpans(crossings));
			for (const [from, to] of spans)
				for (let x = Math.floor(from); x < to; x++) coverage[x]! += Math.min(to, x + 1) - Math.max(from, x);

			for (const [from, to] of spans)
				for (let x = Math.floor(from); x < to; x++) {
					if (coverage[x] !== 0)
						this.#blend(row * this.widthPx + x, color, (opacity * coverage[x]!) / SCANS_PER_ROW);
					coverage[x] = 0;
				}
		}
	}

	#blend(pixel: number, color: Color, share: number): void {
		for (let channel = 0, at = 3 * pixel; channel < 3; channel++, at++)
			this.pixels[at]! += share * (color[channel]! - this.pixels[at]!);
	}

	/** Returns where the edges cross each scan line, by its index. */
	#crossings(outlines: readonly (readonly Point[])[]): Map<number, Crossing[]> {
		const byScan = new Map<number, Crossing[]>();
		const scanBelow = (y: number) => Math.ceil(SCANS_PER_ROW * clamped(y, this.heightPx) - 0.5);
		for (const outline of outlines)
			for (const [at, [toX, toY]] of outline.entries()) {
				const [fromX, fromY] = outline.at(at - 1)!;
				const end = scanBelow(Math.max(fromY, toY));
				for (let scan = scanBelow(Math.min(fromY, toY)); scan < end; scan++) {
					const x = fromX + (((scan + 0.5) / SCANS_PER_ROW - fromY) * (toX - fromX)) / (toY - fromY);
					if (!byScan.has(scan)) byScan.set(scan, []);
					byScan.get(scan)!.push({ x: clamped(x, this.widthPx), winding: Math.sign(toY - fromY) });
				}
			}
		return byScan;
	}
}

function insideSpans(crossings: readonly Crossing[]): [from: number, to: number][] {
	const spans: [number, number][] = [];
	let [from, depth] = [0, 0];
	for (const { x, winding } of crossings.toSorted((a, b) => a.x - b.x)) {
		if (depth === 0) from = x;
		depth += winding;
		if (depth === 0) spans.push([from, x]);
	}
	return spans;
}

function clamped(value: number, largest: number): number {
	return Math.min(largest, Math.max(0, value));
}
