/** Reads a table of `npm run bench -- untuned`, and divides it among four participants. */
import { existsSync, readFileSync } from "node:fs";
import { type Dataset, gather } from "../../src/data/dataset.ts";
import { FeatureEncoder, scaledLabel } from "../../src/data/features/featureEncoder.ts";
import { roundedCount } from "../../src/data/roundedCount.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import type { SplitDataset } from "../../src/data/split/partition.ts";
import type { Participation } from "../../src/jobs/participation.ts";

export interface Table {
	readonly schema: DatasetSchema;
	readonly train: Dataset;
	readonly test: Dataset;
	/** The test set in the columns' own units, as tree models read it. */
	readonly unscaled: { readonly codes: readonly number[]; readonly labels: Float32Array };
}

const WHO = { participants: 4, corruption: 1, minimumSurvivors: 3 };

export function participationIn({ train, test }: Table): Participation {
	return { ...WHO, largestSize: roundedCount((train.rows + test.rows) / WHO.participants) };
}

export function sitesOf({ train, test }: Table): SplitDataset[] {
	return Array.from({ length: WHO.participants }, (_, site) => ({
		train: rowsOf(train, (row) => row % WHO.participants === site),
		heldOut: rowsOf(test, () => false),
	}));
}

export function rSquared(predictions: ArrayLike<number>, labels: Float32Array): number {
	const mean = labels.reduce((sum, label) => sum + label, 0) / labels.length;
	const squaresAround = (center: (row: number) => number) =>
		labels.reduce((sum, label, row) => sum + (label - center(row)) ** 2, 0);
	return 1 - squaresAround((row) => predictions[row]!) / squaresAround(() => mean);
}

function rowsOf(dataset: Dataset, isKept: (row: number) => boolean): Dataset {
	return gather(dataset, Int32Array.from(dataset.labels.keys()).filter(isKept));
}

export function readTable(path: string): Table {
	if (!existsSync(path))
		throw new Error(`${path} is missing. Write it with bench/training/untunedTables.py.`);
	const stored: { schema: DatasetSchema; rows: (number | null)[][]; labels: number[] } = JSON.parse(
		readFileSync(path, "utf8"),
	);
	const { schema, rows } = stored;
	const { label } = schema;
	const encoder = new FeatureEncoder(schema.features);
	const features = new Float32Array(rows.length * encoder.width);
	for (const [row, codes] of rows.entries())
		for (const [column, code] of codes.entries())
			encoder.write(column, code ?? Number.NaN, features, row * encoder.width);
	const labels = Float32Array.from(stored.labels, (value) =>
		label.kind === "number" ? scaledLabel(value, label.bounds, encoder.scale) : value,
	);
	const all = { features, labels, rows: rows.length, columns: encoder.inputs, labelNames: [] };
	const cut = Math.floor((4 * rows.length) / 5);
	const unscaled = {
		codes: rows.slice(cut).flatMap((codes) => codes.map((code) => code ?? Number.NaN)),
		labels: Float32Array.from(stored.labels.slice(cut)),
	};
	return { schema, train: rowsOf(all, (row) => row < cut), test: rowsOf(all, (row) => row >= cut), unscaled };
}
