/** What a study asks of a streamed dataset, as plain data. */
import type { Passes } from "#src/jobs/passes.ts";
import type { StudyPredictions } from "../contract/predictions.ts";
import { type Findings, mergeTally, type Tally } from "../contract/scan.ts";
import type { ResolvedStudyJob } from "../job/studyJob.ts";
import type { StudyPlan } from "../rounds/studyPlan.ts";

/** The rows that a reader holds as one table. */
export const BLOCK_ROWS = 8192;

export interface StudyPasses {
	readonly kind: "study";
	readonly spec: ResolvedStudyJob;
	readonly plan: StudyPlan;
}

export function isStudyPasses(passes: Passes): passes is StudyPasses {
	return passes.kind === "study";
}

/** How one participant applies the model of a study's key `predictions`. */
export interface AppliedModel {
	readonly predictions: StudyPredictions;
	/** The bytes that have its digest. */
	readonly packed: Uint8Array;
	readonly readsTestSet: boolean;
}

export function applyModelAt(peer: string, predictions: StudyPredictions, packed: Uint8Array): AppliedModel {
	return { predictions, packed, readsTestSet: predictions.testSetsOf?.includes(peer) ?? false };
}

/** One participant's round. */
export interface StudyRound extends Omit<StudyPasses, "kind"> {
	readonly peer: string;
	/** The global state that the round starts from. */
	readonly state: Uint8Array;
	readonly model?: AppliedModel | undefined;
}

/** By the key of their scan. */
export type Known = ReadonlyMap<string, Findings>;
export type Tallies = Map<string, Tally>;

/** One pass of a round: it makes the first scan of each analysis whose findings are not known. */
export interface StudyQuestion extends StudyRound {
	readonly known: Known;
}

export interface StudyProgress {
	/** What the next pass builds on, in this round or the next. */
	readonly known: Known;
	/** The participant's values for all pending sums, without noise. Absent while the round needs another pass. */
	readonly values?: Float64Array;
}

/** Adds the tallies of other records to `total`, which takes over their memory. */
export function mergeTallies(total: Tallies, other: Tallies): void {
	for (const [key, tally] of other) {
		if (total.has(key)) mergeTally(total.get(key)!, tally);
		else total.set(key, tally);
	}
}
