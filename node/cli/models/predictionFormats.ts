/** Determines the mapping and the cell formats of a prediction input file, which need not be registered. */
import { resolve } from "node:path";
import { AlthingError, hasCode } from "../../../crypto/error.ts";
import { registeredSchemaOf } from "../../../src/data/derivation/effectiveSchema.ts";
import type { ColumnFormat, StatedFormats } from "../../../src/data/features/columnFormat.ts";
import { caseless } from "../../../src/data/features/text.ts";
import { overriding } from "../../../src/data/formats/statedFormats.ts";
import { withFileNames } from "../../../src/data/mapping/fileFormats.ts";
import { fileNamer, type Mapping, mappingShape } from "../../../src/data/mapping/keys.ts";
import { type DatasetSchema, datasetSchemaShape } from "../../../src/data/schema.ts";
import { isSameShape } from "../../../src/jobs/keys/describedRecords.ts";
import type { DatasetDetail } from "../../api/data/datasets.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { type InputFlags, statedByFlags } from "../data/formatOptions.ts";
import { readMappingFile } from "../data/mappingFile.ts";
import type { RowsOptions } from "../data/tableFile.ts";

/**
 * Returns the mapping and the formats from the flags, falling back to those with which the job's dataset was
 * registered. Detected formats apply only to the registered file itself.
 * @param schema the model's schema
 * @param warn receives a notice if the dataset's mapping is applied to another file
 * @throws AlthingError `usage.invalid`, or as `readMappingFile`
 */
export async function predictionFormats(
	node: RpcClient,
	{ job, schema }: { readonly job: string; readonly schema: DatasetSchema },
	path: string,
	flags: InputFlags,
	warn: (warning: string) => void,
): Promise<Pick<RowsOptions, "stated" | "mapping" | "isRegistered" | "trainedOn">> {
	const given = await statedByFlags(flags);
	const registered = registeredSchemaOf(schema);
	const { dataset, createdAt = "" } = await trainingOf(node, job);
	// A dataset that was registered again after the job may be read in other units than the model knows.
	const trainedOn = dataset?.durations && dataset.addedAt <= createdAt ? dataset.durations : [];
	if (typeof flags.mapping === "string") {
		const mapping = await readMappingFile(flags.mapping, registered, { path, stated: given, warn });
		return { stated: withFileNames(given, mapping), trainedOn, mapping };
	}
	// The formats of a mapped dataset describe files in the organization's own terms.
	if (dataset === undefined || (dataset.mapped && flags.mapping === false))
		return { stated: given, trainedOn };
	const hasSameSchema = isSameShape(datasetSchemaShape.parse(dataset.records), registered);
	const mapping = mappingOf(dataset, hasSameSchema);
	if (!hasSameSchema) return { stated: given, trainedOn };
	const isRegistered = dataset.path === resolve(path);
	if (convertsFile(dataset) && !isRegistered)
		warn(
			`The file is read through the mapping of dataset ${dataset.name}. If it already has the schema's names, units and codes, pass --no-mapping.`,
		);
	return {
		stated: overriding(
			registeredFormats(dataset, schema, isRegistered, mapping),
			withFileNames(given, mapping),
		),
		mapping,
		isRegistered,
		trainedOn,
	};
}

/** Whether a dataset's mapping does more than leave columns out. One that the caller may not read is assumed to. */
export function convertsFile({
	mapped,
	mapping,
}: Partial<Pick<DatasetDetail, "mapped" | "mapping">>): boolean {
	const onlyIgnores = Object.keys(mapping ?? {}).join() === "ignore" && Array.isArray(mapping?.ignore);
	return Boolean(mapped) && !onlyIgnores;
}

/** Without the mapping, a file in other units but with the schema's names would be misread in silence. */
function mappingOf({ name, mapped, mapping }: DatasetDetail, hasSameSchema: boolean): Mapping | undefined {
	if (!mapped) return undefined;
	if (mapping !== undefined && hasSameSchema) return mappingShape.parse(mapping);
	const obstacle = hasSameSchema ? "that only the operator can read" : "to another schema than the model's";
	throw new AlthingError(
		"usage.invalid",
		`Dataset ${name} has a mapping ${obstacle}. Pass --mapping FILE, or --no-mapping if your file has the schema's names, units and codes.`,
	);
}

function registeredFormats(
	dataset: DatasetDetail,
	schema: DatasetSchema,
	isRegistered: boolean,
	mapping: Mapping | undefined,
): StatedFormats {
	const { formats: stated = {}, encoding, layout, ...common } = dataset.stated ?? {};
	const found = isRegistered ? dataset.formats : undefined;
	const columns: [string, ColumnFormat][] =
		found?.map(({ column, ...format }) => [column, format]) ?? Object.entries(stated);
	const label = schema.label.kind === "none" ? undefined : caseless(fileNamer(mapping)(schema.label.column));
	// A derived feature may read the label's column. `withRows` drops the formats that such a model does not need.
	const isRead = (column: string) => schema.derivation !== undefined || caseless(column) !== label;
	const formats = Object.fromEntries(columns.filter(([column]) => isRead(column)));
	// Another program may have written another file, whose columns the dataset's layout would shift.
	return { ...common, ...(isRegistered && { encoding, layout }), formats };
}

/** Returns the job's dataset, or undefined if this node has the model but not the dataset. */
export async function datasetOf(node: RpcClient, job: string): Promise<DatasetDetail | undefined> {
	return (await trainingOf(node, job)).dataset;
}

async function trainingOf(
	node: RpcClient,
	job: string,
): Promise<{ readonly dataset?: DatasetDetail; readonly createdAt?: string }> {
	try {
		const { spec, createdAt } = await node.call("job.show", { job });
		const name = (spec.data as { set?: string } | undefined)?.set;
		return name === undefined ? {} : { dataset: await node.call("data.show", { name }), createdAt };
	} catch (error) {
		if (hasCode(error, "job.not_found") || hasCode(error, "data.not_found")) return {};
		throw error;
	}
}
