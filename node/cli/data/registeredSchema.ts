/** Looks up the schema of a dataset on the node. */
import { hasCode } from "../../../crypto/error.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import type { RpcClient } from "../../rpc/client.ts";

/** Returns a dataset's schema, or undefined if it is not registered on this node. */
export async function registeredSchema(
	client: RpcClient,
	dataset: string,
): Promise<DatasetSchema | undefined> {
	try {
		return (await client.call("data.show", { name: dataset })).records as unknown as DatasetSchema;
	} catch (error) {
		if (hasCode(error, "data.not_found")) return undefined;
		throw error;
	}
}
