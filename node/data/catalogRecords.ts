/** Loads the datasets bundled in data/ for sweeps, testnets, benchmarks and tests. */
import { join } from "node:path";
import { AlthingError } from "../../crypto/error.ts";
import { catalog } from "../../src/data/catalog.ts";
import { collectRecords } from "../../src/data/collect.ts";
import type { Dataset } from "../../src/data/dataset.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { uninterruptedUntilEnding } from "../../src/uninterrupted.ts";
import { locateShipped } from "../installation.ts";
import { closingAfter, openLocation } from "./sources/openLocation.ts";

export const SHIPPED_FOLDER = locateShipped("data");

const LIMITS = { engineThreads: 1, engineMemoryMiB: 256, batchMemoryMiB: 0 };

/**
 * Loads a bundled dataset as unscaled codes. Use `prepare` to encode it.
 * @param folder path of the package's data folder
 * @param effective a schema that is derived from the dataset's own
 * @throws AlthingError `data.unknown_dataset`, or a read error
 */
export async function loadCatalogDataset(
	name: string,
	folder: string,
	effective?: DatasetSchema,
): Promise<Dataset> {
	const found = catalog.get(name);
	if (found === undefined) {
		throw new AlthingError(
			"data.unknown_dataset",
			`There is no bundled dataset "${name}". Choose one of: ${[...catalog.keys()].join(", ")}.`,
			{ name },
		);
	}
	const { files, description } = found;
	return await loadRecords(join(folder, files[0]), effective ?? description);
}

/**
 * Loads all records of a file as float32 codes for simulated training.
 * @throws AlthingError `data.*`
 */
export async function loadRecords(path: string, description: DatasetSchema): Promise<Dataset> {
	// A forecast's thread is terminated when its caller leaves, which DuckDB does not survive.
	const records = await uninterruptedUntilEnding((ending) =>
		closingAfter(openLocation({ kind: "file", path }, description, LIMITS), (source) =>
			collectRecords(source, description, ending),
		),
	);

	return {
		...records,
		features: new Float32Array(records.features),
		labels: new Float32Array(records.labels),
	};
}
