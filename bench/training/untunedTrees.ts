/** The tree models of `npm run bench -- untuned`. */
import { trainTrees } from "../../src/analysis/simulation/trees.ts";
import { checkAnyJob, resolveSpecification } from "../../src/catalog/specification.ts";
import type { ResolvedTreeJob } from "../../src/techniques/trees/job/treeJob.ts";
import { predict } from "../../src/techniques/trees/model/treeModel.ts";
import { participationIn, rSquared, sitesOf, type Table } from "./untunedTable.ts";

/** Returns one row for each epsilon, of which 0 means no privacy. */
export function comparedTrees(table: Table, kind: string, epsilons: readonly number[]) {
	const reference = scoreOf(table, kind, { mechanism: "none" });
	return epsilons.map((epsilon) => {
		const score = epsilon === 0 ? reference : scoreOf(table, kind, { epsilon });
		const records = table.train.rows + table.test.rows;
		return { records, epsilon, "no noise": reference, untuned: score, "% kept": (100 * score) / reference };
	});
}

function scoreOf(table: Table, kind: string, privacy: object): number {
	const { schema, unscaled } = table;
	const job = { name: "untuned", data: { set: schema.name }, model: { kind }, privacy };
	const spec = resolveSpecification(checkAnyJob(job), schema) as ResolvedTreeJob;
	const { model } = trainTrees(spec, sitesOf(table), participationIn(table));
	const predictions = predict(model, unscaled.codes);
	if (model.task === "regression") return rSquared(predictions, unscaled.labels);
	const outputs = model.intercept.length;
	const classAt = (row: number) => {
		const shares = predictions.subarray(row * outputs, (row + 1) * outputs);
		return outputs === 1 ? Number(shares[0]! > 0.5) : shares.indexOf(Math.max(...shares));
	};
	return unscaled.labels.filter((label, row) => label === classAt(row)).length / unscaled.labels.length;
}
