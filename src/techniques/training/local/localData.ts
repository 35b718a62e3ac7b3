/** An organization's records for a job, as a model takes them: those it trains on, and those held out. */
import type { SplitDataset } from "../../../data/split/partition.ts";

export type LocalData = SplitDataset;

/** Share of a site's records that is held out for evaluation, never trained on. */
export const HELD_OUT_FRACTION = 0.2;
