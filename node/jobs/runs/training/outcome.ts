/** What follows from the certified results of a job on secure aggregation, for its participants and its recipient alike. */
import { equalBytes } from "#crypto/encoding/cbor.ts";
import type { AlthingError } from "#crypto/error.ts";
import type { Charter } from "#protocols/federation/index.ts";
import { type RoundResult, resultHash, type TrainingJob } from "#protocols/training/index.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import type { SumPlan } from "#src/jobs/sumRounds.ts";
import type { RoundModel, StartedJob } from "../run.ts";
import { failureOf, outOfRounds } from "./fixedSet.ts";

export function modelAfter(content: RoundResult): RoundModel {
	const { round, metrics: commonMetrics, stateHash } = content;
	return { round, commonMetrics, stateHash, resultHash: resultHash(content) };
}

interface FinalState {
	/** Whether it holds the job's answer. */
	readonly hasAnswer: boolean;
	/** The hash of the state before the first round. It is needed only if the last round was void. */
	readonly initialHash: Uint8Array | undefined;
}

/** Returns why a job that is done has no result, or undefined if it has one. */
export function findFailure(
	{ spec, plan }: Pick<StartedJob<SumPlan>, "spec" | "plan">,
	charter: Charter,
	machine: Pick<TrainingJob, "breakdown" | "lastRound" | "round">,
	{ hasAnswer, initialHash }: FinalState,
): AlthingError | undefined {
	const { lastRound, round } = machine;
	if (traitsOf(spec).fixedSet) return failureOf(charter, machine, hasAnswer);
	if (lastRound?.outcome !== "void") return undefined;

	// A model can do without some of its rounds, but not without all.
	const isUnchanged = initialHash !== undefined && equalBytes(lastRound.stateHash, initialHash);
	const lacksAnswer = plan.answer !== undefined && !hasAnswer;
	return isUnchanged || lacksAnswer ? outOfRounds(round) : undefined;
}
