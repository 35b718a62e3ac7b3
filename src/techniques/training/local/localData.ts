/**
 * An organization's records for a job, encoded for the model and split into a training set and a test set.
 */
import type { SplitDataset } from "#src/data/split/partition.ts";

export type LocalData = SplitDataset;

/** The fraction of a participant's records in the test set. */
export const HELD_OUT_FRACTION = 0.2;
