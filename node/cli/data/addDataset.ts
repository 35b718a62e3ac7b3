/** Registers a dataset from the command line. */
import { setTimeout } from "node:timers/promises";
import type { JsonObject } from "../../api/common.ts";
import type { DatasetDetail } from "../../api/data/datasets.ts";
import type { RpcClient } from "../../rpc/client.ts";
import type { ParamsOf } from "../../rpc/methods/index.ts";

const POLL_MS = 250;

/**
 * Resolves `--schema` to a catalog name or the contents of a schema file.
 * @throws AlthingError as `readSchemaFile`
 */
export async function namedSchema(option: string): Promise<string | JsonObject> {
	if (!/[/\\]|\.(ya?ml|json)$/i.test(option)) return option;
	const { readSchemaFile } = await import("./schemaFile.ts");
	return (await readSchemaFile(option)).written;
}

/**
 * Registers a dataset and resolves when the node has read its records.
 * @param onLong called if the node continues reading in the background
 */
export async function addDataset(
	node: RpcClient,
	request: ParamsOf<"data.add">,
	onLong: () => void = () => undefined,
): Promise<DatasetDetail> {
	let added = await node.call("data.add", request);
	if (added.reading) onLong();
	while (added.reading) {
		await setTimeout(POLL_MS);
		added = await node.call("data.show", { name: request.name });
	}
	return added;
}
