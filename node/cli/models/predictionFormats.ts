/** Determines the mapping and the cell formats of a prediction input file, which need not be registered. */
import { hasCode } from "#crypto/error.ts";
import { registeredSchemaOf } from "#src/data/derivation/effectiveSchema.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { DatasetDetail } from "../../api/data/datasets.ts";
import { chooseInputFormats, type InputFormats } from "../../models/inputFormats.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { type InputFlags, statedByFlags } from "../data/formatOptions.ts";
import { readMappingFile } from "../data/mappingFile.ts";

/**
 * Returns the mapping and the formats from the flags, falling back to those with which the job's dataset was
 * registered.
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
): Promise<InputFormats> {
	const stated = await statedByFlags(flags);
	const mapping =
		typeof flags.mapping === "string"
			? ((await readMappingFile(flags.mapping, registeredSchemaOf(schema), { path, stated, warn })) ?? {})
			: flags.mapping;
	return chooseInputFormats({ schema, ...(await trainingOf(node, job)) }, { path, stated, mapping }, warn);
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
