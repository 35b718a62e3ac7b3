/** Records of zeros, on which work can be timed without reading a cohort. */
import { sharedFloats } from "./collect.ts";
import type { Dataset } from "./dataset.ts";
import type { SplitDataset } from "./split/partition.ts";

export interface BlankSize {
	readonly rows: number;
	/** Absent unless the rows are grouped by person. At most `rows`. */
	readonly persons?: number | undefined;
}

export type BlankSizes = Readonly<Record<"train" | "heldOut", BlankSize>>;

/** Returns rows of `width` inputs. Persons have equally many. */
export function blankRows(width: number, { rows, persons }: BlankSize): Dataset {
	const startOf = (_: unknown, person: number) => Math.floor((person * rows) / Math.max(1, persons ?? 0));
	return {
		features: sharedFloats(rows * width),
		labels: sharedFloats(rows),
		rows,
		columns: Array.from({ length: width }, String),
		labelNames: [],
		...(persons !== undefined && { personStarts: Uint32Array.from({ length: persons + 1 }, startOf) }),
	};
}

/** Returns records with the columns of a cohort. */
export function blankLike({ train: { columns, labelNames } }: SplitDataset, sizes: BlankSizes): SplitDataset {
	const blank = (size: BlankSize) => ({ ...blankRows(columns.length, size), columns, labelNames });
	return { train: blank(sizes.train), heldOut: blank(sizes.heldOut) };
}
