/** The options of one round of secure aggregation, and the session configuration and timeouts that follow from them. */

import { MAX_FAST_MEMBERS } from "#crypto/aggregation/fastSums.ts";
import type { AggregationConfig } from "../configuration/configuration.ts";
import { vectorTimeMs } from "../runtime/vectorTime.ts";
import type { PublicComputations } from "../wire/computations.ts";
import type { FastOptions } from "./fastPath.ts";
import { computeBackoff, DEFAULT_TIMING, type LeaderTiming, type SumDecisionOptions } from "./sumDecision.ts";
import type { Written } from "./sumOutput.ts";

/** The rules of an iteration's session, identical at every member. */
export type SessionRules = Omit<
	AggregationConfig,
	"iteration" | "modelHash" | "self" | "coordinator" | "held" | "electorate" | "computations" | "idleSeats"
>;

export interface SecureSumOptions extends Omit<SumDecisionOptions, "isLast">, Written {
	/** Absent in the last step, which only certifies the previous outcome. */
	readonly rulesOf?: ((iteration: number) => SessionRules) | undefined;
	readonly computations?: PublicComputations | undefined;
	/** Absent if the job has only full sessions. */
	readonly fast?: FastOptions | undefined;
}

/** @param modelHash the hash of the round's starting state */
export function sessionConfig(
	{ self, electorate, leaderOf, computations, fast }: SecureSumOptions,
	rules: SessionRules,
	iteration: number,
	modelHash: Uint8Array,
): AggregationConfig {
	const phaseTimeoutMs = rules.phaseTimeoutMs * computeBackoff(iteration);
	// A long contribution timeout is meant for training, so it grows only once the other phases overtake it.
	const { contributionTimeoutMs: statedMs = rules.phaseTimeoutMs } = rules;
	return {
		...rules,
		phaseTimeoutMs,
		contributionTimeoutMs: iteration === 0 ? statedMs : Math.max(statedMs, phaseTimeoutMs),
		iteration,
		modelHash,
		self,
		electorate,
		coordinator: leaderOf(iteration),
		computations,
		keepsPairKeys: fast !== undefined && (rules.selected ?? electorate.members).length <= MAX_FAST_MEMBERS,
	};
}

/**
 * The number of vector transfers to allow for: to the leader and back, twice if validation excludes an input.
 */
const VECTOR_TURNS = 4;

export function timingOf({ timing = DEFAULT_TIMING, rulesOf, electorate }: SecureSumOptions): LeaderTiming {
	if (rulesOf === undefined) return timing;
	const { selected = electorate.members, ...ring } = rulesOf(0);
	return {
		...timing,
		// A leader that is processing vectors may be briefly silent, and replacing it would resend them all.
		busyMs: (timing.busyMs ?? 0) + vectorTimeMs(ring, 1),
		stallMs: timing.stallMs + VECTOR_TURNS * vectorTimeMs(ring, selected.length),
	};
}
