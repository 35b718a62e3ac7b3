/**
 * Compares the accuracy of vertical boosted trees with the label holder alone, split logistic regression and
 * XGBoost.
 */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { prepare } from "../../src/data/schema.ts";
import { RandomWords, systemWords } from "../../src/privacy/samplers/randomWords.ts";
import { forward } from "../../src/techniques/vertical/denseNetwork.ts";
import type { OwnPart } from "../../src/techniques/vertical/ownPart.ts";
import { VerticalParty } from "../../src/techniques/vertical/party.ts";
import { boost } from "../../src/techniques/vertical/trees/boosting.ts";
import { noiseSizes, treeNoise } from "../../src/techniques/vertical/trees/noise.ts";
import { planVerticalTrees } from "../../src/techniques/vertical/trees/plan.ts";
import {
	outputsOf,
	type VerticalTreesJob,
	verticalTreesSchema,
} from "../../src/techniques/vertical/trees/specification.ts";
import { planVertical } from "../../src/techniques/vertical/verticalPlan.ts";
import { applyVerticalRelease } from "../../src/techniques/vertical/verticalRelease.ts";
import { verticalJobSchema } from "../../src/techniques/vertical/verticalSpec.ts";
import type { VerticalState } from "../../src/techniques/vertical/verticalState.ts";
import { type Bench, type Cell, cpuSeconds } from "../bench.ts";
import { addVectors, type Columns, DIGEST, evaluate, trainTrees } from "./verticalTreesRounds.ts";
import { dealtTable, TABLES } from "./verticalTreesTables.ts";

type Options = Record<"table" | "python", string> & Record<"epsilon" | "runs" | "rows", readonly number[]>;
type Figures = Record<string, number>;

const WHO = { participants: 3, corruption: 0, minimumSurvivors: 3 };

export const verticalTrees: Bench<Options> = {
	name: "vertical-trees",
	summary: "accuracy of vertical boosted trees among three organizations",
	options: {
		table: { description: "shipped or generated", default: "all", choices: ["all", ...TABLES] },
		epsilon: { description: "at delta 1e-5", default: [1, 2, 8] },
		runs: { description: "each with its own split and noise", default: [5] },
		rows: { description: "of a generated table", default: [10_000] },
		python: { description: "a Python with xgboost, to compare with", default: "" },
	},
	libraries: [],
	notes: [
		"Mean accuracy on a test set of a fifth of the records. The trees use the job file's defaults.",
		"alone: the same trees on the label holder's columns, with all of epsilon. XGBoost has no privacy.",
		"regression: split_logistic_regression, 4 epochs, batch 256, learning rate 2, its parts joined without noise.",
		"CPU seconds: the plan and the trees of all three, without set intersection or network.",
	],
	async run({ table, epsilon: epsilons, runs: [runs = 1], rows: [generated = 0], python }) {
		const rows: Record<string, Cell>[] = [];
		for (const name of table === "all" ? TABLES : [table]) {
			const splits = await Promise.all(
				Array.from({ length: runs }, () => dealtTable(name, generated, new RandomWords())),
			);
			const peers = python === "" ? {} : means(splits.map((split) => xgboost(python, split)));
			const records = trainingRecords(splits[0]!);
			for (const epsilon of epsilons)
				rows.push({
					table: name,
					records,
					epsilon,
					...means(splits.map((split) => trial(split, epsilon))),
					...peers,
				});
		}
		return [{ title: "Test accuracy", rows }];
	},
};

function means(trials: readonly Figures[]): Figures {
	const mean = (key: string) => trials.reduce((sum, figures) => sum + figures[key]!, 0) / trials.length;
	return Object.fromEntries(Object.keys(trials[0]!).map((key) => [key, mean(key)]));
}

function trainingRecords([holder]: readonly Columns[]): number {
	return Math.ceil(0.8 * holder!.dataset.rows);
}

function trial(organizations: readonly Columns[], epsilon: number): Figures {
	const records = trainingRecords(organizations);
	const spec = verticalTreesSchema.parse({
		name: "bench",
		technique: "vertical_learning",
		data: { set: "bench", records, classes: organizations[0]!.dataset.labelNames },
		model: { kind: "boosted_trees" },
		privacy: { mechanism: "site_gaussian", epsilon, delta: 1e-5 },
	});
	const [{ model }, seconds] = cpuSeconds(() => trainTrees(spec, organizations, systemWords));
	const joint = evaluate(model, organizations, records);
	const single = alone(spec, organizations[0]!);
	return {
		trees: joint.accuracy,
		alone: single.accuracy,
		regression: regression(spec, organizations),
		"loss of trees": joint.loss,
		"loss alone": single.loss,
		"CPU seconds": seconds,
	};
}

function alone(spec: VerticalTreesJob, holder: Columns) {
	const { description, dataset } = holder;
	const { records: rows, classes } = spec.data;
	const intercept = Array<number>(outputsOf(classes)).fill(0);
	const targets = {
		labels: new Uint8Array(dataset.labels.subarray(0, rows)),
		noiseProbability: 0,
		intercept,
	};
	const noise = treeNoise(noiseSizes(planVerticalTrees(spec, WHO).noiseMultiplier, spec.model), systemWords);
	const part = boost({ spec, description, codes: { ...dataset, rows }, targets, noise });
	return evaluate({ classes, intercept, parts: [part], absent: 0 }, [holder], rows);
}

/** Trains a regression, which automatically uses the last fifth of the records as its test set. */
function regression(trees: VerticalTreesJob, organizations: readonly Columns[]): number {
	const datasets = organizations.map(({ dataset, description }) => prepare(dataset, description));
	const { rows, labels } = datasets[0]!;
	const spec = verticalJobSchema.parse({
		...trees,
		privacy: { ...trees.privacy, mechanism: "distributed_gaussian" },
		data: { ...trees.data, records: rows },
		model: { kind: "split_logistic_regression" },
		training: { epochs: 4, batch: 256, learningRate: 2 },
	});
	const plan = planVertical(spec, WHO);
	const parties = datasets.map(
		(dataset, i) =>
			new VerticalParty({ spec, plan, dataset, digest: DIGEST, holdsLabels: i === 0, random: randomBytes }),
	);
	let state: VerticalState = { seed: randomBytes(32), activations: [] };
	let parts: OwnPart[] = [];
	for (let round = 0; round < plan.schedule.rounds; round++) {
		const made = parties.map((party, i) => party.contribute(round, state, parts[i]));
		parts = made.map(({ part }) => part);
		const sum = addVectors(made.map(({ vector }) => vector));
		state = applyVerticalRelease({ spec, plan, round, state, sum, survivors: made.length }).state;
	}
	const { cut, schedule } = plan;
	const logits = datasets
		.map(({ columns, features }, i) =>
			forward([columns.length, cut], parts[i]!.bottom, new Float64Array(features), rows),
		)
		.map(({ activations }) => activations.at(-1)!)
		.reduce((sum, own) => sum.map((value, i) => value + own[i]!));
	const right = labels.filter((label, row) => {
		const own = cut === 1 ? [0, logits[row]!] : logits.subarray(row * cut, (row + 1) * cut);
		return row >= schedule.trainRecords && own[label] === Math.max(...own);
	});
	return right.length / schedule.heldOutRecords;
}

function xgboost(python: string, organizations: readonly Columns[]): Figures {
	const input = JSON.stringify({
		records: trainingRecords(organizations),
		labels: [...organizations[0]!.dataset.labels],
		parts: organizations.map(({ dataset }) => [...dataset.features]),
	});
	return JSON.parse(
		execFileSync(python, [join(import.meta.dirname, "verticalTrees.py")], { input, encoding: "utf8" }),
	);
}
