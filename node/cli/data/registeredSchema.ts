/** Looks up the schema of a dataset on the node. */
import { AlthingError, hasCode } from "#crypto/error.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { SchemaRequest } from "../../api/data/offers.ts";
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

/**
 * Returns the schema of a job across the federation. At a member without the dataset, that is the published one.
 * @throws AlthingError `job.unknown_data` or `job.schemas_differ`, as the job's submission would
 */
export async function fetchJobSchema(client: RpcClient, request: SchemaRequest): Promise<DatasetSchema> {
	const own = await registeredSchema(client, request.name);
	if (own !== undefined) return own;
	try {
		return (await client.call("data.schema", request)).records as unknown as DatasetSchema;
	} catch (error) {
		if (!hasCode(error, "data.not_found")) throw error;
		throw new AlthingError("job.unknown_data", error.message, { set: request.name });
	}
}

/**
 * Returns the schema of a dataset whose records a command reads at this organization.
 * @param remedy the advice for a dataset that only other members have
 * @throws AlthingError `data.not_found`
 */
export async function requireOwnSchema(
	client: RpcClient,
	name: string,
	remedy: string,
): Promise<DatasetSchema> {
	try {
		return (await client.call("data.show", { name })).records as unknown as DatasetSchema;
	} catch (error) {
		if (!hasCode(error, "data.not_found")) throw error;
		const { datasets } = await client.call("data.offers", {});
		if (!datasets.some((one) => one.name === name)) throw error;
		throw new AlthingError(error.code, `Only other members have records of dataset ${name}. ${remedy}`, {
			name,
		});
	}
}
