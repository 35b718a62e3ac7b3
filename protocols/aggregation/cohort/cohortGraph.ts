/**
 * The masking and share-holding graph (Bell et al. 2020). It is a public function of the beacon over all
 * eligible members, so a coordinator cannot change anyone's neighbors by excluding members. A missing
 * neighbor counts as a dropout.
 */
import { scryptSync } from "node:crypto";
import { BoundedMap } from "#crypto/boundedMap.ts";
import { toHex } from "#crypto/encoding/cbor.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { PeerId } from "../../contract.ts";
import { DOMAIN } from "../wire/sessionId.ts";
import type { CohortParameters, RingCohort } from "./cohortParameters.ts";

export interface CohortGraph {
	/** Sorted. */
	readonly members: readonly PeerId[];
	/** All members, by position. Merkle trees over the cohort use this order. */
	readonly order: readonly PeerId[];
	/** @returns -1 for a non-member */
	positionOf(member: PeerId): number;
	/** Whether a wire-encoded member set (memberSet.ts) contains this member. */
	isIn(set: Uint8Array, member: PeerId): boolean;
	/** Returns a member's share holders. The holder at index i has share i + 1. The relation is symmetric. */
	holdersOf(member: PeerId): readonly PeerId[];
	/** The members that share a pairwise mask with this one. The relation is symmetric. */
	matesOf(member: PeerId): readonly PeerId[];
	/** The index of `other` among a member's holders (or mates), or -1. */
	holderIndex(member: PeerId, other: PeerId): number;
	mateIndex(member: PeerId, other: PeerId): number;
	/** Like {@link mateIndex}, for two valid positions. */
	mateIndexAt(own: number, other: number): number;
	/** Returns a member's holders and mates, ordered by position. */
	neighboursOf(member: PeerId): readonly PeerId[];
	/** Returns the threshold t for a roster of this size. */
	threshold(rosterSize: number): number;
	/** Returns why unmasking these survivors' sum would be unsafe, or undefined if it is safe. */
	thinSpot(survivors: Iterable<PeerId>): string | undefined;
}

/** scrypt parameters (32 MiB) that make grinding through beacons expensive. */
const STRETCH = { N: 2 ** 15, r: 8, p: 1, maxmem: 2 ** 26 };

/**
 * The cache size. It exceeds the number of concurrent jobs, each of which needs its seed whenever it resumes.
 */
const KEPT_SEEDS = 64;
/** Cached seeds, keyed by beacon, oldest first. */
const seeds = new BoundedMap<string, Uint8Array>(KEPT_SEEDS);

/**
 * Derives the 32-byte graph seed from a job's initial beacon. Deliberately slow (decision 022), and cached.
 */
export function graphSeedOf(beacon: Uint8Array): Uint8Array {
	const key = toHex(beacon);
	const seed = seeds.get(key) ?? Uint8Array.from(scryptSync(beacon, `${DOMAIN}/graph`, 32, STRETCH));
	seeds.delete(key);
	seeds.set(key, seed);
	return seed;
}

/**
 * @param members the sorted members
 * @param seed 32 bytes that no party could choose once the members were known. A complete graph ignores it.
 */
export function cohortGraph(
	members: readonly PeerId[],
	parameters: CohortParameters,
	seed: Uint8Array,
): CohortGraph {
	const key = parameters.graph === "complete" ? "" : `${toHex(seed)} ${Object.values(parameters).join()}`;
	const known = recent.get(members);
	if (known?.key === key) return known.graph;
	const graph =
		parameters.graph === "complete"
			? new CompleteGraph(members)
			: new RingGraph(members, inRandomOrder(members, seed), parameters);
	recent.set(members, { key, graph });
	return graph;
}

/** Caches the last graph, because a job's sessions have the same members in the same order in every round. */
const recent = new WeakMap<readonly PeerId[], { readonly key: string; readonly graph: CohortGraph }>();

function inRandomOrder(members: readonly PeerId[], seed: Uint8Array): PeerId[] {
	const keyed = members.map((member) => [toHex(hashFields(`${DOMAIN}/ring`, seed, member)), member] as const);
	return keyed.sort(([a], [b]) => (a < b ? -1 : 1)).map(([, member]) => member);
}

class CompleteGraph implements CohortGraph {
	readonly members: readonly PeerId[];
	readonly #positions: ReadonlyMap<PeerId, number>;
	/** A lazy cache of each member's neighbors. */
	readonly #others = new Map<PeerId, readonly PeerId[]>();

	constructor(members: readonly PeerId[]) {
		this.members = members;
		this.#positions = positionsIn(members);
	}

	get order(): readonly PeerId[] {
		return this.members;
	}

	positionOf(member: PeerId): number {
		return this.#positions.get(member) ?? -1;
	}

	isIn(set: Uint8Array, member: PeerId): boolean {
		return hasBit(set, this.#positions.get(member));
	}

	holdersOf(member: PeerId): readonly PeerId[] {
		const known = this.#others.get(member);
		if (known !== undefined) return known;
		const others = this.members.filter((other) => other !== member);
		// Non-members are not cached, because their number is unbounded.
		if (this.#positions.has(member)) this.#others.set(member, others);
		return others;
	}

	matesOf(member: PeerId): readonly PeerId[] {
		return this.holdersOf(member);
	}

	neighboursOf(member: PeerId): readonly PeerId[] {
		return this.holdersOf(member);
	}

	holderIndex(member: PeerId, other: PeerId): number {
		return this.mateIndexAt(this.positionOf(member), this.positionOf(other));
	}

	mateIndexAt(own: number, other: number): number {
		if (other === own) return -1;
		return own >= 0 && other > own ? other - 1 : other;
	}

	mateIndex(member: PeerId, other: PeerId): number {
		return this.holderIndex(member, other);
	}

	threshold(rosterSize: number): number {
		return completeThreshold(rosterSize);
	}

	thinSpot(): undefined {
		return undefined;
	}
}

class RingGraph implements CohortGraph {
	readonly members: readonly PeerId[];
	readonly order: readonly PeerId[];
	readonly #positions: ReadonlyMap<PeerId, number>;
	/** Indices in the sorted member list. */
	readonly #ranks: ReadonlyMap<PeerId, number>;
	readonly #parameters: RingCohort;
	/** A lazy cache of nearest members, by degree and position. */
	readonly #near = new Map<number, (readonly PeerId[] | undefined)[]>();

	constructor(members: readonly PeerId[], order: readonly PeerId[], parameters: RingCohort) {
		this.members = members;
		this.order = order;
		this.#positions = positionsIn(order);
		this.#ranks = positionsIn(members);
		this.#parameters = parameters;
	}

	positionOf(member: PeerId): number {
		return this.#positions.get(member) ?? -1;
	}

	isIn(set: Uint8Array, member: PeerId): boolean {
		return hasBit(set, this.#ranks.get(member));
	}

	holdersOf(member: PeerId): readonly PeerId[] {
		return this.#around(member, this.#parameters.holders);
	}

	matesOf(member: PeerId): readonly PeerId[] {
		return this.#around(member, this.#parameters.mates);
	}

	neighboursOf(member: PeerId): readonly PeerId[] {
		return this.#around(member, Math.max(this.#parameters.holders, this.#parameters.mates));
	}

	holderIndex(member: PeerId, other: PeerId): number {
		return this.#indexAround(this.positionOf(member), this.positionOf(other), this.#parameters.holders);
	}

	mateIndex(member: PeerId, other: PeerId): number {
		return this.mateIndexAt(this.positionOf(member), this.positionOf(other));
	}

	mateIndexAt(own: number, other: number): number {
		return this.#indexAround(own, other, this.#parameters.mates);
	}

	threshold(): number {
		return this.#parameters.threshold;
	}

	/**
	 * Returns the `degree` nearest members, half on each side, from the farthest predecessor to the farthest
	 * successor.
	 */
	#around(member: PeerId, degree: number): readonly PeerId[] {
		const at = this.#positions.get(member);
		if (at === undefined) return [];
		const known = this.#near.get(degree)?.[at];
		if (known !== undefined) return known;
		const size = this.order.length;
		const reach = degree / 2;
		const offsets = Array.from({ length: degree }, (_, i) => (i < reach ? i - reach : i - reach + 1));
		const near = offsets.map((offset) => this.order[(at + offset + size) % size] as PeerId);
		const ofDegree = this.#near.get(degree) ?? new Array<readonly PeerId[] | undefined>(size);
		ofDegree[at] = near;
		this.#near.set(degree, ofDegree);
		return near;
	}

	#indexAround(own: number, at: number, degree: number): number {
		if (own < 0 || at < 0 || at === own) return -1;
		const size = this.order.length;
		const reach = degree / 2;
		const ahead = (at - own + size) % size;
		if (ahead <= reach) return reach + ahead - 1;
		return size - ahead <= reach ? reach - (size - ahead) : -1;
	}

	/**
	 * Honest survivors at most km/2 positions apart share a mask. Disconnecting them requires two gaps of km/2
	 * positions whose survivors are all corrupt. If any two disjoint windows contain w survivors, those gaps
	 * would contain w corrupt members (specification, AGG-14).
	 */
	thinSpot(survivors: Iterable<PeerId>): string | undefined {
		const { mates, windowSurvivors } = this.#parameters;
		const width = mates / 2;
		const size = this.order.length;
		const present = new Uint8Array(size);
		for (const survivor of survivors) present[this.positionOf(survivor)] = 1;
		const counts = new Uint16Array(size);
		let count = 0;
		for (let i = 0; i < width; i++) count += present[i] as number;
		for (let first = 0; first < size; first++) {
			counts[first] = count;
			count += (present[(first + width) % size] as number) - (present[first] as number);
		}
		// Fast path: twice the emptiest window is almost always enough.
		if (2 * Math.min(...counts) >= windowSurvivors) return undefined;
		// Suffix minima: the emptiest window at or after each position.
		const emptiest = Uint16Array.from(counts);
		for (let i = size - 2; i >= 0; i--)
			emptiest[i] = Math.min(emptiest[i] as number, emptiest[i + 1] as number);
		let least = 2 * width;
		for (let a = 0; a + width < size; a++) {
			let other = emptiest[a + width] as number;
			if (a < width) {
				// The second window must end before it wraps around into this one.
				other = 2 * width;
				for (let b = a + width; b <= a + size - width; b++) other = Math.min(other, counts[b] as number);
			}
			least = Math.min(least, (counts[a] as number) + other);
		}
		return least >= windowSurvivors
			? undefined
			: `only ${least} survivors are left in two windows of ${width} neighbors, but ${windowSurvivors} are required`;
	}
}

function hasBit(set: Uint8Array, bit: number | undefined): boolean {
	return bit !== undefined && (((set[bit >> 3] ?? 0) >> (bit & 7)) & 1) === 1;
}

function positionsIn(order: readonly PeerId[]): ReadonlyMap<PeerId, number> {
	return new Map(order.map((member, position) => [member, position]));
}

/** Returns t = floor(n/2)+1, which is safe in combination with the single certificate. In a pair, the one holder suffices. */
export function completeThreshold(rosterSize: number): number {
	return Math.min(Math.floor(rosterSize / 2) + 1, rosterSize - 1);
}
