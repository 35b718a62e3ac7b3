/**
 * A gossip job without its network: shipped digits dealt unevenly by label, every node training and
 * averaging exactly as the daemons do.
 */
import { loadCatalogDataset } from "#node/data/catalogRecords.ts";
import { gather } from "#src/data/dataset.ts";
import { prepare } from "#src/data/schema.ts";
import { dirichletPartitionForTestnets, seededRandomForTests } from "#src/data/testnetPartition.ts";
import { float32ToBytes } from "#src/learning/littleEndian.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { exchange } from "#src/techniques/training/gossip/exchange.ts";
import type { GossipPlan } from "#src/techniques/training/gossip/gossipPlan.ts";
import { drawTopology, neighboursOf } from "#src/techniques/training/gossip/topology.ts";
import { checkJobSpec, type ResolvedJobSpec, resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { LocalTrainer } from "#src/techniques/training/local/contribution.ts";
import { HELD_OUT_FRACTION, type LocalData } from "#src/techniques/training/local/localData.ts";
import type { TrainingPlan } from "#src/techniques/training/plan/trainingPlan.ts";
import { decodeGlobalState } from "#src/techniques/training/release/globalState.ts";
import { planJob } from "#test/src/catalog/jobPlan.ts";
import { splitHeldOut } from "#test/src/data/split/splitHeldOut.ts";

const DATA = "digits-8x8";
const digits = await loadCatalogDataset(DATA, "data");

/** The digits dealt by a Dirichlet draw of labels, each site's a fifth held out. */
export function dealUnevenly(sites: number, concentration: number, seed: number): LocalData[] {
	const { description } = digitsSpec(1, {}).data;
	const all = prepare(digits, description);
	const leastRows = Math.min(20, Math.floor(all.rows / sites / 2));
	return dirichletPartitionForTestnets({ labels: all.labels, sites, concentration, leastRows, seed }).map(
		(rows, site) =>
			splitHeldOut(gather(all, rows), new Uint8Array(32).fill(16 * seed + site), HELD_OUT_FRACTION),
	);
}

export function digitsSpec(rounds: number, training: object): ResolvedJobSpec {
	return resolveJobSpec(
		checkJobSpec({
			name: "digits",
			technique: "federated_learning",
			data: { set: DATA },
			model: { kind: "softmax_regression" },
			training: {
				algorithm: "fedavg",
				rounds,
				localLearningRate: 0.5,
				localBatch: 32,
				evaluateEveryRounds: rounds,
				...training,
			},
			privacy: { mechanism: "none" },
			// What gossip is compared with; it bounds every step by itself.
			...("schedule" in training ? {} : { robustness: { mode: "none" } }),
		}),
	);
}

export interface Gossiped {
	/** Accuracy of the nodes' own models on all sites' held-out records. */
	readonly mean: number;
	readonly worst: number;
	readonly distance: number;
	readonly spectralGap: number;
}

/** What a node sends in place of its model; the honest ones send it as it is. */
export type Sender = (site: number, round: number, model: Float32Array) => Float32Array;

/**
 * Runs every round of a gossip job over the sites.
 * @param exchanging false: everybody trains alone
 * @param send what each site sends; sites whose own model is not asked for are left out of the figures
 */
export async function trainByGossip(
	spec: ResolvedJobSpec,
	sites: readonly LocalData[],
	seed: number,
	exchanging = true,
	send: Sender = (_, __, model) => model,
	judged: readonly number[] = sites.map((_, site) => site),
): Promise<Gossiped> {
	const who = { participants: sites.length, corruption: 0, minimumSurvivors: sites.length };
	const job = planJob(spec, who) as GossipPlan;
	const plan = job.planned as TrainingPlan;
	const peers = sites.map((_, site) => `site-${String(site).padStart(4, "0")}`);
	const beacon = new Uint8Array(32).fill(seed);
	const topology = drawTopology(peers, spec.training.gossip?.degree ?? 4, { jobId: "bench", beacon });
	const trainer = await createTrainer({ model: plan.model });
	try {
		const next = seededRandomForTests(seed);
		const random = (length: number) => Uint8Array.from({ length }, () => Math.floor(256 * next()));
		const siteTrainers = sites.map((data) => new LocalTrainer({ spec, plan, data, trainer, random }));
		let states = sites.map(() => job.initialState("bench", beacon));
		for (let round = 0; round < job.rounds; round++) {
			const models: Float32Array[] = [];
			for (const [site, siteTrainer] of siteTrainers.entries()) {
				const state = decodeGlobalState(states[site]!, plan.parameterCount);
				models.push((await siteTrainer.ownModel(round, state)).parameters);
			}
			states = states.map((state, site) => {
				const neighbours = exchanging ? neighboursOf(topology, peers[site]!) : [];
				const received = neighbours.map(({ peer, weight }) => {
					const from = peers.indexOf(peer);
					return { peer, weight, model: float32ToBytes(send(from, round, models[from]!)) };
				});
				return exchange(spec, plan, { state, model: float32ToBytes(models[site]!), received }).state;
			});
		}
		const own = states.map((state) => decodeGlobalState(state, plan.parameterCount).parameters);
		const accuracies: number[] = [];
		for (const site of judged) {
			let [correct, examples] = [0, 0];
			for (const { heldOut } of sites) {
				const found = await trainer.evaluate(own[site]!, heldOut, 8);
				correct += found.correct;
				examples += found.examples;
			}
			accuracies.push(correct / examples);
		}
		return {
			mean: accuracies.reduce((sum, one) => sum + one, 0) / accuracies.length,
			worst: Math.min(...accuracies),
			distance: relativeDistance(judged.map((site) => own[site]!)),
			spectralGap: topology.spectralGap,
		};
	} finally {
		await trainer.dispose();
	}
}

function relativeDistance(vectors: readonly Float32Array[]): number {
	const length = (one: Float32Array, other?: Float32Array) => {
		let squares = 0;
		for (let i = 0; i < one.length; i++) squares += (one[i]! - (other?.[i] ?? 0)) ** 2;
		return Math.sqrt(squares);
	};
	const farthest = Math.max(...vectors.flatMap((one) => vectors.map((other) => length(one, other))));
	return farthest / Math.max(...vectors.map((one) => length(one)));
}
