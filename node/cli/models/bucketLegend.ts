/**
 * Names the buckets of a model card on the terminal. The card itself is shared, and the names are read from the records
 * without noise, so it has none of them.
 */
import { bucketOfText } from "#src/data/features/buckets.ts";
import { nameUnnamedCategory, shortenUnnamed } from "#src/data/features/codeNames.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { shortList } from "#src/data/shortList.ts";
import type { ModelDetail } from "../../api/jobs/models.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { printable } from "../common/text.ts";
import { datasetOf } from "./predictionFormats.ts";

const MAX_LISTED = 30;
const FIGURES_TIMEOUT_MS = 120_000;

/**
 * Lists only the buckets that the model's card or figures show. Returns no lines if there are none, or for a role that
 * may not see the names.
 */
export async function bucketLegend(node: RpcClient, { job, records, card }: ModelDetail): Promise<string[]> {
	const schema = records as unknown as DatasetSchema | undefined;
	const columns = (schema ? columnsOf(schema.features) : []).flatMap((column) =>
		column.kind === "category" && (column.hashed || column.codes) ? column : [],
	);
	if (columns.length === 0) return [];

	const { bucketLabels = [] } = (await datasetOf(node, job)) ?? {};
	if (bucketLabels.length === 0) return [];

	const { figures } = await node.call("job.figures", { job }, { timeoutMs: FIGURES_TIMEOUT_MS });
	const outputs = [card, ...figures.map(({ svg }) => svg)].join("\n");
	const isShown = (label: string) => outputs.includes(label) || outputs.includes(shortenUnnamed(label));
	const lines = columns.flatMap(({ name, hashed, values }) => {
		const names = bucketLabels
			.filter(({ column }) => column === name)
			.filter(({ bucket }) =>
				hashed
					? values.includes(bucket) || isShown(bucket)
					: isShown(nameUnnamedCategory(bucketOfText(bucket))),
			)
			.map(({ bucket, text }) =>
				hashed ? `${bucket} (${text})` : `${nameUnnamedCategory(bucketOfText(bucket))} is ${text}`,
			);
		return names.length === 0 ? [] : printable(`${name}: ${shortList(names, MAX_LISTED)}`);
	});
	return lines.length === 0
		? []
		: [
				"These are this organization's category names for the hashes. They were read without noise, so an export includes them only with --own-names:",
				...lines,
			];
}
