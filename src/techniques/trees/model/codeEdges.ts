/**
 * Converts bin edges to codes. Trees are grown on a timestamp's day and on a logarithmic number's logarithm, but
 * predictions and exports compare codes.
 */
import type { Features } from "#src/data/features/featureColumns.ts";
import {
	codeAt,
	type FeatureEncoder,
	positionOf,
	type ScaledInputs,
	scaled,
} from "#src/data/features/featureEncoder.ts";
import type { ColumnBins } from "./treeModel.ts";

export function withCodeEdges(bins: readonly ColumnBins[], { layout, scale }: FeatureEncoder): ColumnBins[] {
	return bins.map((column, place) => {
		const part = layout[place]!;
		if (part.kind !== "scaled" || (part.cycles === undefined && !part.isLogarithmic)) return column;
		return { ...column, edges: column.edges.map((edge) => leastCodeFrom(edge, part, scale)) };
	});
}

/** Returns the smallest float32 code that participants put at or above an edge. */
function leastCodeFrom(edge: number, part: ScaledInputs, scale: Features["scale"]): number {
	const held = (position: number) => Math.fround(scaled(position, part.bounds, scale));
	const isAbove = (code: number) => held(positionOf(part, code)) >= held(edge);
	const [low, high] = part.bounds.map((bound) => Math.fround(codeAt(part, bound)));
	return findLeastFloat32(low!, high!, isAbove);
}

/** Returns the smallest float32 from `low` on that passes, or `high`, by bisection. */
export function findLeastFloat32(low: number, high: number, passes: (code: number) => boolean): number {
	if (passes(low)) return low;
	for (;;) {
		const middle = Math.fround((low + high) / 2);
		if (!(middle > low && middle < high)) return high;
		if (passes(middle)) high = middle;
		else low = middle;
	}
}
