/** Compares DP-SGD among five organizations with Opacus on the pooled records, and prices the tolerance of faults. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { trainNetwork } from "../../src/analysis/simulation/networks.ts";
import type { Dataset } from "../../src/data/dataset.ts";
import { prepare } from "../../src/data/schema.ts";
import { splitHeldOut } from "../../src/data/split/partition.ts";
import type { Participation } from "../../src/jobs/participation.ts";
import { createTrainer } from "../../src/learning/trainer.ts";
import {
	checkJobSpec,
	type ResolvedJobSpec,
	resolveJobSpec,
} from "../../src/techniques/training/job/jobSpec.ts";
import { HELD_OUT_FRACTION, type LocalData } from "../../src/techniques/training/local/localData.ts";
import { planTraining } from "../../src/techniques/training/plan/plan.ts";
import { sliceDataset } from "../../testnet/dataSlices.ts";
import { testnetJob } from "../../testnet/job.ts";
import type { Bench, Cell } from "../bench.ts";
import { type Outcome, trainWithOpacus } from "./mnistOpacus.ts";

type Options = { epsilons: readonly number[]; seeds: readonly number[]; python: string };
type Records = { readonly sites: readonly LocalData[]; readonly test: Dataset };

const JOB = join(import.meta.dirname, "../../configs/jobs/mnist10k-small-steps.yaml");
const SITES = 5;
/** What the default charter gives five members. */
const DEFAULT_TOLERANCE = { participants: SITES, corruption: 1, minimumSurvivors: 4 };
const NO_TOLERANCE = { participants: SITES, corruption: 0, minimumSurvivors: SITES };
/** High enough that no record's loss is clipped. */
const LOSS_BOUND = 100;

export const mnist: Bench<Options> = {
	name: "mnist",
	summary: "accuracy of a private CNN among five organizations, compared with Opacus on the pooled records",
	options: {
		epsilons: { description: "for the whole job", default: [2, 8] },
		seeds: { description: "of the initial parameters, from 0 to 255", default: [1, 2, 3] },
		python: { description: "an interpreter with PyTorch and Opacus", default: "python3" },
	},
	libraries: [],
	notes: [
		"The job is configs/jobs/mnist10k-small-steps.yaml, on the testnet's non-IID split. Accuracy is measured without noise on 2,000 records that no organization holds.",
		"The organizations run in one process, with the node's own plan, sampling, clipping, noise and release. Their vectors are added without masks, which gives the same sum. Nobody drops out.",
		"Opacus trains on the same records from the same initial parameters, with the same sampling rate, steps, clipping, optimizer and delta. Its PRV accountant calibrates the noise.",
		"The noise multiplier is the standard deviation of all noise on a step's sum, in clipping norms. Althing draws its samples and noise from the system's generator, so its runs do not repeat.",
	],
	async run({ epsilons, seeds, python }) {
		const { description, test, sites: shares } = await sliceDataset("mnist10k", SITES);
		const sites = shares.map((share, site) =>
			splitHeldOut(prepare(share, description), new Uint8Array(32).fill(site), HELD_OUT_FRACTION),
		);
		const rows: Record<string, Cell>[] = [];
		let versions = "";
		for (const epsilon of epsilons) {
			const job = await testnetJob({ job: JOB, nodes: SITES, epsilon });
			const spec = resolveJobSpec(checkJobSpec(job.spec), description);
			const runs: Record<string, Outcome>[] = [];
			for (const seed of seeds) {
				const run = await compared(spec, { sites, test }, seed, python);
				console.error(`epsilon ${epsilon}, seed ${seed}: ${JSON.stringify(run.outcomes)}`);
				runs.push(run.outcomes);
				versions = run.versions;
			}
			rows.push(...summarized(runs).map((row) => ({ epsilon, ...row })));
		}
		const records = sites.reduce((sum, { train }) => sum + train.rows, 0);
		return [{ title: `Test accuracy after training on ${records} records (${versions})`, rows }];
	},
};

async function compared(spec: ResolvedJobSpec, records: Records, seed: number, python: string) {
	const tolerant = await trainWithAlthing(spec, DEFAULT_TOLERANCE, records, seed);
	const { versions, calibrated, other } = await trainWithOpacus(python, {
		spec,
		train: records.sites.map(({ train }) => train as Dataset),
		test: records.test,
		start: tolerant.start,
		startLoss: tolerant.startLoss,
		seed,
		otherMultiplier: tolerant.outcome.noiseMultiplier,
	});
	const outcomes = {
		Opacus: calibrated,
		"Althing, no tolerance": (await trainWithAlthing(spec, NO_TOLERANCE, records, seed)).outcome,
		"Althing, default tolerance": tolerant.outcome,
		"Opacus with that much noise": other,
	};
	return { versions, outcomes };
}

async function trainWithAlthing(
	spec: ResolvedJobSpec,
	who: Participation,
	{ sites, test }: Records,
	seed: number,
) {
	assert(spec.privacy.mechanism === "distributed_gaussian");
	const plan = planTraining(spec, who);
	const sigma = (plan.noise[0]!.parameterSigma * Math.sqrt(SITES)) / plan.encoding.scale;
	const noiseMultiplier = sigma / spec.privacy.clippingNorm;
	const trainer = await createTrainer({ model: plan.model });
	try {
		const { start, state } = await trainNetwork(
			{ spec, plan, trainer },
			sites,
			new Uint8Array(32).fill(seed),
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

/** Returns one row per system, from one set of outcomes per seed. */
function summarized(runs: readonly Record<string, Outcome>[]): Record<string, Cell>[] {
	const percents = (system: string) => runs.map((run) => 100 * run[system]!.accuracy);
	const mean = (system: string) => percents(system).reduce((sum, value) => sum + value) / runs.length;
	return Object.entries(runs[0] ?? {}).map(([system, { noiseMultiplier }]) => ({
		system,
		"noise multiplier": noiseMultiplier,
		"mean %": mean(system),
		"points from Opacus": mean(system) - mean("Opacus"),
		"% by seed": percents(system)
			.map((value) => value.toFixed(2))
			.join(" "),
	}));
}
