/** The breakdown point of each robust rule: how many vectors it needs to tolerate f attackers. */
import { AlthingError } from "#crypto/error.ts";

/** The minimum number of vectors that each rule needs to tolerate f attackers, with its source. */
const MIN_VECTORS = {
	/** Yin et al. 2018: an honest majority in every coordinate. */
	coordinate_median: (f: number) => 2 * f + 1,
	/** Yin et al. 2018: at least one value must remain after trimming f from each end. */
	trimmed_mean: (f: number) => 2 * f + 1,
	/** Blanchard et al. 2017: n > 2 f + 2. */
	krum: (f: number) => 2 * f + 3,
	multi_krum: (f: number) => 2 * f + 3,
	/** El Mhamdi et al. 2018. */
	bulyan: (f: number) => 4 * f + 3,
	/** Pillutla et al. 2022: breaks down at one half. */
	geometric_median: (f: number) => 2 * f + 1,
	/** Karimireddy et al. 2021: the default radius is a median, which needs an honest majority. */
	centered_clipping: (f: number) => 2 * f + 1,
	norm_clipping: (f: number) => 2 * f + 1,
	/** Shejwalkar, Houmansadr 2021: a majority must remain after two passes that each drop 3 f / 4. */
	spectral: (f: number) => 3 * f + 2,
	/** Cao et al. 2021: the root dataset scores each vector separately. */
	trust_score: () => 1,
	/** Allouah et al. 2023: a majority of every vector's n - f nearest neighbors must be honest. */
	nearest_neighbours: (f: number) => 2 * f + 1,
} as const;

export type BoundedRule = keyof typeof MIN_VECTORS;

/** Returns the minimum number of vectors that `rule` needs when `attackers` of them are Byzantine. */
export function minVectors(rule: BoundedRule, attackers: number): number {
	return MIN_VECTORS[rule](attackers);
}

/**
 * @throws AlthingError `robustness.too_many_attackers`, or `robustness.bad_argument` if `attackers` is not a
 *   non-negative integer
 */
export function requireBreakdown(rule: BoundedRule, vectors: number, attackers: number): void {
	if (!Number.isSafeInteger(attackers) || attackers < 0) {
		throw new AlthingError(
			"robustness.bad_argument",
			`The number of attackers must be an integer of at least 0, not ${attackers}.`,
		);
	}
	const least = minVectors(rule, attackers);
	if (vectors >= least) return;
	throw new AlthingError(
		"robustness.too_many_attackers",
		`${rule} needs at least ${least} updates to tolerate ${attackers} attackers, but there are ${vectors}. Add participants, lower robustness.attackers, or use another rule.`,
		{ rule, vectors, attackers, least },
	);
}
