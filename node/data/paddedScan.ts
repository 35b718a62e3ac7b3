/** Hides how long a private query, study or tree takes on the records, which depends on how many meet its conditions. */

import { choosesRows } from "#src/data/derivation/effectiveSchema.ts";
import type { Passes } from "#src/jobs/passes.ts";
import { paddedToEstimate } from "#src/privacy/kernel/padding.ts";
import type { QueryRelease } from "#src/techniques/queries/release.ts";
import type { QuerySpec } from "#src/techniques/queries/spec.ts";
import { isStudyPasses } from "#src/techniques/study/passes/question.ts";
import { isHistogramPasses } from "#src/techniques/trees/job/opaque.ts";
import { tableOf } from "#src/techniques/trees/job/table.ts";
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
/** The same for a round on records in memory. A study's value is a cell of its tables, or an element of its sums. */
const STUDY = { roundMs: 20, valueMs: 1e-4, elementMs: 5e-6 };
const TREES = { roundMs: 5, rowMs: 3e-4, cellMs: 3e-5 };

/** Runs work that answers a question, and settles at a time that follows from it and from the dataset's rounded size. */
export function padScan<Result>(
	dataset: RegisteredDataset,
	spec: QuerySpec | QueryRelease,
	work: () => Promise<Result>,
): Promise<Result> {
	return processorClock.hide(() => paddedToEstimate(estimateAnswerMs(dataset, spec), work));
}

/**
 * Like {@link padScan}, for a round of a private study, or of private trees on a cohort or a sample. Other work runs as it is.
 * @param readsSource whether the work reads the dataset's files, and not records in memory
 */
export function padRound<Result>(
	dataset: RegisteredDataset,
	passes: Passes,
	readsSource: boolean,
	work: () => Promise<Result>,
): Promise<Result> {
	const roundMs = estimateRoundMs(dataset, passes);
	if (roundMs === undefined) return work();
	const readingMs = readsSource ? estimatePassMs(dataset, dataset.columns.length) : 0;
	return processorClock.hide(() => paddedToEstimate(roundMs + readingMs, work));
}

function estimateRoundMs(dataset: RegisteredDataset, passes: Passes): number | undefined {
	// An analysis has conditions of its own, and skips rows with missing values, so a study needs no cohort to vary.
	if (isStudyPasses(passes) && passes.spec.privacy.mechanism !== "none") {
		const { valuesPerRow, length } = passes.plan;
		return STUDY.roundMs + countRows(dataset) * (STUDY.valueMs * valuesPerRow + STUDY.elementMs * length);
	}
	if (!isHistogramPasses(passes)) return undefined;
	const { privacy, data } = passes.spec;
	if (privacy.mechanism === "none") return undefined;
	if (privacy.samplingRate === 1 && !choosesRows(data.description)) return undefined;
	const { columns, outputs } = tableOf(passes.spec);
	return TREES.roundMs + countRows(dataset) * outputs * (TREES.rowMs + TREES.cellMs * columns.length);
}

function countRows(dataset: RegisteredDataset): number {
	const { train, heldOut } = paddedSizes(dataset);
	return train.rows + heldOut.rows;
}

function estimatePassMs(dataset: RegisteredDataset, usedColumns: number): number {
	const groupingMs = dataset.persons === undefined ? 0 : GROUPED_ROW_MS;
	const rowMs = ROW_MS + SKIPPED_CELL_MS * dataset.columns.length + groupingMs + USED_CELL_MS * usedColumns;
	return OPENING_MS + USED_COLUMN_MS * usedColumns + countRows(dataset) * rowMs;
}

function estimateAnswerMs(dataset: RegisteredDataset, spec: QuerySpec | QueryRelease): number {
	const passMs = (used: number) => estimatePassMs(dataset, used);

	// A release loads every column, and then makes one pass for each query.
	if ("queries" in spec) return passMs(dataset.columns.length) + spec.queries.length * passMs(FEW_COLUMNS);
	return passMs(FEW_COLUMNS + ("columns" in spec ? spec.columns.length : 0));
}
