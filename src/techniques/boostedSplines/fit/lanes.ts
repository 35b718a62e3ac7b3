/**
 * A fit trains several models side by side, in the same sums. Each is a lane. A pilot lane leaves out the test set and
 * one fold of the other rows, on which it is validated. The final lane fits all rows, with the choices that the pilots'
 * validation made. The tested model is the mean of the pilots.
 */
import { clamp } from "#src/statistics/clamp.ts";
import type { Lane, Size } from "./state.ts";

export const FOLDS = 6;
/** The `fold` of the lane that leaves out nothing. */
export const FINAL = -1;
export const MAX_PILOTS = 3;
/** A small table gets several pilots, because one fold of it is too small to decide when to stop. */
const ROWS_OF_ALL_PILOTS = 12_000;

/** Returns the fold of each lane. The final lane is last. */
export function listFolds({ persons }: Size): number[] {
	const pilots = clamp(Math.round(ROWS_OF_ALL_PILOTS / persons), 1, MAX_PILOTS);
	return [...new Array(pilots).keys(), FINAL];
}

export function isPilot({ fold }: Pick<Lane, "fold">): boolean {
	return fold !== FINAL;
}
