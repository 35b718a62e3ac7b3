/** Compares DP-SGD among five organizations with Opacus on the pooled records, and prices the tolerance of faults. */
import assert from "node:assert/strict";
import { trainNetwork } from "../../src/analysis/simulation/networks.ts";
import type { Dataset } from "../../src/data/dataset.ts";
import { prepare } from "../../src/data/schema.ts";
import type { Participation } from "../../src/jobs/participation.ts";
import { createTrainer } from "../../src/learning/trainer.ts";
import {
	checkJobSpec,
	type ResolvedJobSpec,
	resolveJobSpec,
} from "../../src/techniques/training/job/jobSpec.ts";
import { HELD_OUT_FRACTION, type LocalData } from "../../src/techniques/training/local/localData.ts";
import { planTraining } from "../../src/techniques/training/plan/plan.ts";
import { splitShareOf, widestFastSet } from "../../src/techniques/training/plan/trainingPlan.ts";
import { splitHeldOut } from "../../test/src/data/split/splitHeldOut.ts";
import { sliceDataset } from "../../testnet/dataSlices.ts";
import type { Bench, Cell } from "../bench.ts";
import { JOB_OPTIONS, type JobOptions, jobFiles } from "./mnistJob.ts";
import { type Outcome, type Run, trainWithOpacus } from "./mnistOpacus.ts";
import { summarized } from "./mnistSummary.ts";

type Options = JobOptions & { seeds: readonly number[]; python: string };
type Records = { readonly sites: readonly LocalData[]; readonly test: Dataset };

const SITES = 5;
/** What the default charter gives five members. */
const DEFAULT_TOLERANCE = { participants: SITES, corruption: 1, minimumSurvivors: 4 };
const NO_TOLERANCE = { ...DEFAULT_TOLERANCE, minimumSurvivors: SITES };
/** High enough that no record's loss is clipped. */
const LOSS_BOUND = 100;

export const mnist: Bench<Options> = {
	name: "mnist",
	summary: "accuracy of a private CNN among five organizations, compared with Opacus on the pooled records",
	options: {
		...JOB_OPTIONS,
		seeds: { description: "of the initial parameters, from 0 to 255", default: [1, 2, 3, 4, 5, 6, 7, 8] },
		python: { description: "an interpreter with PyTorch and Opacus", default: "python3" },
	},
	libraries: [],
	notes: [
		"The job runs on the testnet's non-IID split. Accuracy is measured without noise on 2,000 records that no organization holds.",
		"The organizations run in one process, with the node's own plan, sampling, clipping, noise and release. Their vectors are added without masks, which gives the same sum. Nobody drops out.",
		"With the default tolerance, the rounds after the first are fast ones, and the noise multiplier is theirs.",
		"Opacus trains on the same records from the same initial parameters, with the same sampling rate, steps, clipping, optimizer and delta. Its PRV accountant calibrates the noise.",
		"The noise multiplier is the standard deviation of all noise on a step's sum, in clipping norms. Althing draws its samples and noise from the system's generator, so its runs do not repeat.",
	],
	async run({ seeds, python, ...options }) {
		const { description, test, sites: shares } = await sliceDataset("mnist10k", SITES);
		const sites = shares.map((share, site) =>
			splitHeldOut(prepare(share, description), new Uint8Array(32).fill(site), HELD_OUT_FRACTION),
		);
		const rows: Record<string, Cell>[] = [];
		let versions = "";
		for (const file of await jobFiles(options)) {
			const spec = resolveJobSpec(checkJobSpec(file), description);
			const comparison = await compared(spec, { sites, test }, seeds, python);
			for (const [system, runs] of Object.entries(comparison.systems))
				rows.push({ epsilon: file.privacy.epsilon, system, ...summarized(runs, comparison.systems.Opacus) });
			versions = comparison.versions;
		}
		const records = sites.reduce((sum, { train }) => sum + train.rows, 0);
		return [{ title: `Test accuracy after training on ${records} records (${versions})`, rows }];
	},
};

async function compared(spec: ResolvedJobSpec, records: Records, seeds: readonly number[], python: string) {
	const runs: Run[] = [];
	const strict: Outcome[] = [];
	const tolerant: Outcome[] = [];
	for (const seed of seeds) {
		const { outcome, ...initial } = await trainWithAlthing(spec, NO_TOLERANCE, records, seed);
		runs.push({ spec, seed, ...initial });
		strict.push(outcome);
		tolerant.push((await trainWithAlthing(spec, DEFAULT_TOLERANCE, records, seed)).outcome);
		console.error(`Althing, seed ${seed}: ${JSON.stringify([outcome, tolerant.at(-1)])}`);
	}
	const train = records.sites.map((site) => site.train as Dataset);
	const { versions, outcomes } = await trainWithOpacus(python, runs, train, records.test);
	console.error(`Opacus: ${JSON.stringify(outcomes)}`);
	return {
		versions,
		systems: {
			Opacus: outcomes,
			"Althing, no tolerance": strict,
			"Althing, default tolerance": tolerant,
		},
	};
}

async function trainWithAlthing(
	spec: ResolvedJobSpec,
	who: Participation,
	{ sites, test }: Records,
	seed: number,
) {
	assert(spec.privacy.mechanism === "distributed_gaussian");
	const plan = planTraining(spec, who);
	const split = splitShareOf(plan, plan.noise[0]!, widestFastSet(plan));
	const sigma =
		((split?.sigmaFast ?? plan.noise[0]!.parameterSigma) * Math.sqrt(SITES)) / plan.encoding.scale;
	const noiseMultiplier = sigma / spec.privacy.clippingNorm;
	const trainer = await createTrainer({ model: plan.model });
	try {
		const { start, state } = await trainNetwork(
			{ spec, plan, trainer },
			sites,
			new Uint8Array(32).fill(seed),
			split?.set,
		);
		const { lossSum } = await trainer.evaluate(start, test, LOSS_BOUND);
		const { correct } = await trainer.evaluate(state.parameters, test, LOSS_BOUND);
		return {
			start,
			startLoss: lossSum / test.rows,
			outcome: { noiseMultiplier, accuracy: correct / test.rows },
		};
	} finally {
		await trainer.dispose();
	}
}
