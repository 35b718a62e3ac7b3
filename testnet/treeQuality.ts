/**
 * Evaluates a tree model on the global test set, against the same job trained on pooled records without
 * privacy.
 */

import { cellOf } from "../node/models/cells.ts";
import { namedPredictions } from "../node/models/rows.ts";
import { trainTrees } from "../src/analysis/simulation/trees.ts";
import type { Dataset } from "../src/data/dataset.ts";
import { gather } from "../src/data/dataset.ts";
import { columnsOf } from "../src/data/features/featureColumns.ts";
import { widthOf } from "../src/learning/measures/predictions.ts";
import { computeAuc } from "../src/learning/performance/localMeasures.ts";
import type { TreeJob } from "../src/techniques/trees/job/treeJob.ts";
import { predict } from "../src/techniques/trees/model/treeModel.ts";
import type { Daemon } from "./daemon.ts";
import type { DataSlices } from "./dataSlices.ts";
import { LOSS_BOUND, type Quality } from "./pooledBaseline.ts";

/** The number of cells that fit in one RPC call. */
const CELLS_A_CALL = 30_000;

/** Queries the private model through `model.predict`, as a user would. */
export async function treeQuality(
	{ client }: Daemon,
	job: string,
	spec: TreeJob,
	{ description, test, testCodes, pooled }: DataSlices,
): Promise<{ parameters: number; privateModel: Quality; pooledModel: Quality }> {
	const columns = columnsOf(description.features);
	const rows = Array.from({ length: test.rows }, (_, row) =>
		columns.map((column, i) => cellOf(column, testCodes[row * columns.length + i]!)),
	);
	const perCall = Math.floor(CELLS_A_CALL / columns.length);
	const answers: number[][] = [];
	for (let first = 0; first < rows.length; first += perCall) {
		const { outputs } = await client.call("model.predict", { job, rows: rows.slice(first, first + perCall) });
		answers.push(...outputs);
	}
	const { parameterCount } = await client.call("model.show", { job });
	const { model } = trainTrees(
		{
			...spec,
			data: { ...spec.data, description, maximumRecordsPerSite: pooled.rows },
			privacy: { mechanism: "none", samplingRate: 1 },
			selection: undefined,
			aggregation: { phaseTimeoutMs: spec.aggregation.phaseTimeoutMs },
		},
		[{ train: pooled, heldOut: gather(pooled, new Int32Array()) }],
	);
	return {
		parameters: parameterCount,
		privateModel: judged(answers, test),
		pooledModel: judged(namedPredictions(predict(model, testCodes), test.rows, description).outputs, test),
	};
}

/** @param probabilities each record's class probabilities */
function judged(
	probabilities: readonly (readonly number[])[],
	{ labels, labelNames, rows }: Dataset,
): Quality {
	const right = probabilities.filter((all, row) => all.indexOf(Math.max(...all)) === labels[row]);
	const losses = probabilities.map((all, row) => Math.min(LOSS_BOUND, -Math.log(all[labels[row]!]!)));
	const { length: classes } = labelNames;
	const outputs = probabilities.flatMap((all) => all.slice(-widthOf({ classes })));
	return {
		accuracy: right.length / rows,
		loss: losses.reduce((sum, loss) => sum + loss) / rows,
		auc: computeAuc({ classes, outputs, labels }),
	};
}
