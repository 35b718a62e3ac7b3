/** Generates synthetic records with adjustable class separation. */
import type { Dataset } from "../../data/dataset.ts";
import { columnsOf } from "../../data/features/featureColumns.ts";
import type { DatasetSchema } from "../../data/schema.ts";
import { seededRandomForTests } from "../../data/testnetPartition.ts";
import { syntheticRecords } from "../simulation/syntheticRecords.ts";

/**
 * Every class has a prototype, and its records are drawn towards it: numbers by a share of the way, other values by
 * taking the prototype's with that probability. Labels by a linear rule would put most records next to a boundary,
 * where training under noise loses several times what it does on real records.
 * @returns the records for a separation in [0, 1], from classes that are alike to classes that are their prototypes
 * @throws AlthingError `analysis.no_synthetic_records`
 */
export function clusters(description: DatasetSchema, rows: number): (separation: number) => Dataset {
	const scattered = syntheticRecords(description, rows, 1);
	const classes = scattered.labelNames.length;
	const isNumber = columnsOf(description.features).map(({ kind }) => kind === "number");
	const width = isNumber.length;
	const labels = scattered.labels.map((_, row) => row % classes);
	return (separation) => {
		const random = seededRandomForTests(1);
		const features = scattered.features.map((own, at, all) => {
			// The first record of each class.
			const prototype = all[at % (classes * width)]!;
			if (isNumber[at % width] && !Number.isNaN(prototype)) return own + separation * (prototype - own);
			return random() < separation ? prototype : own;
		});
		return { ...scattered, features, labels };
	};
}
