/**
 * A time to an event as a label. A record's label is still one number, so that it passes through chunks, datasets and
 * batches like any other: its time, positive for an event and negative for a censored record. It is never scaled.
 */
import { z } from "zod";
import { horizonsKey } from "./features/derivationKeys.ts";
import { boundsSchema } from "./features/featureColumns.ts";

export const survivalLabelSchema = z.strictObject({
	kind: z
		.literal("survival")
		.describe(
			"Survival: the model predicts the risk of an event over time. The node fills this in from data.time and data.event, and a registered schema cannot have it.",
		),
	column: z.string().min(1).describe("Name of the time column."),
	event: z.string().min(1).describe("Name of the event column, or `COLUMN=VALUE`."),
	bounds: boundsSchema.describe(
		"The public bounds of the survival time. The minimum is zero, and longer follow-up is censored at the maximum.",
	),
	horizons: horizonsKey.optional().describe("The times at which the model predicts risks by default."),
});

export type SurvivalLabel = z.infer<typeof survivalLabelSchema>;

/** Stands for the time 0, which has no sign. It is a normal number in float32 too. */
const ZERO_TIME = 2 ** -100;

/**
 * Returns a record's label, or NaN if its time is missing or negative. A time above the bound is censored at the bound.
 * @param maxTime the upper bound of the label
 */
export function encodeSurvival(time: number, hasEvent: boolean, maxTime: number): number {
	if (!(time >= 0)) return Number.NaN;
	if (time > maxTime) return -maxTime;
	return (hasEvent ? 1 : -1) * Math.max(ZERO_TIME, time);
}

/** Returns the time of a label, in the unit of its column. */
export function decodeTime(label: number): number {
	const time = Math.abs(label);
	return time > ZERO_TIME ? time : 0;
}

/** Whether a label's time is that of an event, and not of censoring. */
export function isEvent(label: number): boolean {
	return label > 0;
}
