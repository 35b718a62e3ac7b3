/**
 * Compares tree models with XGBoost, interpret, and differentially private regressions and perceptrons on the
 * same records.
 */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { loadCatalogDataset } from "../../node/data/catalogRecords.ts";
import { trainTrees } from "../../src/analysis/simulation/trees.ts";
import { catalog } from "../../src/data/catalog.ts";
import type { Dataset } from "../../src/data/dataset.ts";
import { FeatureEncoder } from "../../src/data/features/featureEncoder.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { checkJobSpec, resolveJobSpec } from "../../src/techniques/training/job/jobSpec.ts";
import { tableOf } from "../../src/techniques/trees/job/table.ts";
import { TREE_KINDS } from "../../src/techniques/trees/job/treeJob.ts";
import { largestStep } from "../../src/techniques/trees/rounds/schedule.ts";
import { trees } from "../../src/techniques/trees/technique.ts";
import {
	accuracyOf,
	type DescribedTable,
	dealt,
	generatedTable,
	isGenerated,
} from "../../testnet/simulate/generatedTables.ts";
import { type Bench, type Cell, cpuSeconds } from "../bench.ts";
import { trainTogether } from "../training/sitesInOneProcess.ts";

type Options = { tables: string; epsilons: readonly number[]; python: string; records: readonly number[] };
type Dealt = ReturnType<typeof dealt>;
type Row = Record<string, Cell>;

const WHO = { participants: 5, corruption: 1, minimumSurvivors: 4 };
const DELTA = 1e-6;
const GENERATED_ROWS = 20_000;
const MAX_RUNS = 8;
const LEARNING_RATES = [0.25, 1, 4, 16];
const SAMPLING_RATE = 0.25;

export const treeAccuracy: Bench<Options> = {
	name: "trees",
	summary: "accuracy and cost of tree models, compared with XGBoost, interpret and neural networks",
	options: {
		tables: {
			description: "comma-separated datasets",
			default: "breast-cancer,digits-8x8,spambase,letter-recognition,readmissions,loans",
		},
		epsilons: { description: "0 for no privacy", default: [0, 1, 2] },
		python: {
			description: "with xgboost, interpret-core and pandas; none to leave them out",
			default: "none",
		},
		records: {
			description: `a table is dealt anew until its runs have had so many, ${MAX_RUNS} times at most`,
			default: [15_000],
		},
	},
	libraries: [],
	notes: [
		"Mean accuracy in percent on a test set of a fifth of the records. There are five participants, noise is calibrated for four survivors and one colluder, and delta is 1e-6.",
		"Models for tables, XGBoost and interpret have their defaults, but for one bag of 1,000 rounds and 10 pairs in interpret without privacy. The last two get the pooled records.",
		`Regression and perceptron (32 units) take 100 rounds at the best of the learning rates ${LEARNING_RATES.join(", ")}; that choice is not charged.`,
		"Costs cover one participant's contribution and a fifth of applying the sum, excluding masking and the network.",
	],
	async run({ tables, epsilons, python, records: [records = 1] }) {
		const [accuracies, costs]: [Row[], Row[]] = [[], []];
		for (const name of tables.split(",")) {
			const table = await tableNamed(name);
			const { description } = table;
			const runs = Array.from(
				{ length: Math.min(MAX_RUNS, Math.ceil(records / table.records.rows)) },
				(_, run) => dealt(table, WHO.participants, 100 + run),
			);
			const peers = python === "none" ? [] : runs.map((run) => byPeers(python, description, run, epsilons));
			for (const [i, epsilon] of epsilons.entries()) {
				const row: Row = { table: name, epsilon: epsilon || "none", runs: runs.length };
				for (const kind of TREE_KINDS) {
					const { accuracy, ...cost } = byTrees(kind, description, runs, epsilon);
					costs.push({ table: name, epsilon: epsilon || "none", kind, ...cost });
					row[kind] = accuracy;
				}
				for (const peer of Object.keys(peers[0]?.[i] ?? {}))
					row[peer] = percent(peers.map((run) => run[i]![peer]!));
				accuracies.push({ ...row, ...(epsilon > 0 ? await byNetworks(description, runs, epsilon) : {}) });
			}
		}
		return [
			{ title: "Accuracy", rows: accuracies },
			{ title: "One round at one participant", rows: costs },
		];
	},
};

async function tableNamed(name: string): Promise<DescribedTable> {
	if (isGenerated(name)) return generatedTable(name, GENERATED_ROWS, 100);
	return { records: await loadCatalogDataset(name, "data"), description: catalog.get(name)!.description };
}

function percent(shares: readonly number[]): number {
	return (100 * shares.reduce((sum, share) => sum + share)) / shares.length;
}

function jobOn(description: DatasetSchema, epsilon: number) {
	const privacy =
		epsilon > 0 ? { mechanism: "distributed_gaussian", epsilon, delta: DELTA } : { mechanism: "none" };
	return { name: "bench", technique: "federated_learning", data: { set: "bench", description }, privacy };
}

function byTrees(kind: string, description: DatasetSchema, runs: readonly Dealt[], epsilon: number) {
	const spec = trees.resolved(
		trees.schema.parse({ ...jobOn(description, epsilon), model: { kind } }),
		undefined,
	);
	const [models, seconds] = cpuSeconds(() => runs.map(({ sites }) => trainTrees(spec, sites, WHO).model));
	return {
		accuracy: percent(models.map((model, run) => accuracyOf(model, runs[run]!.pooled.heldOut))),
		"CPU ms": (1000 * seconds) / (runs.length * WHO.participants * spec.training.rounds),
		"vector KiB": (Uint32Array.BYTES_PER_ELEMENT * largestStep(tableOf(spec)).length) / 1024,
	};
}

async function byNetworks(description: DatasetSchema, runs: readonly Dealt[], epsilon: number): Promise<Row> {
	const job = jobOn(description, epsilon);
	const { rows, labelNames } = runs[0]!.pooled.train;
	const best = async (model: object) => {
		const results: number[] = [];
		for (const serverLearningRate of LEARNING_RATES) {
			const expectedBatch = Math.round(SAMPLING_RATE * rows);
			const training = {
				algorithm: "fedsgd",
				rounds: 100,
				momentum: 0.5,
				evaluateEveryRounds: 100,
				serverLearningRate,
				expectedBatch,
			};
			const spec = resolveJobSpec(
				checkJobSpec({ ...job, model, training, privacy: { ...job.privacy, samplingRate: SAMPLING_RATE } }),
			);
			const shares: number[] = [];
			for (const [run, { sites }] of runs.entries())
				shares.push((await trainTogether(spec, WHO, sites, run)).accuracy);
			results.push(percent(shares));
		}
		return Math.max(...results);
	};
	return {
		regression: await best({ kind: labelNames.length === 2 ? "logistic_regression" : "softmax_regression" }),
		perceptron: await best({ kind: "multilayer_perceptron", hidden: [32] }),
	};
}

/** @returns for each epsilon, accuracies by the name and version of the package */
function byPeers(
	python: string,
	{ features }: DatasetSchema,
	{ pooled }: Dealt,
	epsilons: readonly number[],
): Record<string, number>[] {
	const plain = (part: Dataset) => ({ features: [...part.features], labels: [...part.labels] });
	const columns = new FeatureEncoder(features).layout;
	const input = JSON.stringify({
		columns,
		train: plain(pooled.train),
		heldOut: plain(pooled.heldOut),
		epsilons,
		delta: DELTA,
	});
	return JSON.parse(
		execFileSync(python, [join(import.meta.dirname, "peers.py")], { input, encoding: "utf8" }),
	);
}
