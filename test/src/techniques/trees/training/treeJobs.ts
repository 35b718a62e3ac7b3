import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import type { ResolvedTreeJob } from "#src/techniques/trees/job/treeJob.ts";
import { generatedTable } from "#testnet/simulate/generatedTables.ts";

export const WHO = { participants: 3, corruption: 0, minimumSurvivors: 3 };
export const BEACON = new Uint8Array(32).fill(7);
export const PRIVATE = { mechanism: "distributed_gaussian", epsilon: 4, delta: 1e-6 };

/** Without privacy and of 30 rounds, unless `keys` say otherwise. */
export function treeJob(description: unknown, model: object, keys: object = {}): ResolvedTreeJob {
	const job = { name: "trees", technique: "federated_learning", data: { set: "table", description }, model };
	return resolveSpecification(
		checkAnyJob({ ...job, training: { rounds: 30 }, privacy: { mechanism: "none" }, ...keys }),
	) as ResolvedTreeJob;
}

export function tablesOfEachTask(rows: number) {
	const patients = generatedTable("readmissions", rows);
	const classes = ["a", "b", "c"];
	return {
		binary: patients,
		regression: generatedTable("stays", rows),
		multiclass: {
			description: { ...patients.description, label: { kind: "class" as const, column: "class", classes } },
			records: {
				...patients.records,
				labelNames: classes,
				labels: patients.records.labels.map((label, row) => label + (row % 2)),
			},
		},
	};
}
