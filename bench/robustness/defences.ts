/** The aggregation rules that the experiments compare. */

import {
	excludedByReputation,
	nextReputations,
	nextStandings,
} from "../../crypto/aggregation/directionReputation.ts";
import { hashFields } from "../../crypto/primitives/hash.ts";
import { seededRandomForTests } from "../../src/data/testnetPartition.ts";
import {
	type RuleChoice,
	robustAggregate,
} from "../../src/techniques/training/robustness/robustAggregate.ts";
import { nextNormBound } from "../../src/techniques/training/robustness/runningBound.ts";
import { mean, norm, type Vectors } from "../../src/techniques/training/robustness/vectors.ts";
import { alignment } from "../../test/src/techniques/training/robustness/alignment.ts";

interface Combined {
	readonly aggregate: Float64Array;
	/** The indices of the vectors that were given no weight. */
	readonly excluded: readonly number[];
}

/**
 * Aggregates a round, and keeps its own state between rounds. The attackers' vectors come first. `root`
 * returns the update computed from trusted public records, for rules that need one.
 */
export type Defence = (vectors: Vectors, round: number, root: () => Float64Array) => Combined;

export interface Setting {
	readonly length: number;
	readonly sites: number;
	readonly attackers: number;
	readonly seed: number;
}

/**
 * A few times the honest norms on sorted records. It bounds what remains of an attack after momentum, without
 * clipping any honest vector.
 */
const LOOSE_RADIUS = 10;
/** The first round's bound, which is the default of aggregation.updateNormBound. */
const FIRST_BOUND = 10;

export const defences = {
	mean: () => (vectors) => ({ aggregate: mean(vectors), excluded: [] }),
	/** Under secure aggregation: clips every update to the job's adaptive bound. */
	norm_bound: ({ seed }) => {
		const bound = new CertifiedBound(seed);
		return (vectors) => {
			const clipped = bound.clip(vectors);
			bound.follow(clipped);
			return { aggregate: mean(clipped), excluded: [] };
		};
	},
	/** Like `norm_bound`, plus a direction-based reputation computed from one extra number per participant. */
	norm_bound_reputation: ({ attackers, sites, length, seed }) => {
		const bound = new CertifiedBound(seed);
		let reputations: Float64Array = new Float64Array(sites);
		let standings: Float64Array | undefined;
		const everybody = new Array<boolean>(sites).fill(true);
		let previous: Float64Array = new Float64Array(length);
		return (vectors, round) => {
			const clipped = bound.clip(vectors);
			const alignments = clipped.map((vector) => alignment(vector, previous, bound.used));
			reputations = nextReputations(reputations, alignments);
			const excluded = excludedByReputation(reputations, attackers, standings);
			standings = nextStandings(standings, reputations, everybody, round);
			const kept = clipped.filter((_, index) => !excluded.includes(index));
			bound.follow(kept);
			previous = mean(kept);
			return { aggregate: previous, excluded };
		};
	},
	coordinate_median: inTheClear({ rule: "coordinate_median", mixing: "none" }),
	trimmed_mean: inTheClear({ rule: "trimmed_mean", mixing: "none" }),
	krum: inTheClear({ rule: "krum", mixing: "none" }),
	multi_krum: inTheClear({ rule: "multi_krum", mixing: "none" }),
	bulyan: inTheClear({ rule: "bulyan", mixing: "none" }),
	geometric_median: inTheClear({ rule: "geometric_median", mixing: "none" }),
	geometric_median_buckets: inTheClear({ rule: "geometric_median", mixing: "bucketing" }),
	centered_clipping: inTheClear({ rule: "centered_clipping", mixing: "none" }),
	centered_clipping_buckets: inTheClear({
		rule: "centered_clipping",
		mixing: "bucketing",
		radius: LOOSE_RADIUS,
	}),
	norm_clipping: inTheClear({ rule: "norm_clipping", mixing: "none" }),
	trust_score: inTheClear({ rule: "trust_score", mixing: "none" }),
	mixed_trimmed_mean: inTheClear({ rule: "trimmed_mean", mixing: "nearest_neighbours" }),
	spectral: inTheClear({ rule: "spectral", mixing: "none" }),
} as const satisfies Record<string, (setting: Setting) => Defence>;

export type DefenceName = keyof typeof defences;

/** Applies a rule to the plaintext vectors. */
function inTheClear(
	choice: Pick<RuleChoice, "rule" | "mixing"> & Partial<Pick<RuleChoice, "radius">>,
): (setting: Setting) => Defence {
	return ({ attackers, length, seed }) => {
		let reference: Float64Array = new Float64Array(length);
		return (vectors, round, root) => {
			const result = robustAggregate(
				{ radius: undefined, ...choice, attackers, bucketSize: undefined },
				{
					vectors,
					seed: hashFields("bench/buckets", seed, round),
					reference,
					root: choice.rule === "trust_score" ? root() : undefined,
				},
			);
			reference = result.aggregate;
			return result;
		};
	};
}

/**
 * A job's norm bound, adapted from norms estimated with 16 projections. The attackers use their full
 * allowance.
 */
class CertifiedBound {
	readonly #random: () => number;
	#next = FIRST_BOUND;
	/** The bound used in the most recently clipped round. */
	used = 0;

	constructor(seed: number) {
		this.#random = seededRandomForTests(3_000_000 + seed);
	}

	clip(vectors: Vectors): Float64Array[] {
		this.used = this.#next;
		return vectors.map((vector) => clippedTo(vector, this.used));
	}

	/** @param summed the clipped vectors that are in the sum */
	follow(summed: Vectors): void {
		const norms = summed.map((vector) => norm(vector) * this.#estimate());
		this.#next = nextNormBound(norms, this.used, FIRST_BOUND);
	}

	/** Samples the root mean square of 16 standard normals. */
	#estimate(): number {
		let squares = 0;
		for (let i = 0; i < 16; i++)
			squares += -2 * Math.log(1 - this.#random()) * Math.cos(2 * Math.PI * this.#random()) ** 2;
		return Math.sqrt(squares / 16);
	}
}

function clippedTo(vector: Float64Array, bound: number): Float64Array {
	const length = norm(vector);
	return length > bound ? vector.map((value) => (value * bound) / length) : vector;
}
