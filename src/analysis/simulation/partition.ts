/** Partitions a public dataset among simulated participants. */
import { AlthingError } from "#crypto/error.ts";
import { seededRandomForTests } from "../../data/testnetPartition.ts";
import { HELD_OUT_FRACTION } from "../../techniques/training/local/localData.ts";

/** Row indices of each participant's records. */
export interface Deal {
	readonly sites: readonly { readonly train: Int32Array; readonly heldOut: Int32Array }[];
	/** The evaluation records, on which no participant trains. */
	readonly test: Int32Array;
}

/** With more test records than this, the standard error of an accuracy is below half a percentage point. */
const MAX_TEST_RECORDS = 10_000;
const MIN_RECORDS_PER_PARTICIPANT = 4;

/** Returns the number of training records left after a node's usual test fraction. */
export function maxTrainingRecords(rows: number): number {
	return Math.floor(rows * (1 - HELD_OUT_FRACTION));
}

/** A permutation of 0 to `rows` - 1, the same for the same seed (Fisher and Yates). */
export function shuffledRows(rows: number, seed: number): Int32Array {
	const random = seededRandomForTests(seed);
	const order = Int32Array.from({ length: rows }, (_, row) => row);
	for (let i = rows - 1; i > 0; i--) {
		const j = Math.floor(random() * (i + 1));
		[order[i], order[j]] = [order[j]!, order[i]!];
	}
	return order;
}

/** @throws AlthingError `analysis.too_few_records` */
export function requirePartitionable(rows: number, trainingRecords: number, sites: number): void {
	const [least, most] = [MIN_RECORDS_PER_PARTICIPANT * sites, maxTrainingRecords(rows)];
	if (trainingRecords >= least && trainingRecords <= most) return;
	throw new AlthingError(
		"analysis.too_few_records",
		`Cannot train on ${trainingRecords} records: ${sites} participants need ${least}, and a dataset of ${rows} has ${most} outside its test set. Change the number of records or participants, or use a larger dataset.`,
		{ rows, trainingRecords, sites },
	);
}

/**
 * Partitions rows at random into equal parts.
 * @param trainingRecords the total over all participants
 * @throws AlthingError `analysis.too_few_records`
 */
export function deal(rows: number, trainingRecords: number, sites: number, seed: number): Deal {
	requirePartitionable(rows, trainingRecords, sites);
	const order = shuffledRows(rows, seed);
	const train = order.subarray(0, trainingRecords);
	const heldOut = order.subarray(trainingRecords, Math.ceil(trainingRecords / (1 - HELD_OUT_FRACTION)));
	const partOf = (all: Int32Array, site: number) =>
		all.subarray(Math.floor((site * all.length) / sites), Math.floor(((site + 1) * all.length) / sites));
	return {
		sites: Array.from({ length: sites }, (_, site) => ({
			train: partOf(train, site),
			heldOut: partOf(heldOut, site),
		})),
		test: order.subarray(trainingRecords, trainingRecords + MAX_TEST_RECORDS),
	};
}
