/** Compares jobs that state only a model kind and an epsilon with scikit-learn, and with DP-SGD at fixed settings. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { trainNetwork } from "../../src/analysis/simulation/networks.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { createTrainer } from "../../src/learning/trainer.ts";
import { TREE_KINDS } from "../../src/learning/treeKinds.ts";
import { checkJobSpec, resolveJobSpec } from "../../src/techniques/training/job/jobSpec.ts";
import { planTraining } from "../../src/techniques/training/plan/plan.ts";
import type { Bench, Cell } from "../bench.ts";
import { participationIn, readTable, rSquared, sitesOf, type Table } from "./untunedTable.ts";
import { comparedTrees } from "./untunedTrees.ts";

type Options = { folder: string; tables: string; models: string; epsilons: readonly number[] };
type Family = "linear" | "perceptron";
type References = Record<string, Record<Family, number> & { readonly unseen: boolean }>;

const FAMILIES = ["linear", "perceptron"] as const;

export const untuned: Bench<Options> = {
	name: "untuned",
	summary: "accuracy without tuning on 20 tables, compared with scikit-learn and plain DP-SGD",
	options: {
		folder: {
			description: "where bench/training/untunedTables.py wrote the tables",
			default: "reports/untuned",
		},
		tables: { description: "comma-separated names, or all", default: "all" },
		models: { description: "the model kinds", default: "all", choices: ["all", ...FAMILIES, ...TREE_KINDS] },
		epsilons: { description: "0 for no privacy", default: [2] },
	},
	libraries: [],
	notes: [
		"Scores are accuracy or R² on a fifth of the records, from one run. Four participants share the rest, noise is calibrated for three survivors and one colluder, and delta is 1e-6.",
		"Bounds are loose: zero and the next power of ten. The unseen tables played no part in choosing the defaults.",
		"scikit-learn fits the pooled, standardized columns without privacy. Perceptrons have 32 tanh units.",
		"Plain DP-SGD takes 100 full batches with learning rate 1 and clipping norm 1.",
		"Tree models are compared with the same job without noise.",
	],
	async run({ folder, tables, models, epsilons }) {
		const stored = readFileSync(join(import.meta.dirname, "untunedReferences.json"), "utf8");
		const references: References = JSON.parse(stored);
		const names = tables === "all" ? Object.keys(references) : tables.split(",");
		const results = [];
		for (const family of FAMILIES.filter((one) => models === "all" || models === one)) {
			const rows: Record<string, Cell>[] = [];
			for (const name of names) {
				const table = readTable(join(folder, `${name}.json`));
				const { unseen, [family]: reference } = references[name]!;
				for (const epsilon of epsilons)
					rows.push({
						table: name,
						unseen: unseen ? "yes" : "no",
						...(await compared(table, family, epsilon, reference)),
					});
			}
			results.push({ title: family === "linear" ? "Linear models" : "Perceptrons", rows });
		}
		for (const kind of TREE_KINDS.filter((one) => models === "all" || models === one)) {
			const rows = names.flatMap((name) =>
				comparedTrees(readTable(join(folder, `${name}.json`)), kind, epsilons).map((row) => ({
					table: name,
					unseen: references[name]!.unseen ? "yes" : "no",
					...row,
				})),
			);
			results.push({ title: kind === "boosted_trees" ? "Boosted trees" : "Explainable boosting", rows });
		}
		return results;
	},
};

async function compared(table: Table, family: Family, epsilon: number, reference: number) {
	const { schema, train, test } = table;
	const model = { kind: family === "linear" ? linearKind(schema) : "multilayer_perceptron" };
	const score = await scoreOf(table, { model, privacy: epsilon === 0 ? { mechanism: "none" } : { epsilon } });
	const plain = {
		model,
		training: { rounds: 100, expectedBatch: train.rows },
		privacy: { epsilon, samplingRate: 1 },
	};
	return {
		records: train.rows + test.rows,
		inputs: train.columns.length,
		epsilon,
		"scikit-learn": reference,
		untuned: score,
		"% kept": (100 * score) / reference,
		"plain DP-SGD": epsilon === 0 ? "" : await scoreOf(table, plain),
	};
}

function linearKind({ label }: DatasetSchema): string {
	if (label.kind !== "class") return "linear_regression";
	return label.classes.length === 2 ? "logistic_regression" : "softmax_regression";
}

/** Trains with the node's own plan, clipping and noise. */
async function scoreOf(table: Table, keys: object): Promise<number> {
	const { schema, test } = table;
	const data = { set: schema.name, description: schema };
	const spec = resolveJobSpec(
		checkJobSpec({ name: "untuned", technique: "federated_learning", data, ...keys }),
	);
	const plan = planTraining(spec, participationIn(table));
	const trainer = await createTrainer({ model: plan.model });
	try {
		const { state } = await trainNetwork({ spec, plan, trainer }, sitesOf(table), new Uint8Array(32));
		if (schema.label.kind !== "class")
			return rSquared(await trainer.predict(state.parameters, test.features), test.labels);
		return (await trainer.evaluate(state.parameters, test, 1)).correct / test.rows;
	} finally {
		await trainer.dispose();
	}
}
