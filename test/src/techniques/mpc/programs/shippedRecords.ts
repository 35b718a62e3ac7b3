/** Shipped data sets as sites have them, dealt out among so many. */
import { join } from "node:path";
import { loadCatalogDataset } from "#node/data/catalogRecords.ts";
import { catalog } from "#src/data/catalog.ts";
import { gather } from "#src/data/dataset.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { QueryRecords } from "#src/techniques/queries/records.ts";

const FOLDER = join(import.meta.dirname, "../../../../../data");

/** @param rowsPerSite takes an evenly spaced sample of this size for each site; all records by default */
export async function shippedRecords(
	name: string,
	sites: number,
	rowsPerSite?: number,
): Promise<{ readonly description: DatasetSchema; readonly sites: readonly QueryRecords[] }> {
	const { description } = catalog.get(name)!;
	const dataset = await loadCatalogDataset(name, FOLDER);
	const stride = rowsPerSite === undefined ? sites : Math.floor(dataset.rows / rowsPerSite);
	return {
		description,
		sites: Array.from({ length: sites }, (_, site) => ({
			dataset: gather(
				dataset,
				Int32Array.from(
					{ length: rowsPerSite ?? Math.ceil((dataset.rows - site) / sites) },
					(_, i) => site + i * stride,
				),
			),
			label: description.label,
			features: columnsOf(description.features),
		})),
	};
}
