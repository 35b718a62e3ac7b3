/**
 * Canaries for membership inference. The auditor includes each canary with probability 1/2, trains through
 * the same code path as for real records, and then guesses which ones were included.
 */
import { AlthingError } from "#crypto/error.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import type { Dataset } from "../../data/dataset.ts";

/**
 * Records, or a number of Dirac canaries. A Dirac canary is a record or person whose vector in a sum has one coordinate
 * to itself, and is 0 elsewhere (Nasr et al. 2023).
 */
export type Canaries = readonly ExampleCanary[] | number;

/** An ordinary record, whose gradient the trainer computes and clips. */
export interface ExampleCanary {
	readonly features: Float32Array;
	readonly label: number;
}

/**
 * Returns copies of real records with a wrong class. Only memorization explains a model that fits them.
 * @param count capped at the number of records
 * @throws AlthingError `audit.unsupported` for records without classes
 */
export function mislabelledCanaries(dataset: Dataset, count: number): ExampleCanary[] {
	const classes = dataset.labelNames.length;
	if (classes < 2) {
		throw new AlthingError("audit.unsupported", "Mislabeled canaries require a dataset with a class label.");
	}
	const width = dataset.columns.length;
	const used = Math.min(count, dataset.rows);
	return Array.from({ length: used }, (_, i) => {
		const row = Math.floor((i * dataset.rows) / used);
		return {
			features: dataset.features.slice(row * width, (row + 1) * width),
			label: (dataset.labels[row]! + 1) % classes,
		};
	});
}

/** Draws one fair coin per canary from the system CSPRNG. */
export function tossCoins(count: number): boolean[] {
	return Array.from(randomBytes(count), (byte) => (byte & 1) === 1);
}

/** Returns the records followed by the canaries. In a dataset of persons, each canary is one more. */
export function appendCanaries(records: Dataset, canaries: readonly ExampleCanary[]): Dataset {
	const { columns, labelNames, personStarts } = records;
	const rows = records.rows + canaries.length;
	const features = new Float32Array(rows * columns.length);
	const labels = new Float32Array(rows);
	features.set(records.features);
	labels.set(records.labels);
	for (const [i, canary] of canaries.entries()) {
		features.set(canary.features, (records.rows + i) * columns.length);
		labels[records.rows + i] = canary.label;
	}

	const ends = canaries.map((_, i) => records.rows + i + 1);
	const persons = personStarts && { personStarts: Uint32Array.from([...personStarts, ...ends]) };
	return { columns, labelNames, rows, features, labels, ...persons };
}

/** Returns `units` persons with `rowsEach` rows of zeros, in the columns of a dataset. */
export function blankUnits({ columns, labelNames }: Dataset, units: number, rowsEach = 1): Dataset {
	const rows = units * rowsEach;
	return {
		columns,
		labelNames,
		rows,
		features: new Float32Array(rows * columns.length),
		labels: new Float32Array(rows),
		personStarts: Uint32Array.from({ length: units + 1 }, (_, unit) => unit * rowsEach),
	};
}
