/** The edges and names of the cells of columnGrids.ts. The command line shows them without loading the readers of records. */
import { DATE_EDGES, NUMBER_EDGES } from "./measuredBounds.ts";

/** Gaussian noise alone lifts a bucket above this many standard errors in one column of 18. */
export const FILLED_BUCKET = 4.2;

export const EDGES = { magnitudes: NUMBER_EDGES, years: DATE_EDGES } as const;
export const ZERO_CELL = NUMBER_EDGES.indexOf(0);

/** Names a run of cells, such as `64 to 128` or `2024`. */
export function cellsText(grid: keyof typeof EDGES, first: number, last: number): string {
	const edges = EDGES[grid];
	const [from, to] =
		grid === "years"
			? [first, last].map((cell) => new Date(edges[cell]! * 86_400_000).getUTCFullYear())
			: [edges[first]!, last === ZERO_CELL ? 0 : edges[last + 1]!].map((edge) =>
					Math.abs(edge) < 1 ? Number(edge.toPrecision(2)) : edge,
				);
	return from === to ? `${from}` : `${from} to ${to}`;
}
