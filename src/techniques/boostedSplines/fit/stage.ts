/** What the stages of a fit have in common. */

import { sizeOf, writtenInto } from "#crypto/encoding/byteParts.ts";
import { AlthingError } from "#crypto/error.ts";
import type { FitSetting, FitSum } from "./contract.ts";
import type { SiteRows } from "./siteRows.ts";
import type { FitState, Size } from "./state.ts";

/** `plan` and `advance` are public, and give the same bits on every processor. `compute` reads one site's records. */
export interface Stage<State extends FitState> {
	plan(setting: FitSetting, state: State): Omit<FitSum, "name">;
	compute(site: SiteRows, state: State): Float64Array;
	/** @param totals finite and of the planned length, but possibly false */
	advance(setting: FitSetting, state: State, totals: Float64Array): FitState;
}

/** A row adds less than this to a sum of losses or derivatives, except that for a number this holds on average. */
const SPAN_PER_ROW = 64;

export function spanDerivatives({ rows }: Size): number {
	return SPAN_PER_ROW * rows;
}

/** Removes the rounding of secure aggregation from a total of weights, so that ten records count as ten. */
export function snapWeight(total: number): number {
	return Math.max(0, Math.round(256 * total) / 256);
}

/** Clamps a value to ±limit. False totals can make a value NaN, which becomes 0. */
export function limitSize(value: number, limit: number): number {
	return Number.isNaN(value) ? 0 : Math.max(-limit, Math.min(limit, value));
}

/** Returns a function that cuts consecutive parts from a vector, without copying. */
export function createCursor(vector: Float64Array): (length: number) => Float64Array {
	let at = 0;
	return (length) => {
		at += length;
		return vector.subarray(at - length, at);
	};
}

export function concatenate(parts: readonly ArrayLike<number>[]): Float64Array {
	return writtenInto(new Float64Array(sizeOf(parts)), parts);
}

/** @param need what is lacking, as a noun phrase that follows the number, such as `events` */
export function createShortageError(least: number, need: string): AlthingError {
	return new AlthingError(
		"training.too_few_records",
		`Training without noise needs at least ${least} ${need} outside the test set, counted across all participants. If the schema names a person, each person counts once. Add records or participants.`,
		{ least },
	);
}
