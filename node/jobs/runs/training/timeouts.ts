/** The timeouts of a job's rounds, before any wait for a participant that is busy. */
import type { LeaderTiming } from "#protocols/aggregation/index.ts";
import type { TrainingJobOptions } from "#protocols/training/index.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { contributionMsOf } from "#src/jobs/keys/commonKeys.ts";

/** In each phase, a member checks a message from every other. The default timeouts suit this many participants. */
const USUAL_PARTICIPANTS = 5;
const MAX_SCALE = 12;
/**
 * The number of phases that one slow member can stretch to their timeouts before a voter outside the roster
 * sees progress. They are keys, sharings, acknowledgements, complaints and inputs; five phases of input
 * validation; and the proposal and its comparison.
 */
const PHASES_BETWEEN_STEPS = 12;
/**
 * A buffer fills at the participants' pace, so its coordinator gets this much longer before it counts as
 * stalled.
 */
const BUFFER_PATIENCE = 10;

type Timeouts = Required<Pick<TrainingJobOptions, "phaseTimeoutMs" | "contributionTimeoutMs" | "timing">>;

/**
 * Returns a job's timeouts. A coordinator that only waits for phases to end is not replaced, and one whose link is
 * down is replaced as quickly at any size.
 * @param participants the number with which the timeouts grow, or undefined if the job's deadlines are fixed
 */
export function timeoutsOf(
	spec: ResolvedSpecification,
	timing: LeaderTiming,
	participants: number | undefined,
): Timeouts {
	const { aggregation } = spec;
	const scale = Math.min(MAX_SCALE, Math.max(1, (participants ?? 0) / USUAL_PARTICIPANTS));
	const scaledMs = Math.round(scale * aggregation.phaseTimeoutMs);
	const contributionTimeoutMs =
		aggregation.contributionTimeoutMs === undefined ? scaledMs : contributionMsOf(aggregation);
	const phaseTimeoutMs = Math.min(scaledMs, contributionTimeoutMs);

	const phasesMs = (PHASES_BETWEEN_STEPS - 1) * phaseTimeoutMs + contributionTimeoutMs;
	const patience = traitsOf(spec).sums === "buffered" ? BUFFER_PATIENCE : 1;
	return {
		phaseTimeoutMs,
		contributionTimeoutMs,
		timing: {
			...timing,
			busyMs: Math.round((scale - 1) * timing.suspicionMs),
			stallMs: patience * Math.max(timing.stallMs, phasesMs),
		},
	};
}
