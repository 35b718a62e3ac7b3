/** Hides how long a private query takes on the records, which depends on how many of them meet its conditions. */
import { paddedToEstimate } from "#src/privacy/kernel/padding.ts";
import { processorClock } from "../workers/processorClock.ts";
import { paddedSizes } from "./publicSize.ts";
import type { RegisteredDataset } from "./registered.ts";

/** Typical costs of scanning a text file: opening it, and then each row and each cell. */
const OPENING_MS = 100;
const ROW_MS = 5e-4;
const CELL_MS = 5e-5;

/** Runs work that scans a dataset once, and settles at a time that follows from the dataset's rounded size. */
export function padScan<Result>(dataset: RegisteredDataset, work: () => Promise<Result>): Promise<Result> {
	const { train, heldOut } = paddedSizes(dataset);
	const estimatedMs = OPENING_MS + (train.rows + heldOut.rows) * (ROW_MS + CELL_MS * dataset.columns.length);
	return processorClock.hide(() => paddedToEstimate(estimatedMs, work));
}
