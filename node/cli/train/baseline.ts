/**
 * Compares a classifier with the majority-class baseline, using only already charged noisy metrics and the
 * model itself.
 */
import { randomInt } from "node:crypto";
import { featureComputation } from "../../../src/data/derivation/modelInputs.ts";
import { type FeatureColumn, wordsOf } from "../../../src/data/features/featureColumns.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import type { Interval } from "../../../src/jobs/results/digits.ts";
import { Z_95 } from "../../../src/learning/measures/shares.ts";
import { HELD_OUT_FRACTION } from "../../../src/techniques/training/local/localData.ts";
import type { RpcClient } from "../../rpc/client.ts";
import type { Shares } from "./trainingJob.ts";

const MAX_PROBES = 500;
/** Keeps the request below its size limit. */
const MAX_PROBE_CELLS = 4000;
const MIN_PROBES = 100;

/**
 * Compares a model's noisy accuracy and its 95% interval with the majority-class baseline.
 * @param counts the noisy count of each class
 * @returns the majority class's share, two standard errors of the difference, and a warning unless the model
 *   leads by that margin
 */
export function againstMajority(
	accuracy: number,
	[low, high]: Interval,
	counts: readonly number[],
	{ sizeEpsilon }: Shares,
): { readonly majorityAccuracy: number; readonly margin: number; readonly warning?: string } {
	const rows = Math.max(
		1,
		counts.reduce((sum, count) => sum + count, 0),
	);
	const majorityAccuracy = Math.min(
		1,
		Math.max(1 / counts.length, counts.reduce((a, b) => Math.max(a, b)) / rows),
	);
	const heldOutRows = HELD_OUT_FRACTION * rows;
	const noise = Math.max(accuracy - low, high - accuracy) / Z_95;
	const variance =
		noise ** 2 + (majorityAccuracy * (1 - majorityAccuracy)) / heldOutRows + 2 / (sizeEpsilon * rows) ** 2;
	const margin = Math.min(1, 2 * Math.sqrt(variance));
	if (accuracy > majorityAccuracy + margin) return { majorityAccuracy, margin };
	const percent = (share: number): number => Math.round(100 * share);
	const verdict = accuracy <= majorityAccuracy ? "The model is" : "Within the noise, the model is";
	return {
		majorityAccuracy,
		margin,
		warning: `${verdict} no better than predicting the majority class: ${percent(accuracy)} % against ${percent(majorityAccuracy)} %. More records, fewer columns, tighter bounds or a larger epsilon may help.`,
	};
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
	if (probes < MIN_PROBES) return undefined;
	const rows = Array.from({ length: probes }, () =>
		schema.derivation === undefined
			? columns.map(randomCell)
			: Object.fromEntries(columns.map((column) => [column.name, randomCell(column)])),
	);
	const { classes = [] } = await client.call("model.predict", { job, rows });
	if (new Set(classes).size !== 1) return undefined;
	return `The model is no better than predicting the majority class: it predicts "${classes[0]}" for each of ${probes} random inputs.`;
}

function randomCell(column: FeatureColumn): string | number {
	const pick = <Value>(values: readonly Value[]): Value => values[randomInt(values.length)]!;
	switch (column.kind) {
		case "number":
			return column.bounds[0] + (randomInt(101) / 100) * (column.bounds[1] - column.bounds[0]);
		case "date":
			return pick(column.bounds);
		case "category":
			return pick(column.values);
		case "yes-no":
			return pick([wordsOf(column).yes[0]!, wordsOf(column).no[0]!]);
		default:
			return "";
	}
}
