/** Partitions bundled datasets among simulated participants, and measures the accuracy that a job reaches. */

import { loadCatalogDataset } from "../../node/data/catalogRecords.ts";
import { trainNetwork } from "../../src/analysis/simulation/networks.ts";
import { shuffledRows } from "../../src/analysis/simulation/partition.ts";
import { type Dataset, gather } from "../../src/data/dataset.ts";
import { prepare } from "../../src/data/schema.ts";
import { dirichletPartitionForTestnets } from "../../src/data/testnetPartition.ts";
import type { Participation } from "../../src/jobs/participation.ts";
import { createTrainer, type Trainer } from "../../src/learning/trainer.ts";
import type { ResolvedJobSpec } from "../../src/techniques/training/job/jobSpec.ts";
import { HELD_OUT_FRACTION, type LocalData } from "../../src/techniques/training/local/localData.ts";
import { INITIAL_LOCAL_STATE } from "../../src/techniques/training/local/localState.ts";
import { globalModels } from "../../src/techniques/training/local/localSteps.ts";
import { planTraining } from "../../src/techniques/training/plan/plan.ts";
import { splitHeldOut } from "../../test/src/data/split/splitHeldOut.ts";

/**
 * Splits a shipped dataset among participants at random. `seed` also determines each participant's test set.
 */
export async function dealToSites(spec: ResolvedJobSpec, sites: number, seed: number): Promise<LocalData[]> {
	const all = prepare(await loadCatalogDataset(spec.data.set, "data"), spec.data.description);
	const order = shuffledRows(all.rows, seed);
	return Array.from({ length: sites }, (_, site) =>
		splitHeldOut(
			gather(
				all,
				order.filter((__, place) => place % sites === site),
			),
			new Uint8Array(32).fill(16 * seed + site),
			HELD_OUT_FRACTION,
		),
	);
}

/**
 * Splits a shipped dataset into non-IID parts. Each class is divided in proportions drawn from a symmetric
 * Dirichlet(alpha), so a small alpha leaves most participants with few classes.
 * @param records the maximum number of records to use
 */
export async function dealUnevenly(
	spec: ResolvedJobSpec,
	{ sites, alpha, records, seed }: { sites: number; alpha: number; records: number; seed: number },
): Promise<LocalData[]> {
	const all = prepare(await loadCatalogDataset(spec.data.set, "data"), spec.data.description);
	const kept = Math.min(records, all.rows);
	// Take evenly spaced records, so that the file's order does not determine which classes are present.
	const chosen = gather(
		all,
		Int32Array.from({ length: kept }, (_, i) => Math.floor((i * all.rows) / kept)),
	);
	const parts = dirichletPartitionForTestnets({
		labels: chosen.labels,
		sites,
		concentration: alpha,
		leastRows: MIN_ROWS,
		seed,
	});
	return parts.map((rows, site) =>
		splitHeldOut(gather(chosen, rows), new Uint8Array(32).fill(16 * seed + site), HELD_OUT_FRACTION),
	);
}

/** A participant with fewer records would have almost no test records. */
const MIN_ROWS = 40;

export interface Trained {
	/** The accuracy on all participants' test sets, without noise, in [0, 1]. */
	readonly accuracy: number;
	readonly noiseMultiplier: number;
	readonly trainingRecords: number;
	readonly parameters: Float32Array;
	/**
	 * The accuracy of each participant's own model on its own test set. This is the global model unless the job
	 * asks for another.
	 */
	readonly ownAccuracies: readonly number[];
}

/** Runs every round of a job across the participants. */
export async function trainTogether(
	spec: ResolvedJobSpec,
	who: Participation,
	sites: readonly LocalData[],
	seed: number,
): Promise<Trained> {
	const plan = planTraining(spec, who);
	const { model, noiseMultiplier } = plan;
	const trainer = await createTrainer({ model });
	try {
		const { state, members } = await trainNetwork(
			{ spec, plan, trainer },
			sites,
			new Uint8Array(32).fill(seed),
		);
		const [common] = globalModels(plan, state) as [Float32Array];
		const ownAccuracies: number[] = [];
		for (const [site, member] of members.entries()) {
			const { evaluation } = await member.siteTrainer.finish(
				spec.training.rounds,
				state,
				member.memory.own ?? INITIAL_LOCAL_STATE,
			);
			ownAccuracies.push(
				evaluation?.personal.accuracy ?? (await accuracyOf(trainer, common, [sites[site]!])),
			);
		}
		return {
			accuracy: await accuracyOf(trainer, common, sites),
			noiseMultiplier,
			trainingRecords: sites.reduce((sum, { train }) => sum + train.rows, 0),
			parameters: common,
			ownAccuracies,
		};
	} finally {
		await trainer.dispose();
	}
}

async function accuracyOf(
	trainer: Trainer,
	parameters: Float32Array,
	sites: readonly LocalData[],
): Promise<number> {
	let correct = 0;
	let examples = 0;
	for (const { heldOut } of sites) {
		const found = await trainer.evaluate(parameters, heldOut as Dataset, 8);
		correct += found.correct;
		examples += found.examples;
	}
	return correct / examples;
}
