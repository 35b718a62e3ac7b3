/** When a job ends. All participants that have the same result reach the same conclusion. */
import type { Checkpoint } from "./checkpoint.ts";
import type { TrainingJobOptions } from "./contract.ts";
import type { RoundResult } from "./result.ts";

export type EndingRules = Pick<TrainingJobOptions, "rounds" | "fixedSet" | "hasNoise">;

/** Why a job with a fixed set of participants cannot continue. */
export type Breakdown = "excluded" | "noised_sum_lost";

/** Whether no sum follows a checkpoint. The decision that starts from it only certifies it. */
export function isFinal(rules: EndingRules, { round, last }: Pick<Checkpoint, "round" | "last">): boolean {
	return round >= rules.rounds || last?.finished === true || breakdownAfter(rules, last) !== undefined;
}

/**
 * An excluded participant never contributes again, so no further sum would be complete. A lost sum with noise is paid
 * for, and repeating its step would exceed the job's epsilon.
 */
export function breakdownAfter(
	{ fixedSet = false, hasNoise = true }: EndingRules,
	last: RoundResult | undefined,
): Breakdown | undefined {
	if (!fixedSet || last === undefined || last.finished) return undefined;
	if (last.excluded !== undefined) return "excluded";
	return hasNoise && last.outcome === "void" ? "noised_sum_lost" : undefined;
}
