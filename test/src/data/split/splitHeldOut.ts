/** Splits simulated records, for tests and benchmarks. */
import { type Dataset, gather } from "#src/data/dataset.ts";
import { heldOutTest, type SplitDataset } from "#src/data/split/partition.ts";

/**
 * Splits simulated records with {@link heldOutTest}. Identical records end up on the same side.
 * @throws AlthingError `data.bad_split`
 */
export function splitHeldOut(dataset: Dataset, key: Uint8Array, heldOutFraction: number): SplitDataset {
	const width = dataset.columns.length;
	const isHeldOut = heldOutTest(key, heldOutFraction, width);
	const train: number[] = [];
	const heldOut: number[] = [];
	for (let row = 0; row < dataset.rows; row++) {
		(isHeldOut(dataset.features, row * width, dataset.labels[row]!) ? heldOut : train).push(row);
	}
	return {
		train: gather(dataset, Int32Array.from(train)),
		heldOut: gather(dataset, Int32Array.from(heldOut)),
	};
}
