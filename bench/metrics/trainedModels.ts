/** Trains a model among three organizations, and runs its final evaluation on any test sets, with the node's own code. */
import { packRing, unpackedSum } from "../../crypto/masking/ringPacking.ts";
import { trainNetwork } from "../../src/analysis/simulation/networks.ts";
import { trainTrees } from "../../src/analysis/simulation/trees.ts";
import { checkAnyJob, resolveSpecification } from "../../src/catalog/specification.ts";
import { asProposed } from "../../src/catalog/techniques.ts";
import type { Dataset } from "../../src/data/dataset.ts";
import type { SplitDataset } from "../../src/data/split/partition.ts";
import type { Participation } from "../../src/jobs/participation.ts";
import { unitOf } from "../../src/learning/formats/describedRecords.ts";
import { createTrainer } from "../../src/learning/trainer.ts";
import { TREE_KINDS } from "../../src/learning/treeKinds.ts";
import { Noise } from "../../src/privacy/kernel/noise.ts";
import type { FillWords } from "../../src/privacy/samplers/randomWords.ts";
import {
	finalContribution,
	tallyContribution,
} from "../../src/techniques/training/evaluation/finalContribution.ts";
import {
	type FinalEvaluationPlan,
	finalRing,
	releasedMetrics,
} from "../../src/techniques/training/evaluation/finalEvaluation.ts";
import type { RoundMetrics } from "../../src/techniques/training/evaluation/metrics.ts";
import type { ResolvedJobSpec } from "../../src/techniques/training/job/jobSpec.ts";
import { LocalTrainer } from "../../src/techniques/training/local/contribution.ts";
import { INITIAL_LOCAL_STATE } from "../../src/techniques/training/local/localState.ts";
import { planTraining } from "../../src/techniques/training/plan/plan.ts";
import { networkOutputs } from "../../src/techniques/training/quality/networkOutputs.ts";
import { centreOf, networkTally, publicCentre } from "../../src/techniques/training/quality/networkTally.ts";
import { encodeGlobalState } from "../../src/techniques/training/release/globalState.ts";
import { evaluated } from "../../src/techniques/training/workerTasks.ts";
import { tableOf } from "../../src/techniques/trees/job/table.ts";
import type { ResolvedTreeJob } from "../../src/techniques/trees/job/treeJob.ts";
import { predict } from "../../src/techniques/trees/model/treeModel.ts";
import { TreeParticipant } from "../../src/techniques/trees/rounds/treeParticipant.ts";
import { planTrees } from "../../src/techniques/trees/rounds/treePlan.ts";
import { Contributor } from "../../src/techniques/trees/rounds/treeRound.ts";
import { decodeTreeState } from "../../src/techniques/trees/state/treeState.ts";
import type { Records } from "./populations.ts";

export const PARTICIPANTS = 3;
export const MODEL_KINDS = ["additive", "linear", "multilayer_perceptron", ...TREE_KINDS] as const;
export type ModelKind = (typeof MODEL_KINDS)[number];
type FinalMetrics = "full" | "basic";

export interface Training {
	readonly kind: ModelKind;
	readonly schema: Records["schema"];
	/** 0 for no noise. */
	readonly epsilon: number;
	/** Further keys of the job. */
	readonly keys?: { readonly training: object; readonly privacy: object };
	readonly sites: readonly SplitDataset[];
	/** The source of the evaluations' noise, and of all noise of a tree model. */
	readonly words: FillWords;
}

export interface TrainedModel {
	/** For a regression, the typical label over which its final evaluation measures gains. */
	readonly centre: number;
	/** Returns outputs laid out as in `Predictions`. */
	predict(records: Records): Promise<Float64Array>;
	/** Runs the job's final evaluation on one test set for each participant. */
	evaluate(finalMetrics: FinalMetrics, testSets: readonly Dataset[]): Promise<RoundMetrics>;
	/** Ends the job as a node does, on the training's own test sets. @throws AlthingError `training.constant_label` */
	finish(): Promise<void>;
	dispose(): Promise<void>;
}

const BEACON = new Uint8Array(32).fill(1);

export async function trainModel(training: Training): Promise<TrainedModel> {
	const largestSize = Math.max(...training.sites.map(({ train, heldOut }) => train.rows + heldOut.rows));
	const who = { participants: PARTICIPANTS, corruption: 0, minimumSurvivors: PARTICIPANTS, largestSize };
	const isOfTrees = TREE_KINDS.some((kind) => kind === training.kind);
	return isOfTrees ? trainTreeModel(training, who) : await trainNetworkModel(training, who);
}

/** Returns the job that a file with only a model and an epsilon gives, without a learning curve. */
function writeJob({ kind, schema, epsilon, keys }: Training, finalMetrics: FinalMetrics): unknown {
	const linear = schema.label.kind === "class" ? "softmax_regression" : "linear_regression";
	const job = {
		name: "metrics",
		data: { set: schema.name },
		model: {
			kind: kind === "linear" ? linear : kind,
			...(kind === "multilayer_perceptron" && { hidden: [16] }),
		},
		training: { finalEvaluationShare: 1, finalMetrics, ...keys?.training },
		privacy:
			epsilon === 0
				? { mechanism: "none" }
				: { epsilon, ...keys?.privacy, ...(schema.person && { unit: "person" }) },
	};
	return resolveSpecification(asProposed(checkAnyJob(job)), schema);
}

function addVectors(plan: FinalEvaluationPlan, vectors: readonly Uint32Array[]) {
	const { length, modulusBits } = finalRing(plan);
	const packed = vectors.map((vector) => packRing(vector, modulusBits));
	return { sum: unpackedSum({ packed }, modulusBits, length), survivors: vectors.length };
}

function trainTreeModel(training: Training, who: Participation): TrainedModel {
	const { sites, words } = training;
	const planJob = (finalMetrics: FinalMetrics) => {
		const spec = writeJob(training, finalMetrics) as ResolvedTreeJob;
		return { table: tableOf(spec), plan: planTrees(spec, who) };
	};
	const jobs = { full: planJob("full"), basic: planJob("basic") };
	const trained = trainTrees(jobs.full.table.spec, sites, who, BEACON, words);
	const state = decodeTreeState(trained.state);
	const { factor, offset } = unitOf(training.schema) ?? { factor: 1, offset: 0 };
	const centre = factor * state.output.centre + offset;
	return {
		centre,
		predict: async ({ raw }) => predict(trained.model, raw.features),
		async evaluate(finalMetrics, testSets) {
			const { table, plan } = jobs[finalMetrics];
			const round = table.spec.training.rounds;
			const vectors = testSets.map((heldOut) => {
				const sums = new TreeParticipant(table, { train: heldOut, heldOut }).sums(round, state);
				return new Contributor(table, plan).contribute(round, sums, words).vector;
			});
			return releasedMetrics(plan.final!, addVectors(plan.final!, vectors), training.schema, centre);
		},
		// The simulation of the training has included the final evaluation.
		finish: async () => {},
		dispose: async () => {},
	};
}

async function trainNetworkModel(training: Training, who: Participation): Promise<TrainedModel> {
	const { sites, schema, words } = training;
	const planJob = (finalMetrics: FinalMetrics) => {
		const spec = writeJob(training, finalMetrics) as ResolvedJobSpec;
		return { spec, plan: planTraining(spec, who) };
	};
	const jobs = { full: planJob("full"), basic: planJob("basic") };
	const trainer = await createTrainer({ model: jobs.full.plan.model });
	const { state } = await trainNetwork({ ...jobs.full, trainer }, sites, BEACON);

	const contribute = async (finalMetrics: FinalMetrics, heldOut: Dataset) => {
		const { spec, plan } = jobs[finalMetrics];
		const site = { spec, plan, trainer, data: { train: heldOut, heldOut } };
		const noise = new Noise(words);
		if (finalMetrics === "full")
			return tallyContribution(
				spec.privacy,
				plan.final!,
				await networkTally(site, state, INITIAL_LOCAL_STATE),
				noise,
			);
		const evaluation = await new LocalTrainer(site).evaluate(spec.training.rounds, state);
		return finalContribution(spec.privacy, plan.final!, evaluation, noise, plan.lossBound);
	};
	const outputs = networkOutputs(jobs.full.spec, trainer, state.parameters);
	return {
		centre: (await centreOf(publicCentre(jobs.full.spec, state), outputs)) as number,
		predict: ({ prepared }) => outputs(prepared.features),
		async evaluate(finalMetrics, testSets) {
			const { spec, plan } = jobs[finalMetrics];
			const vectors: Uint32Array[] = [];
			for (const heldOut of testSets) vectors.push(await contribute(finalMetrics, heldOut));
			const centre = publicCentre(spec, state);
			const known = typeof centre === "number" ? centre : undefined;
			return releasedMetrics(plan.final!, addVectors(plan.final!, vectors), schema, known);
		},
		async finish() {
			const vectors: Uint32Array[] = [];
			for (const { heldOut } of sites) vectors.push(await contribute("full", heldOut));
			evaluated(jobs.full, encodeGlobalState(state), addVectors(jobs.full.plan.final!, vectors));
		},
		dispose: () => trainer.dispose(),
	};
}
