/** Registers a dataset through a client, and waits for the reading. The dashboard uses it too. */
import type { DatasetDetail } from "../api/data/datasets.ts";
import type { RpcClient } from "./client.ts";
import type { ParamsOf } from "./methods/index.ts";

const POLL_MS = 250;

/**
 * Registers a dataset and resolves when the node has read its records.
 * @param onLong called if the node continues reading in the background
 */
export async function addDataset(
	node: Pick<RpcClient, "call">,
	request: ParamsOf<"data.add">,
	onLong: () => void = () => undefined,
): Promise<DatasetDetail> {
	let added = await node.call("data.add", request);
	if (added.reading) onLong();
	while (added.reading) {
		await new Promise((resolve) => setTimeout(resolve, POLL_MS));
		added = await node.call("data.show", { name: request.name });
	}
	return added;
}
