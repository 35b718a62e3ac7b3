/** DP-SGD batches from a dataset in memory. An example is a person if the dataset is grouped by person, or else a row. */
import { currentRecorder } from "../../privacy/mechanisms/recording.ts";
import { type Dataset, gather } from "../dataset.ts";
import { drawRows, personCount } from "../persons/drawRows.ts";
import type { Rows } from "./plannedBatches.ts";
import { poissonSample } from "./poissonSampling.ts";

/** Returns the ascending indices of a Poisson sample of the examples. */
export function sampleExamples(records: Rows, samplingProbability: number): Int32Array {
	return (
		currentRecorder()?.sample(records, samplingProbability, records.personStarts) ??
		poissonSample(personCount(records), samplingProbability)
	);
}

/** Returns the rows of the given examples. A person has at most `rowsPerPerson` of them, drawn anew on every call. */
export function batchOfExamples(dataset: Dataset, examples: Int32Array, rowsPerPerson: number): Dataset {
	const { personStarts } = dataset;
	if (personStarts === undefined) return gather(dataset, examples);
	const rows: number[] = [];
	const starts = new Uint32Array(examples.length + 1);
	for (const [i, person] of examples.entries()) {
		rows.push(...drawRows(personStarts, person, rowsPerPerson));
		starts[i + 1] = rows.length;
	}
	return { ...gather(dataset, Int32Array.from(rows)), personStarts: starts };
}
