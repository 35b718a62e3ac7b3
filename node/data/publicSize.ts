/**
 * The public size of a dataset. Exact counts at two points in time would reveal whether a record was added,
 * so everything that leaves the node, including refusals, uses a rounded or declared size. If the schema names a
 * person, sizes and capacity count persons, because one person can change the number of rows by any amount.
 */

import { AlthingError } from "../../crypto/error.ts";
import type { BlankSizes } from "../../src/data/blankRecords.ts";
import { roundedCount, roundingUnit } from "../../src/data/roundedCount.ts";
import { MAX_COUNTED_TRAINING_ROWS } from "../../src/data/split/splitSurvey.ts";
import { HELD_OUT_FRACTION } from "../../src/techniques/training/local/localData.ts";
import type { RegisteredDataset } from "./registered.ts";

type Sizes = Pick<RegisteredDataset, "trainingRows" | "heldOutRows">;
type Counted = Sizes & Pick<RegisteredDataset, "capacity" | "split" | "persons" | "deliveries">;

/** Returns the exact number of privacy units in each part: persons, or else rows. */
export function exactSizes({ trainingRows, heldOutRows, persons }: Counted): Sizes {
	return { trainingRows: persons?.training ?? trainingRows, heldOutRows: persons?.heldOut ?? heldOutRows };
}

/** A dataset that was too large to count occurrences declares a size above that limit, so its kind of split is public. */
function trainingRowsOf(dataset: Counted): number {
	const { trainingRows } = exactSizes(dataset);
	return dataset.split?.startsWith("cells/")
		? Math.max(trainingRows, MAX_COUNTED_TRAINING_ROWS + 1)
		: trainingRows;
}

/**
 * Returns the deliveries whose public sizes add up to the dataset's. Returning persons would count several times, so
 * their number is rounded instead, unless a capacity hides it.
 */
function summands({ deliveries, persons }: Counted): Counted["deliveries"] {
	const mayReturn = persons !== undefined && deliveries?.some(({ isDisjoint }) => !isDisjoint);
	return mayReturn && deliveries?.every(({ capacity }) => capacity === undefined) ? undefined : deliveries;
}

/** Returns the declared capacity, or else the true sizes rounded up. */
export function publicSizes(dataset: Counted): Sizes {
	const deliveries = summands(dataset);
	if (deliveries !== undefined) {
		const total = (part: keyof Sizes) => deliveries.reduce((sum, one) => sum + one.publicSizes[part], 0);
		return { trainingRows: total("trainingRows"), heldOutRows: total("heldOutRows") };
	}
	const { capacity } = dataset;
	const { heldOutRows } = exactSizes(dataset);
	if (capacity === undefined)
		return { trainingRows: roundedCount(trainingRowsOf(dataset)), heldOutRows: roundedCount(heldOutRows) };
	const heldOut = Math.floor(HELD_OUT_FRACTION * capacity);
	return { trainingRows: capacity - heldOut, heldOutRows: heldOut };
}

/**
 * Returns the sizes to which the work on a cohort is padded: the whole dataset's, rounded up. A capacity can be far too
 * large to rehearse, and does not hide the running time of any other job either.
 */
export function paddedSizes(dataset: Counted): BlankSizes {
	const [exact, stated] = [exactSizes(dataset), publicSizes(dataset)];
	const sizeOf = (part: keyof Sizes) => {
		const units = Math.min(roundedCount(exact[part]), stated[part]);
		return dataset.persons === undefined
			? { rows: units }
			: { rows: Math.max(units, roundedCount(dataset[part])), persons: units };
	};
	return { train: sizeOf("trainingRows"), heldOut: sizeOf("heldOutRows") };
}

/** Returns a dataset as job admission sees it (`OwnRecords`): with its public sizes in place of the exact ones. */
export function withPublicSizes<Dataset extends Counted>(
	dataset: Dataset,
): Dataset & { readonly publicRows?: number } {
	const sizes = publicSizes(dataset);
	if (dataset.persons === undefined) return { ...dataset, ...sizes };
	return {
		publicRows: roundedCount(dataset.trainingRows + dataset.heldOutRows),
		...dataset,
		...sizes,
		persons: { training: sizes.trainingRows, heldOut: sizes.heldOutRows },
	};
}

/**
 * Returns the smallest record count that rounds to a dataset's public size, or its declared capacity. The
 * result is as public as that size.
 */
export function minPublicSize(dataset: Counted): number {
	const fewest = (rounded: number) => Math.max(0, rounded - roundingUnit(rounded - 1) + 1);
	const parts = summands(dataset) ?? [{ capacity: dataset.capacity, publicSizes: publicSizes(dataset) }];
	return parts
		.map(
			({ capacity, publicSizes: sizes }) =>
				capacity ?? fewest(sizes.trainingRows) + fewest(sizes.heldOutRows),
		)
		.reduce((sum, size) => sum + size);
}

/** @throws AlthingError `data.over_capacity`, with exact counts for the operator only */
export function requireCapacity(dataset: Counted, what: "dataset" | "delivery" = "dataset"): void {
	const { capacity, persons } = dataset;
	if (capacity === undefined) return;
	const { heldOutRows, ...units } = exactSizes(dataset);
	const rows = units.trainingRows + heldOutRows;
	const trainingRows = trainingRowsOf(dataset);
	const declared = publicSizes({ trainingRows, heldOutRows, capacity });
	if (rows <= capacity && trainingRows <= declared.trainingRows) return;
	// A refused registration keeps no split key, so the advice must hold however the next attempt splits the records.
	const enough = roundedCount(Math.max(rows, trainingRows) / (1 - HELD_OUT_FRACTION));
	throw new AlthingError(
		"data.over_capacity",
		`The ${what} has ${rows} ${persons ? "persons" : "records"}, and a random split chose ${trainingRows} of them for training. A capacity of ${capacity} allows only ${declared.trainingRows} for training and ${capacity} in total. To fit any split, set a capacity of ${enough} or more.`,
		{ capacity },
	);
}
