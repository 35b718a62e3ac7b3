/** The kinds of steps, each with the chance that a scenario has it. Those that cost much CPU time are rare. */
import type { Action, Fault, Step, StepKind } from "./scenario.ts";

export const JOB_CHANCES = { train: 0.55, query: 0.45, study: 0.12, trainFile: 0.004 } as const;

export const ACTION_CHANCES: Record<Exclude<Action["kind"], keyof typeof JOB_CHANCES>, number> = {
	approve: 0.1,
	reject: 0.06,
	abort: 0.1,
	register: 0.03,
	limit: 0.25,
	backUp: 0.03,
	restore: 0.04,
	freeDisk: 0.08,
	leave: 0.04,
	join: 0.03,
	remove: 0.04,
};

export const FAULT_CHANCES: Record<Fault["kind"], number> = {
	kill: 0.2,
	powerCut: 0.2,
	stop: 0.12,
	pause: 0.12,
	loseDisk: 0.04,
	cut: 0.22,
	partition: 0.12,
	flap: 0.08,
	slowLink: 0.1,
	slowSite: 0.12,
	clock: 0.08,
	fullDisk: 0.12,
	ioError: 0.07,
	flipBit: 0.05,
};

export const CHANCES: Record<StepKind, number> = { ...JOB_CHANCES, ...ACTION_CHANCES, ...FAULT_CHANCES };
export const STEP_KINDS = Object.keys(CHANCES) as StepKind[];

/**
 * Kinds that act on the same part of a node, and would seldom meet by chance. A scenario with a theme uses these chances,
 * and half the usual ones for the other actions and faults.
 */
export const THEMES: readonly Partial<Record<StepKind, number>>[] = [
	{ limit: 0.8, register: 0.6, restore: 0.7, trainFile: 0.08 },
	{ fullDisk: 0.4, freeDisk: 0.3, ioError: 0.2, flipBit: 0.5, backUp: 0.6, powerCut: 0.3, stop: 0.3 },
	{ train: 1, query: 0, slowSite: 0.9, slowLink: 0.2, kill: 0.5, stop: 0.3, pause: 0.3 },
	{ cut: 0.7, partition: 0.3, flap: 0.3, slowLink: 0.3 },
	{ join: 0.2, leave: 0.3, remove: 0.3, abort: 0.3, approve: 0.3, reject: 0.3 },
];

export function isFault(step: Step): step is Step & Fault {
	return step.kind in FAULT_CHANCES;
}
