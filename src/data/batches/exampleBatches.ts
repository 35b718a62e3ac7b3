/** DP-SGD batches from a dataset in memory. An example is a person if the dataset is grouped by person, or else a row. */

import { currentRecorder } from "../../privacy/mechanisms/recording.ts";
import { type Dataset, gather } from "../dataset.ts";
import { boundedRows } from "../persons/boundedRows.ts";
import { personCount } from "../persons/drawRows.ts";
import type { Rows } from "./plannedBatches.ts";
import { poissonSample } from "./poissonSampling.ts";

/** Returns the ascending indices of a Poisson sample of the examples. The replay audit keys its coins by example. */
export function sampleExamples(records: Rows, samplingProbability: number): Int32Array {
	return (
		currentRecorder()?.sample(records, samplingProbability, records.personStarts) ??
		poissonSample(personCount(records), samplingProbability)
	);
}

/** Returns the rows of the given examples. A person has at most `rowsPerPerson` of them, drawn anew on every call. */
export function batchOfExamples(dataset: Dataset, examples: Int32Array, rowsPerPerson: number): Dataset {
	return dataset.personStarts === undefined
		? gather(dataset, examples)
		: boundedRows(dataset, examples, rowsPerPerson);
}
