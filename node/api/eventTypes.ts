/**
 * The event types that clients interpret. Clients display other events unchanged.
 *
 * | Type | Data |
 * |---|---|
 * | `job.round` | a {@link RoundView}: a round was agreed |
 * | `job.evaluated` | a {@link RoundView} and `message`: the final model was evaluated |
 * | `job.state` | `{ state, reason? }`: the job changed state |
 * | `job.stage` | `{ round, attempt, stage }`: an aggregation phase began |
 * | `job.trainer_error` | `{ peer, message }`: a participant's trainer failed, in a job with `model.errorReports` |
 * | `compliance.control` | `{ control, state, before, message }`: a control changed state |
 * | `alert.firing`, `alert.resolved` | `{ alert }`: the alert's ID; `alert.list` has the details |
 * | `alert.delivery` | `{ route, delivered }`: a delivery attempt finished |
 * | `stream.gap` | `{ requested, oldest }`: the events between these IDs were lost |
 *
 * Every other `job.*`, `federation.*`, `peer.*` or `opening.*` event has a sentence in `data.message`.
 */

import type { NodeEvent } from "./call.ts";
import type { JobState, RoundView } from "./jobs/jobs.ts";

export const JOB_ROUND_EVENT = "job.round";
export const JOB_EVALUATED_EVENT = "job.evaluated";
export const JOB_STATE_EVENT = "job.state";
export const JOB_STAGE_EVENT = "job.stage";
export const JOB_TRAINER_ERROR_EVENT = "job.trainer_error";
export const GAP_EVENT = "stream.gap";

/** Returns the round of a `job.round` event, or undefined for any other event. */
export function jobRoundEvent(event: NodeEvent): RoundView | undefined {
	return event.type === JOB_ROUND_EVENT ? (event.data as RoundView) : undefined;
}

/** Returns the state change of a `job.state` event, or undefined for any other event. */
export function jobStateEvent(event: NodeEvent): { state: JobState; reason?: string } | undefined {
	return event.type === JOB_STATE_EVENT ? (event.data as { state: JobState; reason?: string }) : undefined;
}
