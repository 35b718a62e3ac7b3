/** Measures how often a job's reported confidence interval covers the model's true test accuracy. */

import { hashFields } from "../../crypto/primitives/hash.ts";
import { trainNetwork } from "../../src/analysis/simulation/networks.ts";
import { syntheticRecords } from "../../src/analysis/simulation/syntheticRecords.ts";
import { trainTrees } from "../../src/analysis/simulation/trees.ts";
import { checkAnyJob, resolveSpecification } from "../../src/catalog/specification.ts";
import { asProposed } from "../../src/catalog/techniques.ts";
import { type Dataset, gather } from "../../src/data/dataset.ts";
import { datasetSchemaShape, prepare } from "../../src/data/schema.ts";
import type { SplitDataset } from "../../src/data/split/partition.ts";
import type { Participation } from "../../src/jobs/participation.ts";
import { createTrainer, type Trainer } from "../../src/learning/trainer.ts";
import { Noise } from "../../src/privacy/kernel/noise.ts";
import type { FillWords } from "../../src/privacy/samplers/randomWords.ts";
import { finalContribution, finalMetrics } from "../../src/techniques/training/evaluation/finalEvaluation.ts";
import type { RoundMetrics } from "../../src/techniques/training/evaluation/metrics.ts";
import type { ResolvedJobSpec } from "../../src/techniques/training/job/jobSpec.ts";
import { HELD_OUT_FRACTION } from "../../src/techniques/training/local/localData.ts";
import { modelOf, planTraining } from "../../src/techniques/training/plan/plan.ts";
import type { ResolvedTreeJob } from "../../src/techniques/trees/job/treeJob.ts";
import { predict } from "../../src/techniques/trees/model/treeModel.ts";
import { seededWordsForTests } from "../../test/src/privacy/seededWordsForTests.ts";
import type { Bench } from "../bench.ts";

type Options = { runs: readonly number[]; records: readonly number[]; epsilon: readonly number[] };

const DESCRIPTION = datasetSchemaShape.parse({
	name: "synthetic",
	label: { kind: "class", column: "outcome", classes: ["no", "yes"] },
	features: { scale: "symmetric", count: 6, bounds: [-1, 1] },
});
/** The accuracy of the rule that labels the records. */
const CEILING = 0.82;
const SAMPLING_RATE = 0.2;

interface Setting {
	readonly model: "logistic_regression" | "boosted_trees";
	readonly who: Participation;
}

const THREE = { participants: 3, corruption: 0, minimumSurvivors: 3 };
const SETTINGS: readonly Setting[] = [
	{ model: "logistic_regression", who: THREE },
	{ model: "logistic_regression", who: { participants: 1, corruption: 0, minimumSurvivors: 1 } },
	{ model: "boosted_trees", who: THREE },
];

/** A job's reported metrics, together with the model's exact test accuracy. */
interface Outcome {
	readonly reported: RoundMetrics;
	readonly truth: number;
}

export const reportedQuality: Bench<Options> = {
	name: "reported-quality",
	summary: "coverage of a model's reported 95% accuracy interval",
	options: {
		runs: { description: "trainings of each kind, with the seeds 1 to this", default: [100] },
		records: { description: "of all organizations together; a fifth is held out", default: [800] },
		epsilon: { description: "of each job, at delta 1e-6", default: [2] },
	},
	libraries: [],
	notes: [
		"Each training runs 20 rounds through the node's own plan, contribution and release code, in one process.",
		"The seed decides the synthetic records, the initial model and the noise of the final evaluation. The training rounds draw from the system's generator.",
		'"Last round" is the same job without a final evaluation, as older versions ran it: the model shows its last round\'s metric.',
	],
	async run({ runs: [runs = 1], records: [records = 1], epsilon: [epsilon = 1] }) {
		const rows = [];
		for (const setting of SETTINGS) {
			for (const hasFinal of [false, true]) {
				const job = jobOf(setting, records, epsilon);
				const spec = resolveSpecification(
					hasFinal ? asProposed(job, (name) => name !== "full-metrics") : job,
				);
				const outcomes = await outcomesOf(spec, setting.who, records, runs);
				const evaluation = hasFinal ? "final model" : "last round";
				rows.push({
					model: setting.model,
					organizations: setting.who.participants,
					evaluation,
					...summary(outcomes),
				});
			}
		}
		return [{ title: "Reported and true test accuracy", rows }];
	},
};

function jobOf({ model }: Setting, records: number, epsilon: number) {
	const privacy = { mechanism: "distributed_gaussian", epsilon, delta: 1e-6 };
	const expectedBatch = SAMPLING_RATE * (1 - HELD_OUT_FRACTION) * records;
	return checkAnyJob({
		name: "reported-quality",
		technique: "federated_learning",
		data: { set: "synthetic", description: DESCRIPTION },
		model: { kind: model },
		...(model === "boosted_trees"
			? { training: { rounds: 20 }, privacy }
			: {
					training: { rounds: 20, expectedBatch },
					privacy: { ...privacy, samplingRate: SAMPLING_RATE, clippingNorm: 1 },
				}),
	});
}

async function outcomesOf(
	spec: object,
	who: Participation,
	records: number,
	runs: number,
): Promise<Outcome[]> {
	const isTrees = (spec as ResolvedTreeJob).model.kind === "boosted_trees";
	const trainer = isTrees ? undefined : await createTrainer({ model: modelOf(spec as ResolvedJobSpec) });
	const outcomes: Outcome[] = [];
	for (let seed = 1; seed <= runs; seed++) {
		const sites = sitesOf(syntheticRecords(DESCRIPTION, records, CEILING, seed), who.participants);
		const draws = {
			beacon: hashFields("althing/reported-quality/1", seed),
			words: seededWordsForTests(seed),
		};
		outcomes.push(
			trainer === undefined
				? ofTrees(spec as ResolvedTreeJob, who, sites, draws)
				: await ofNetwork({ spec: spec as ResolvedJobSpec, trainer }, who, sites, draws),
		);
	}
	await trainer?.dispose();
	return outcomes;
}

/** Assigns records to the organizations round-robin. The first fifth of the records is the test set. */
function sitesOf(records: Dataset, count: number): SplitDataset[] {
	const rows = Array.from({ length: records.rows }, (_, row) => row);
	const part = (site: number, isHeldOut: boolean) => {
		const own = rows.filter(
			(row) => row % count === site && row < HELD_OUT_FRACTION * records.rows === isHeldOut,
		);
		return prepare(gather(records, Int32Array.from(own)), DESCRIPTION);
	};
	return Array.from({ length: count }, (_, site) => ({
		train: part(site, false),
		heldOut: part(site, true),
	}));
}

type Draws = { readonly beacon: Uint8Array; readonly words: FillWords };

async function ofNetwork(
	{ spec, trainer }: { readonly spec: ResolvedJobSpec; readonly trainer: Trainer },
	who: Participation,
	sites: readonly SplitDataset[],
	{ beacon, words }: Draws,
): Promise<Outcome> {
	const plan = planTraining(spec, who);
	const { state, members, metrics } = await trainNetwork({ spec, plan, trainer }, sites, beacon);
	const exact = [];
	for (const { siteTrainer } of members) exact.push(await siteTrainer.evaluate(spec.training.rounds, state));
	const truth = total(exact.map(({ correct }) => correct)) / total(exact.map(({ examples }) => examples));
	const { final } = plan;
	if (final === undefined) return { reported: metrics, truth };
	const sum = exact
		.map((evaluation) => finalContribution(spec.privacy, final, evaluation, new Noise(words)))
		.reduce((left, right) => left.map((value, i) => value + right[i]!));
	return { reported: finalMetrics(final, { sum, survivors: sites.length }, undefined), truth };
}

/** The schema's bounds are -1 and 1, so prepared features are the raw ones that `predict` takes. */
function ofTrees(
	spec: ResolvedTreeJob,
	who: Participation,
	sites: readonly SplitDataset[],
	{ beacon, words }: Draws,
): Outcome {
	const { model, metrics } = trainTrees(spec, sites, who, beacon, words);
	const right = sites.flatMap(({ heldOut: { features, labels } }) =>
		Array.from(predict(model, features), (probability, row) =>
			Number(Number(probability > 0.5) === labels[row]),
		),
	);
	return { reported: metrics, truth: total(right) / right.length };
}

function summary(outcomes: readonly Outcome[]) {
	const shown = outcomes.filter(({ reported }) => reported.accuracy !== undefined && !reported.tooNoisy);
	const mean = (of: (outcome: Outcome) => number) => total(shown.map(of)) / shown.length;
	const errors = shown.map(({ reported, truth }) => Math.abs(reported.accuracy! - truth));
	const hasIntervals = shown.every(({ reported }) => reported.accuracyLow !== undefined);
	return {
		shown: shown.length,
		"true %": 100 * mean(({ truth }) => truth),
		"mean error, points": (100 * total(errors)) / shown.length,
		"largest error, points": 100 * Math.max(...errors),
		...(hasIntervals && {
			"width, points": 100 * mean(({ reported }) => reported.accuracyHigh! - reported.accuracyLow!),
			"covered %":
				100 *
				mean(({ reported, truth }) =>
					Number(reported.accuracyLow! <= truth && truth <= reported.accuracyHigh!),
				),
		}),
	};
}

function total(values: readonly number[]): number {
	return values.reduce((sum, value) => sum + value, 0);
}
