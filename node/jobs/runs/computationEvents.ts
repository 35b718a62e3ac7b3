/** Events shared by the runs of multi-party computations that need every party. */
import { AlthingError } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { ManyOutput } from "#protocols/psi/many/index.ts";
import type { JobPlan } from "#src/jobs/jobPlan.ts";
import type { ChargeView } from "#src/privacy/budget/charges.ts";
import { organizationOf } from "./jobEvents.ts";
import type { RoundUsage } from "./roundMeter.ts";
import {
	type FinishedRound,
	paymentOf,
	type RoundModel,
	type RunEvent,
	type RunSurroundings,
	type StartedJob,
} from "./run.ts";

const PSI_SESSION = "psi";

/** The outputs that these protocols have in common. */
type ComputationOutput = Exclude<ManyOutput, { kind: "done" }>;

/**
 * Reports a computation's output as a run event.
 * @param what the computation's name in messages
 */
export async function reportOutput(
	output: ComputationOutput,
	{ onEvent, onFailed, self, charter }: Pick<RunSurroundings, "onEvent" | "onFailed" | "self" | "charter">,
	what: string,
): Promise<void> {
	switch (output.kind) {
		case "again":
			await onEvent({ kind: "retry" });
			return;
		case "waits": {
			const reason = `no response from ${output.missing.map((peer) => organizationOf(charter, peer)).join(", ")}; the job resumes automatically when they respond`;
			await onEvent({ kind: "waits", reason });
			return;
		}
		case "continues":
			await onEvent({ kind: "continues" });
			return;
		case "ended": {
			const { by, code, reason } = output;
			const whose = by === self.peer ? "" : `${organizationOf(charter, by)} ended the ${what}: `;
			onFailed(new AlthingError(code, `${whose}${reason}`, { by }));
		}
	}
}

type ReleasedRound = Pick<
	FinishedRound,
	"round" | "survivors" | "stateHash" | "resultHash" | "usage" | "session"
> &
	Partial<Pick<FinishedRound, "attempt" | "excluded" | "metrics" | "commonMetrics">>;

/**
 * Returns the event for a round to which all invited participants contributed.
 * @param charges the charges that it made final
 */
export function released(plan: JobPlan, charges: readonly ChargeView[], round: ReleasedRound): RunEvent {
	const finished: FinishedRound = {
		attempt: 0,
		outcome: "released",
		invited: round.survivors,
		metrics: {},
		commonMetrics: {},
		payment: paymentOf(plan, round.round, charges),
		...round,
	};
	return { kind: "round", finished };
}

/** Returns the event for a round that the journal proves complete, and whose records a crash may have lost. */
export function restored(
	round: Pick<RoundModel, "round" | "stateHash" | "resultHash">,
	sessionType: string,
): RunEvent {
	const session = { type: sessionType, outcome: "released" } as const;
	return { kind: "restored", model: { ...round, commonMetrics: {} }, session };
}

/** Returns the public event for a completed PSI, which reveals only that it took place. */
export function comparedBy(
	job: StartedJob,
	parties: readonly PeerId[],
	protocol: string,
	usage: RoundUsage,
	charges: readonly ChargeView[],
): RunEvent {
	const session = { type: PSI_SESSION, parameters: { protocol } };
	return released(job.plan, charges, { ...comparisonOf(job), survivors: parties, usage, session });
}

/** Like {@link comparedBy}, for a PSI that an earlier run completed. */
export function comparedEarlier(job: StartedJob): RunEvent {
	return restored(comparisonOf(job), PSI_SESSION);
}

function comparisonOf({ jobId, plan }: StartedJob) {
	const hash = hashFields("althing/psi-compared/1", jobId, plan.hash);
	return { round: 0, stateHash: hash, resultHash: hash };
}
