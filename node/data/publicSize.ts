/**
 * The public size of a dataset. Exact counts at two points in time would reveal whether a record was added,
 * so everything that leaves the node, including refusals, uses a rounded or declared size.
 */

import { AlthingError } from "../../crypto/error.ts";
import { roundedCount, roundingUnit } from "../../src/data/roundedCount.ts";
import { MAX_COUNTED_TRAINING_ROWS } from "../../src/data/split/splitSurvey.ts";
import { HELD_OUT_FRACTION } from "../../src/techniques/training/local/localData.ts";
import type { RegisteredDataset } from "./registered.ts";

type Sizes = Pick<RegisteredDataset, "trainingRows" | "heldOutRows">;

/** A dataset that was too large to count occurrences declares a size above that limit, so its kind of split is public. */
function trainingRowsOf({ trainingRows, split }: Pick<RegisteredDataset, "trainingRows" | "split">): number {
	return split?.startsWith("cells/") ? Math.max(trainingRows, MAX_COUNTED_TRAINING_ROWS + 1) : trainingRows;
}

/** Returns the declared capacity, or else the true sizes rounded up. */
export function publicSizes(dataset: Sizes & Pick<RegisteredDataset, "capacity" | "split">): Sizes {
	const { heldOutRows, capacity } = dataset;
	if (capacity === undefined)
		return { trainingRows: roundedCount(trainingRowsOf(dataset)), heldOutRows: roundedCount(heldOutRows) };
	const heldOut = Math.floor(HELD_OUT_FRACTION * capacity);
	return { trainingRows: capacity - heldOut, heldOutRows: heldOut };
}

/**
 * Returns the smallest record count that rounds to a dataset's public size, or its declared capacity. The
 * result is as public as that size.
 */
export function minPublicSize(dataset: Parameters<typeof publicSizes>[0]): number {
	const fewest = (rounded: number) => Math.max(0, rounded - roundingUnit(rounded - 1) + 1);
	const { trainingRows, heldOutRows } = publicSizes(dataset);
	return dataset.capacity ?? fewest(trainingRows) + fewest(heldOutRows);
}

/** @throws AlthingError `data.over_capacity`, with exact counts for the operator only */
export function requireCapacity(dataset: RegisteredDataset): void {
	const { heldOutRows, capacity } = dataset;
	if (capacity === undefined) return;
	const rows = dataset.trainingRows + heldOutRows;
	const trainingRows = trainingRowsOf(dataset);
	const declared = publicSizes({ trainingRows, heldOutRows, capacity });
	if (rows <= capacity && trainingRows <= declared.trainingRows) return;
	throw new AlthingError(
		"data.over_capacity",
		`The dataset has ${rows} records, ${trainingRows} of them for training, which exceeds a capacity of ${capacity}. Set a capacity of ${roundedCount(Math.max(rows, trainingRows / (1 - HELD_OUT_FRACTION)))} or more.`,
		{ capacity },
	);
}
