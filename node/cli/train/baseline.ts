/** Judges a trained model against its baseline, using only already charged noisy metrics and the model itself. */

import { randomInt } from "node:crypto";
import { featureComputation } from "#src/data/derivation/modelInputs.ts";
import { bucketName } from "#src/data/features/bucketName.ts";
import { BUCKETS } from "#src/data/features/buckets.ts";
import { isEmbedded } from "#src/data/features/embeddedColumns.ts";
import { dayBounds, type FeatureColumn, wordsOf } from "#src/data/features/featureColumns.ts";
import { fromSignedLog, signedLog } from "#src/data/features/logarithm.ts";
import { timestampText } from "#src/data/features/timestamps.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import type { ShownMetrics } from "#src/techniques/training/evaluation/metricText.ts";
import { hasManyClasses, verdictsOn } from "#src/techniques/training/evaluation/qualityText.ts";
import type { RpcClient } from "../../rpc/client.ts";

const MAX_PROBES = 500;
/** Keeps the request below its size limit. */
const MAX_PROBE_CELLS = 4000;
const MIN_PROBES = 100;
/** A model whose risks vary by less than this factor is as good as constant. */
const MIN_RISK_RATIO = 1.5;

/**
 * Returns the warnings about a model's quality.
 * @param metrics of the final evaluation. The model is probed too if they are basic or too noisy, or if it has many
 *   classes and no AUC above chance
 */
export async function qualityWarnings(
	client: RpcClient,
	metrics: ShownMetrics & { readonly job: string },
	schema: DatasetSchema,
	hasNoise = true,
): Promise<string[]> {
	const isJudged = metrics.testRecords !== undefined && !metrics.tooNoisy;
	const verdicts = verdictsOn(metrics, schema.label, hasNoise);
	// A useful model of a rare class may never predict it.
	const mayRank = !hasManyClasses(schema.label) || (metrics.aucInterval?.[0] ?? 0) > 0.5;
	if (schema.label.kind !== "class" || (isJudged && mayRank)) return verdicts;
	const constant = await constantWarning(client, metrics.job, schema);
	return constant === undefined ? verdicts : [constant, ...verdicts];
}

/**
 * Returns a warning if the model predicts one class for random inputs across the whole schema. Such a model
 * can still beat the majority baseline on the test set if many identical records fall into it together. Reads
 * no record.
 */
export async function constantWarning(
	client: RpcClient,
	job: string,
	schema: DatasetSchema,
): Promise<string | undefined> {
	const { inputs: columns } = featureComputation(schema);
	const probes = Math.min(MAX_PROBES, Math.floor(MAX_PROBE_CELLS / columns.length));
	// Random cells cannot stand for texts or images.
	if (probes < MIN_PROBES || columns.some(isEmbedded)) return undefined;
	const rows = Array.from({ length: probes }, () =>
		schema.derivation === undefined
			? columns.map(randomCell)
			: Object.fromEntries(columns.map((column) => [column.name, randomCell(column)])),
	);
	const { classes = [], outputs = [] } = await client.call("model.predict", { job, rows, accept: true });
	if (new Set(classes).size !== 1) return undefined;

	const finding = `predicts "${classes[0]}" for each of ${probes} random inputs`;
	const doubts = outputs.map((all) => 1 - Math.max(...all));
	return Math.max(...doubts) > MIN_RISK_RATIO * Math.min(...doubts)
		? `The model ${finding}, but its probabilities vary, so it may still rank records well. An organization that has records can get its AUC from \`althing model evaluate\`.`
		: `The model is no better than predicting the majority class: it ${finding}.`;
}

function randomCell(column: FeatureColumn): string | number {
	const pick = <Value>(values: readonly Value[]): Value => values[randomInt(values.length)]!;
	switch (column.kind) {
		case "number": {
			const share = randomInt(101) / 100;
			if (column.spacing === undefined)
				return column.bounds[0] + share * (column.bounds[1] - column.bounds[0]);
			const [low, high] = column.bounds.map(signedLog) as [number, number];
			return Math.round(fromSignedLog(low + share * (high - low)));
		}
		case "date":
			return pick(column.bounds);
		case "timestamp": {
			const [first, last] = dayBounds(column);
			return timestampText(randomInt(first, last + 1) + randomInt(24) / 24);
		}
		case "category":
			return column.codes ? bucketName(randomInt(BUCKETS)) : pick(column.values);
		case "yes-no":
			return pick([wordsOf(column).yes[0]!, wordsOf(column).no[0]!]);
		default:
			return "";
	}
}
