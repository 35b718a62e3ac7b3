/**
 * The maximum number of records one organization may use in a job or a query. Sums and circuits are sized for this cap. It is
 * either stated, or the largest public size that the participants declare when they accept. No record is ever left out:
 * an organization whose public size exceeds the cap refuses, before anything is charged.
 */
import { z } from "zod";
import type { OwnRecords, Unfit } from "../ownRecords.ts";
import type { Participation } from "../participation.ts";

/** The size assumed for participants when a job is planned without any, as in `althing job plan`. */
const ASSUMED_SIZE = 1_000_000;

/** The largest cap of a query, an evaluation or a tree job. */
export const MAX_RECORD_CAP = 2e10;
/** The largest cap of MPC. */
export const MAX_NARROW_CAP = 1e9;

/** The key `maximumRecordsPerSite`, where the default follows from the participants. */
export function statedRecordCap(largest = MAX_RECORD_CAP) {
	return z
		.int()
		.min(1)
		.max(largest)
		.optional()
		.describe(
			"A public upper bound on the number of records at each organization. An organization whose public dataset size is larger refuses the job. By default, the largest public size among the participants",
		);
}

/** The cap that a plan is sized for. */
export function recordCap(
	stated: number | undefined,
	who: Pick<Participation, "largestSize">,
	assumed = ASSUMED_SIZE,
): number {
	return stated ?? Math.max(1, who.largestSize ?? assumed);
}

/** A dataset's public size: its declared capacity, or its number of records rounded up. */
export function publicSizeOf(own: Pick<OwnRecords, "trainingRows" | "heldOutRows">): number {
	return own.trainingRows + own.heldOutRows;
}

/** The public size for a job without DP, which uses all rows of each person. */
export function publicRowsOf(own: Pick<OwnRecords, "trainingRows" | "heldOutRows" | "publicRows">): number {
	return Math.max(publicSizeOf(own), own.publicRows ?? 0);
}

/**
 * The refusal of an organization whose public size exceeds a stated cap.
 * @param key names the cap as the user wrote it
 */
export function aboveStatedCap(key: string, stated: number | undefined, size: number): Unfit | undefined {
	if (stated === undefined || size <= stated) return undefined;
	return {
		code: "policy.many_records",
		reason: `the dataset has a public size of ${size} records, more than ${key} allows (${stated}); raise that limit to ${size} or leave it out`,
	};
}
