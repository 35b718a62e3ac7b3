/**
 * The gossip graph: a sparse random regular graph derived from the job's start beacon. Every node derives the
 * same graph, and no participant can choose its neighbors.
 *
 * The union of degree / 2 random Hamiltonian cycles is connected, and an expander with high probability
 * (Friedman, A proof of Alon's second eigenvalue conjecture, 2003; Law and Siu, INFOCOM 2003). Small graphs
 * can be unlucky, so the fastest-mixing of several draws is used.
 */
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { shuffled } from "../selection/publicDraw.ts";
import { secondEigenvalue } from "./spectralGap.ts";

/** The number of candidate graphs to draw. */
const DRAWS = 8;

export interface Topology {
	/** The participants, in the order of {@link neighbours}. */
	readonly participants: readonly PeerId[];
	/** Each participant's neighbors, as ascending indices. */
	readonly neighbours: readonly (readonly number[])[];
	/**
	 * 1 - |lambda_2| of the mixing matrix, in (0, 1]. Without training, each exchange shrinks the models'
	 * distance from their mean by at least this fraction.
	 */
	readonly spectralGap: number;
}

/** A neighbor and the weight of its model in this node's average. */
export interface Neighbour {
	readonly peer: PeerId;
	readonly weight: number;
}

/**
 * Derives the graph of a job.
 * @param participants at least 2, all distinct
 * @param degree even and at least 2; the graph is complete for up to degree + 1 participants
 * @param beacon the 32-byte beacon of the job's start
 * @throws AlthingError `gossip.bad_topology`
 */
export function drawTopology(
	participants: readonly PeerId[],
	degree: number,
	{ jobId, beacon }: { readonly jobId: string; readonly beacon: Uint8Array },
): Topology {
	if (participants.length < 2 || new Set(participants).size !== participants.length)
		throw new AlthingError(
			"gossip.bad_topology",
			"a topology needs at least two participants, all different",
		);
	if (!Number.isInteger(degree) || degree < 2 || degree % 2 !== 0)
		throw new AlthingError("gossip.bad_topology", `the degree must be even and at least 2, not ${degree}`);
	const sorted = [...participants].sort();
	if (sorted.length <= degree + 1) return topologyOf(sorted, complete(sorted.length));
	let best: Topology | undefined;
	for (let draw = 0; draw < DRAWS; draw++) {
		const drawn = topologyOf(sorted, unionOfCycles(sorted, degree / 2, `${jobId}/gossip/${draw}`, beacon));
		if (best === undefined || drawn.spectralGap > best.spectralGap) best = drawn;
	}
	return best!;
}

/**
 * Returns a participant's neighbors with their Metropolis-Hastings weights.
 * @throws AlthingError `gossip.bad_topology`
 */
export function neighboursOf({ participants, neighbours }: Topology, self: PeerId): Neighbour[] {
	const at = participants.indexOf(self);
	if (at < 0) throw new AlthingError("gossip.bad_topology", `${self} is not in the topology`);
	return neighbours[at]!.map((other) => ({
		peer: participants[other]!,
		weight: mixingWeight(neighbours, at, other),
	}));
}

/**
 * These weights make the matrix symmetric and doubly stochastic, which preserves the mean of all models (Xiao
 * and Boyd, 2004).
 */
function mixingWeight(neighbours: Topology["neighbours"], one: number, other: number): number {
	return 1 / (1 + Math.max(neighbours[one]!.length, neighbours[other]!.length));
}

function topologyOf(participants: readonly PeerId[], neighbours: number[][]): Topology {
	const edges = neighbours.map((others, one) =>
		others.map((other) => ({ other, weight: mixingWeight(neighbours, one, other) })),
	);
	return { participants, neighbours, spectralGap: 1 - secondEigenvalue(edges) };
}

function complete(count: number): number[][] {
	return Array.from({ length: count }, (_, one) =>
		Array.from({ length: count }, (__, other) => other).filter((other) => other !== one),
	);
}

function unionOfCycles(
	sorted: readonly PeerId[],
	cycles: number,
	label: string,
	beacon: Uint8Array,
): number[][] {
	const indexOf = new Map(sorted.map((peer, index) => [peer, index]));
	const neighbours = sorted.map(() => new Set<number>());
	for (let cycle = 0; cycle < cycles; cycle++) {
		const order = shuffled({ jobId: label, round: cycle, beacon }, sorted).map((peer) => indexOf.get(peer)!);
		order.forEach((one, place) => {
			const other = order[(place + 1) % order.length]!;
			neighbours[one]!.add(other);
			neighbours[other]!.add(one);
		});
	}
	return neighbours.map((others) => [...others].sort((a, b) => a - b));
}
