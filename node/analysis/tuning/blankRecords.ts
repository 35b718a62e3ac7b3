/** Records of zeros, on which a trial can be timed without reading a cohort. */
import { sharedFloats } from "../../../src/data/collect.ts";
import type { Dataset } from "../../../src/data/dataset.ts";
import type { SplitDataset } from "../../../src/data/split/partition.ts";
import { publicSizes } from "../../data/publicSize.ts";
import type { RegisteredDataset } from "../../data/registered.ts";

/** Returns records with the columns of a cohort and the size of its whole dataset. */
export function blankLike(cohort: SplitDataset, dataset: RegisteredDataset): SplitDataset {
	const units = publicSizes(dataset);
	return {
		train: blank(cohort.train, dataset.trainingRows, units.trainingRows),
		heldOut: blank(cohort.heldOut, dataset.heldOutRows, units.heldOutRows),
	};
}

/** @param publicSize counts persons if the records have any */
function blank({ columns, labelNames, personStarts }: Dataset, rows: number, publicSize: number): Dataset {
	const persons = Math.min(rows, publicSize);
	const startOf = (_: unknown, person: number) => Math.floor((person * rows) / Math.max(1, persons));
	return {
		features: sharedFloats(rows * columns.length),
		labels: sharedFloats(rows),
		rows,
		columns,
		labelNames,
		...(personStarts && { personStarts: Uint32Array.from({ length: persons + 1 }, startOf) }),
	};
}
