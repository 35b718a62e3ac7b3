/** Chooses among the mappings of a dataset's deliveries. The dataset's own is that of its first delivery. */
import { renamer } from "../../src/data/mapping/fileSchema.ts";
import type { Mapping } from "../../src/data/mapping/keys.ts";
import { datasetSchemaShape } from "../../src/data/schema.ts";
import type { DatasetDetail } from "../api/data/datasets.ts";

/**
 * Returns the dataset with the mapping through which a file is read, and with its declared formats under that mapping's column
 * names. Any file but the registered one is taken to be written like the latest delivery, as a further delivery would be.
 */
export function withMappingFor(dataset: DatasetDetail, isRegistered: boolean): DatasetDetail {
	const { mapping: first, ...others } = dataset;
	const mappings = dataset.deliveries?.map(({ mapping }) => mapping) ?? [];
	// Either no delivery has a mapping, or the caller may not read them.
	if (mappings.every((mapping) => mapping === undefined)) return dataset;

	const mapping = isRegistered ? first : mappings.at(-1);
	const rename = renamer(datasetSchemaShape.parse(dataset.records), first as Mapping, mapping as Mapping);
	const formats = Object.entries(dataset.stated?.formats ?? {}).map(([name, one]) => [rename(name), one]);
	return {
		...others,
		mapped: mapping !== undefined,
		...(mapping && { mapping }),
		stated: { ...dataset.stated, formats: Object.fromEntries(formats) },
	};
}
