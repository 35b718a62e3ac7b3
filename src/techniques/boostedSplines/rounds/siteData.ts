/** A participant's records, in the forms that the fit and the test need. */
import type { CodedRecords } from "../../../data/dataset.ts";
import { decodeTime, isEvent } from "../../../data/survivalLabel.ts";
import type { FitSetting, SiteRecords } from "../fit/contract.ts";

/** @param records with their sides and lots, as `collectWithSides` loads them */
export function buildSiteRecords({ task }: FitSetting, records: CodedRecords): SiteRecords {
	const { rows, features, labels, heldOut, lots, personStarts } = records;
	if (heldOut === undefined || lots === undefined) throw new TypeError("The records lack their split.");

	const common = { rows, features, isTest: heldOut, lots, personStarts };
	if (task !== "survival") return { ...common, labels };
	return { ...common, labels: labels.map(decodeTime), events: labels.map((label) => Number(isEvent(label))) };
}

/** The rows of the test set. */
export interface TestRecords {
	/** [rows, columns] */
	readonly features: Float64Array;
	/** As in the dataset. */
	readonly labels: Float64Array;
	readonly personStarts: Uint32Array | undefined;
}

export function selectTestRecords(records: CodedRecords): TestRecords {
	const { heldOut, personStarts } = records;
	const width = records.columns.length;
	const rows: number[] = [];
	const starts = [0];
	for (let unit = 0; unit < (personStarts ? personStarts.length - 1 : records.rows); unit++) {
		const [start, end] = personStarts ? [personStarts[unit]!, personStarts[unit + 1]!] : [unit, unit + 1];
		if (heldOut?.[start] !== 1) continue;
		for (let row = start; row < end; row++) rows.push(row);
		starts.push(rows.length);
	}

	const features = new Float64Array(rows.length * width);
	for (const [at, row] of rows.entries())
		features.set(records.features.subarray(row * width, (row + 1) * width), at * width);
	const labels = Float64Array.from(rows, (row) => records.labels[row]!);
	return { features, labels, personStarts: personStarts && Uint32Array.from(starts) };
}
