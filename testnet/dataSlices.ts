/**
 * Partitions a dataset for the testnet: a global test set for the final comparison, and non-IID shares drawn
 * by label from a Dirichlet distribution. A public seed makes the partition the same in every run.
 */
import { writeFile } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { loadCatalogDataset } from "../node/data/catalogRecords.ts";
import { cellOf } from "../node/models/cells.ts";
import { catalog } from "../src/data/catalog.ts";
import { type Dataset, gather } from "../src/data/dataset.ts";
import { columnsOf } from "../src/data/features/featureColumns.ts";
import { type DatasetSchema, prepare } from "../src/data/schema.ts";
import { dirichletPartitionForTestnets, seededRandomForTests } from "../src/data/testnetPartition.ts";

export const DATA_FOLDER = fileURLToPath(new URL("../data", import.meta.url));
/** The fraction of records reserved for the global test set. */
const KEPT_BACK_FRACTION = 0.2;
/** The Dirichlet concentration. At this value, most organizations have few records of some class. */
const CONCENTRATION = 0.5;
/** Enough records for each organization to have both a training set and a test set. */
const MIN_ROWS = 30;
const SEED = 2024;

export interface DataSlices {
	readonly description: DatasetSchema;
	/** The global test set, normalized for the model. No organization holds these records. */
	readonly test: Dataset;
	/** The same records unscaled, [rows, columns]. */
	readonly testCodes: Float32Array;
	/** The union of all organizations' records, normalized for the model. */
	readonly pooled: Dataset;
	/** Each organization's raw records. */
	readonly sites: readonly Dataset[];
}

/** The file that holds one organization's records. */
export interface RecordFile {
	/** The path, relative to the organization's folder. */
	readonly name: string;
	/** The organization's name. By default, it is a fictional one. */
	readonly organization?: string;
	readonly rows: number;
	/** A human-readable summary of the records. */
	readonly summary: string;
	readonly write: (path: string) => Promise<void>;
}

/**
 * Partitions a bundled dataset among the organizations.
 * @throws AlthingError `data.*` if the file is corrupt or has too few records for this many organizations
 */
export async function sliceDataset(name: string, sites: number): Promise<DataSlices> {
	const raw = await loadCatalogDataset(name, DATA_FOLDER);
	const description = catalog.get(name)!.description;
	const order = shuffled(raw.rows);
	const keptBack = Math.round(raw.rows * KEPT_BACK_FRACTION);
	const test = gather(raw, order.slice(0, keptBack));
	const rest = gather(raw, order.slice(keptBack));
	const parts = dealt(rest.labels, sites);
	return {
		description,
		test: prepare(test, description),
		testCodes: test.features,
		pooled: prepare(rest, description),
		sites: parts.map((rows) => gather(rest, rows)),
	};
}

/**
 * Returns each organization's row indices in a non-IID split by label.
 * @throws AlthingError `data.bad_split`
 */
export function dealtByLabel(labels: readonly string[], sites: number): Int32Array[] {
	const places = new Map([...new Set(labels)].map((label, place) => [label, place]));
	return dealt(
		Float32Array.from(labels, (label) => places.get(label)!),
		sites,
	);
}

function dealt(labels: Float32Array, sites: number): Int32Array[] {
	return dirichletPartitionForTestnets({
		labels,
		sites,
		concentration: CONCENTRATION,
		leastRows: Math.min(MIN_ROWS, Math.floor(labels.length / sites / 2)),
		seed: SEED,
	});
}

/** Returns one file per organization, for `althing data add`. */
export function recordFiles({ description, sites }: DataSlices): RecordFile[] {
	return sites.map((slice) => ({
		name: `${description.name}.csv`,
		rows: slice.rows,
		summary: sliceSummary(slice),
		write: (path) => writeFile(path, csvText(slice, description), { mode: 0o600 }),
	}));
}

/** Formats an organization's records as CSV, with category names instead of codes. */
function csvText(slice: Dataset, description: DatasetSchema): string {
	const labelColumn = description.label.kind === "none" ? undefined : description.label.column;
	const columns = columnsOf(description.features);
	const width = slice.columns.length;
	const lines = [[...slice.columns, ...(labelColumn === undefined ? [] : [labelColumn])].join(",")];
	for (let row = 0; row < slice.rows; row++) {
		const label = slice.labels[row]!;
		const cells = columns.map((column, i) => cellOf(column, slice.features[row * width + i]!));
		const named = labelColumn === undefined ? [] : [slice.labelNames[label] ?? String(label)];
		lines.push([...cells, ...named].join(","));
	}
	return `${lines.join("\n")}\n`;
}

function sliceSummary(slice: Dataset): string {
	return valueCounts(Array.from(slice.labels, (label) => slice.labelNames[label] ?? String(label)));
}

/** Summarizes labels as `80 records: 45 x benign, 35 x malignant`, with the most common classes first. */
export function valueCounts(labels: readonly string[]): string {
	const counts = new Map<string, number>();
	for (const name of labels) counts.set(name, (counts.get(name) ?? 0) + 1);
	const commonest = [...counts].sort((a, b) => b[1] - a[1]);
	const shown = commonest.slice(0, 4).map(([name, count]) => `${count} x ${name}`);
	const others = commonest.length - shown.length;
	return `${labels.length} records: ${shown.join(", ")}${others > 0 ? ` and ${others} other classes` : ""}`;
}

function shuffled(rows: number): Int32Array {
	const random = seededRandomForTests(SEED);
	const order = Int32Array.from({ length: rows }, (_, row) => row);
	for (let i = rows - 1; i > 0; i--) {
		const j = Math.floor(random() * (i + 1));
		[order[i], order[j]] = [order[j]!, order[i]!];
	}
	return order;
}
