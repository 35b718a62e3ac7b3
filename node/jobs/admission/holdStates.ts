/** What this node knows of a job that its records may hold. It depends on them, so it stays in memory. */

import type { TrialOutcome } from "#src/techniques/study/trial/question.ts";

export interface Outcome extends TrialOutcome {
	/** Of the dataset. Absent if the trial failed. */
	readonly edition?: string;
}

/** What a held job was last tried under. */
export interface Occasion {
	readonly lastDecision: string | undefined;
	/** The ids of the other jobs that were undecided. */
	readonly waiting: readonly string[];
}

interface HoldState {
	/** The latest trial. Its scope names the records and the other jobs that it covers. */
	trial?: { readonly scope: string; readonly outcome: Promise<Outcome> };
	hasFinding?: boolean;
	/** The latest comparison of the cohort with the charter's minimum, and the dataset's edition that it read. */
	cohort?: { readonly edition: string; readonly warnings: Promise<readonly string[]> };
	/** What an approver last read. */
	shown?: Outcome;
	/** Whether a trial has ever kept the policy from accepting the study. */
	wasHeld?: boolean;
	/** Whether it waits because of the flags of earlier studies. */
	isHeldAnyway?: boolean;
	/** Whether it waits because of its keys, which only a person can excuse. */
	isHeldForKeys?: boolean;
	/** The held analyses, which members may learn. Absent if no other may run. */
	analyses?: number[];
	/** Present once the job is held. A hold counts once for each occasion. */
	occasion?: Occasion;
	/** Whether it was accepted when it was tried again. */
	isReleased?: boolean;
}

const states = new WeakMap<object, HoldState>();

/** Returns the one record of a job's runtime, which its trials and decisions update. */
export function holdOf(job: { readonly jobId: string }): HoldState {
	return states.getOrInsert(job, {});
}
