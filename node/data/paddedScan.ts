/** Hides how long a private query takes on the records, which depends on how many of them meet its conditions. */
import { paddedToEstimate } from "#src/privacy/kernel/padding.ts";
import type { QueryRelease } from "#src/techniques/queries/release.ts";
import type { QuerySpec } from "#src/techniques/queries/spec.ts";
import { processorClock } from "../workers/processorClock.ts";
import { paddedSizes } from "./publicSize.ts";
import type { RegisteredDataset } from "./registered.ts";

/** Processor times that cover a node's scan of a text file in which every row matches. */
const OPENING_MS = 85;
const ROW_MS = 1e-3;
const GROUPED_ROW_MS = 5e-3;
const SKIPPED_CELL_MS = 5e-5;
const USED_CELL_MS = 5e-4;
const USED_COLUMN_MS = 5;
/** The columns that an ordinary query uses, including those of its conditions. */
const FEW_COLUMNS = 3;

/** Runs work that answers a question, and settles at a time that follows from it and from the dataset's rounded size. */
export function padScan<Result>(
	dataset: RegisteredDataset,
	spec: QuerySpec | QueryRelease,
	work: () => Promise<Result>,
): Promise<Result> {
	return processorClock.hide(() => paddedToEstimate(estimateAnswerMs(dataset, spec), work));
}

function estimateAnswerMs(dataset: RegisteredDataset, spec: QuerySpec | QueryRelease): number {
	const { train, heldOut } = paddedSizes(dataset);
	const { length: columns } = dataset.columns;
	const rowMs = ROW_MS + SKIPPED_CELL_MS * columns + (dataset.persons === undefined ? 0 : GROUPED_ROW_MS);
	const passMs = (used: number) =>
		OPENING_MS + USED_COLUMN_MS * used + (train.rows + heldOut.rows) * (rowMs + USED_CELL_MS * used);

	// A release loads every column, and then makes one pass for each query.
	if ("queries" in spec) return passMs(columns) + spec.queries.length * passMs(FEW_COLUMNS);
	return passMs(FEW_COLUMNS + ("columns" in spec ? spec.columns.length : 0));
}
