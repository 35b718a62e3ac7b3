/** Determines the cell formats of a prediction input file, which need not be registered. */
import { resolve } from "node:path";
import { hasCode } from "../../../crypto/error.ts";
import { registeredSchemaOf } from "../../../src/data/derivation/effectiveSchema.ts";
import type { ColumnFormat, StatedFormats } from "../../../src/data/features/columnFormat.ts";
import { caseless } from "../../../src/data/features/text.ts";
import { overriding } from "../../../src/data/formats/statedFormats.ts";
import { type DatasetSchema, datasetSchemaShape } from "../../../src/data/schema.ts";
import { isSameShape } from "../../../src/jobs/keys/describedRecords.ts";
import type { DatasetDetail } from "../../api/data/datasets.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { type FormatFlags, statedByFlags } from "../data/formatOptions.ts";

/**
 * Returns the formats from the flags, falling back to those stated when the job's dataset was registered.
 * Detected formats apply only to the registered file itself.
 * @param schema the model's schema
 */
export async function predictionFormats(
	node: RpcClient,
	{ job, schema }: { readonly job: string; readonly schema: DatasetSchema },
	path: string,
	flags: FormatFlags,
): Promise<StatedFormats> {
	const given = await statedByFlags(flags);
	const dataset = await datasetOf(node, job);
	if (
		dataset === undefined ||
		!isSameShape(datasetSchemaShape.parse(dataset.records), registeredSchemaOf(schema))
	)
		return given;
	const { formats: stated = {}, ...common } = dataset.stated ?? {};
	const found = dataset.path === resolve(path) ? dataset.formats : undefined;
	const columns: [string, ColumnFormat][] =
		found?.map(({ column, ...format }) => [column, format]) ?? Object.entries(stated);
	const label = schema.label.kind === "none" ? undefined : caseless(schema.label.column);
	// A derived feature may read the label's column. `withRows` drops the formats that such a model does not need.
	const isRead = (column: string) => schema.derivation !== undefined || caseless(column) !== label;
	const formats = Object.fromEntries(columns.filter(([column]) => isRead(column)));
	return overriding({ ...common, formats }, given);
}

/** Returns the job's dataset, or undefined if this node has the model but not the dataset. */
export async function datasetOf(node: RpcClient, job: string): Promise<DatasetDetail | undefined> {
	try {
		const { spec } = await node.call("job.show", { job });
		const name = (spec.data as { set?: string } | undefined)?.set;
		return name === undefined ? undefined : await node.call("data.show", { name });
	} catch (error) {
		if (hasCode(error, "job.not_found") || hasCode(error, "data.not_found")) return undefined;
		throw error;
	}
}
