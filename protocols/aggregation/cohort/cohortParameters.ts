/**
 * Computes how many share holders and masked neighbors a member needs, from the size of the cohort,
 * the corrupt members and the dropouts to withstand (specification, AGG-14).
 *
 * | condition | for a random order of the cohort |
 * |-|-|
 * | S1 privacy | n P[Hyp(n, f, ks) >= t] <= 2^-(sigma + 1): no member has t corrupt holders |
 * | S2 privacy | n^2/2 P[Hyp(n, f, km) >= w] <= 2^-(sigma + 1): no two windows of km/2 positions hold w corrupt members |
 * | C lost sums | n P[Hyp(n, n - dropped, ks) < t] <= 2^-40: every member keeps t holders |
 * | D refused survivor sets | n^2/2 P[Hyp(n, n - dropped, km) < w] <= 2^-20: any two windows keep w survivors |
 *
 * S1 and C are those of Bell et al. 2020 and Google's graph_parameter_finder; S2 and D replace their
 * bound on random dropouts, since here the coordinator sees the graph and may choose who drops out.
 * All comparisons are of integers: every processor finds the same numbers, which go into session ids.
 */

import { BoundedMap } from "#crypto/boundedMap.ts";
import { AlthingError } from "#crypto/error.ts";
import { MAX_HOLDERS } from "#crypto/sharing/verifiableSharing.ts";
import { MAX_COMPLETE_COHORT, MAX_NEIGHBOURS } from "../wire/limits.ts";

/** Every pair of members shares a mask and exchanges shares. The threshold is a majority of the roster. */
interface CompleteCohort {
	readonly graph: "complete";
}

/**
 * A randomly ordered ring. Each member exchanges shares and masks with its nearest neighbors on both sides.
 */
export interface RingCohort {
	readonly graph: "ring";
	/** ks: the number of share holders per member. Always even. */
	readonly holders: number;
	/** t: the number of shares needed to reconstruct a secret. */
	readonly threshold: number;
	/** km, even: the number of pairwise masks per member. */
	readonly mates: number;
	/** w: the minimum combined number of survivors in any two disjoint windows of km/2 positions. */
	readonly windowSurvivors: number;
}

export type CohortParameters = CompleteCohort | RingCohort;

const SECURITY_BITS = 40;
const CORRECTNESS_BITS = 40;
/** A survivor set with a thin spot only costs an iteration. It does not put the round's inputs at risk. */
const RETRY_BITS = 20;
/**
 * log2 of the number of orderings that an adversary may have tried before the beacon was fixed (decision
 * 022).
 */
const BIAS_BITS = 32;

export interface CohortAssumptions {
	/** n */
	readonly members: number;
	/** f: the number of corrupt members, which may include the coordinator. */
	readonly corruption: number;
	/** The number of members that may be missing from a survivor set: n - minimumSurvivors. */
	readonly dropped: number;
}

/**
 * Returns the smallest graph that meets the conditions under these assumptions.
 * @throws AlthingError `aggregation.no_parameters`, naming the condition that cannot be met
 */
export function cohortParameters(assumed: CohortAssumptions): CohortParameters {
	const { members, corruption, dropped } = assumed;
	if (![members, corruption, dropped].every((count) => Number.isInteger(count) && count >= 0)) {
		throw unmet(assumed, "the numbers of members must be non-negative integers");
	}
	if (members <= MAX_COMPLETE_COHORT) return { graph: "complete" };
	const key = `${members}/${corruption}/${dropped}`;
	const known = found.get(key);
	if (known !== undefined) return known;
	const privacyBits = SECURITY_BITS + 1 + BIAS_BITS;
	const custody = custodyParameters(assumed, privacyBits);
	if (custody === undefined || custody.holders > MAX_HOLDERS) {
		throw unmet(
			assumed,
			custody === undefined
				? "no number of share holders can withstand both the corrupt members and the dropouts"
				: `each member would need ${custody.holders} share holders, but the maximum is ${MAX_HOLDERS}`,
		);
	}
	const masks = maskParameters(assumed, privacyBits);
	if (masks === undefined || masks.mates > MAX_NEIGHBOURS)
		throw unmet(assumed, "no sparse graph stays connected among the honest members");
	const parameters: RingCohort = {
		graph: "ring",
		holders: custody.holders,
		threshold: custody.threshold,
		mates: masks.mates,
		windowSurvivors: masks.windowSurvivors,
	};
	found.set(key, parameters);
	return parameters;
}

const REMEMBERED = 64;
const found = new BoundedMap<string, RingCohort>(REMEMBERED);

/**
 * Bounds the number of corrupt members in a subset drawn by a beacon, except with probability 2^-(sigma + 1).
 * @param parts the number of subsets for which the bound must hold simultaneously
 */
export function corruptionAmong(
	electorate: { readonly members: readonly unknown[]; readonly corruption: number },
	selected: number,
	parts = 1,
): number {
	const { members, corruption } = electorate;
	if (selected >= members.length) return corruption;
	return rareFrom(members.length, corruption, selected, [parts, 1], SECURITY_BITS + 1 + BIAS_BITS) - 1;
}

/** The smallest even ks with a t that satisfies S1 (at `privacyBits`) and C. */
export function custodyParameters(
	{ members, corruption, dropped }: CohortAssumptions,
	privacyBits: number,
): { readonly holders: number; readonly threshold: number } | undefined {
	for (let holders = 2; holders < members - 1; holders += 2) {
		const least = Math.max(2, rareFrom(members, corruption, holders, [members, 1], privacyBits));
		const most = assuredUpTo(members, members - dropped, holders, [members, 1], CORRECTNESS_BITS);
		if (least <= most) return { holders, threshold: least };
	}
	return undefined;
}

/** The smallest even km with a w that satisfies S2 (at `privacyBits`) and D. */
function maskParameters(
	{ members, corruption, dropped }: CohortAssumptions,
	privacyBits: number,
): { readonly mates: number; readonly windowSurvivors: number } | undefined {
	const pairs: Ratio = [members * members, 2];
	for (let mates = 2; mates < members - 1; mates += 2) {
		const least = rareFrom(members, corruption, mates, pairs, privacyBits);
		const most = assuredUpTo(members, members - dropped, mates, pairs, RETRY_BITS);
		if (least <= most) return { mates, windowSurvivors: least };
	}
	return undefined;
}

type Ratio = readonly [numerator: number, denominator: number];

/**
 * Returns the smallest x with weight P[X >= x] <= 2^-bits. X is hypergeometric: the number of marked items
 * among `drawn` draws from `total` items, of which `marked` are marked.
 */
function rareFrom(total: number, marked: number, drawn: number, weight: Ratio, bits: number): number {
	const all = binomial(total, drawn) * BigInt(weight[1]);
	const factor = BigInt(weight[0]) << BigInt(bits);
	const largest = Math.min(marked, drawn);
	const least = Math.max(0, drawn - (total - marked));
	let ways = binomial(marked, largest) * binomial(total - marked, drawn - largest);
	let tail = 0n;
	for (let x = largest; x >= least; x--) {
		tail += ways;
		if (tail * factor > all) return x + 1;
		// ways(x - 1) from ways(x); the division is exact.
		ways =
			(ways * BigInt(x) * BigInt(total - marked - drawn + x)) /
			(BigInt(marked - x + 1) * BigInt(drawn - x + 1));
	}
	return least;
}

/**
 * Returns the largest x with weight P[X < x] <= 2^-bits. Fewer than x draws are marked when more than drawn -
 * x are unmarked.
 */
function assuredUpTo(total: number, marked: number, drawn: number, weight: Ratio, bits: number): number {
	return drawn + 1 - rareFrom(total, total - marked, drawn, weight, bits);
}

function binomial(n: number, k: number): bigint {
	if (k < 0 || k > n) return 0n;
	let result = 1n;
	for (let i = 1; i <= Math.min(k, n - k); i++) result = (result * BigInt(n - i + 1)) / BigInt(i);
	return result;
}

function unmet({ members, corruption, dropped }: CohortAssumptions, why: string): AlthingError {
	return new AlthingError(
		"aggregation.no_parameters",
		`A cohort of ${members} with ${corruption} corrupt members and ${dropped} dropouts cannot be secured at ${SECURITY_BITS} bits: ${why}. Raise aggregation.minimumSurvivors, lower the charter's assumed corruption, or split the cohort.`,
		{ members, corruption, dropped },
	);
}
