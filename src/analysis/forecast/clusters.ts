/** Generates synthetic records with adjustable class separation. */
import type { Dataset } from "../../data/dataset.ts";
import { columnsOf } from "../../data/features/featureColumns.ts";
import type { DatasetSchema } from "../../data/schema.ts";
import { seededRandomForTests } from "../../data/testnetPartition.ts";
import { syntheticRecords } from "../simulation/syntheticRecords.ts";

/**
 * Generates clustered records. Each class has a prototype, and its records are pulled toward it: numbers move
 * a fraction of the distance, and other values take the prototype's value with that probability. Labels from
 * a linear rule would put most records near a boundary, where noisy training loses several times more than it
 * does on real records.
 * @returns a function from a separation in [0, 1] to records; at 0 the classes are indistinguishable, and at
 *   1 they equal their prototypes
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
			// The first record of each class serves as its prototype.
			const prototype = all[at % (classes * width)]!;
			if (isNumber[at % width] && !Number.isNaN(prototype)) return own + separation * (prototype - own);
			return random() < separation ? prototype : own;
		});
		return { ...scattered, features, labels };
	};
}
