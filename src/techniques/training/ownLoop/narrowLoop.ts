/**
 * Divides a loop's update for the narrow ring. Each large tensor is a segment with its own scale. The small ones are summed
 * exactly, because they include the statistics and counters of normalization layers, which an app does not mark as buffers.
 */
import { concatenated, part, type Values } from "#src/privacy/values.ts";
import type { ScaledRing } from "../plan/trainingPlan.ts";

/** Returns the values outside the ring's segments, in order. */
export function omitSegments(update: Values, { segments }: ScaledRing): Values {
	const parts: Values[] = [];
	let end = 0;
	for (const { offset, length } of segments) {
		parts.push(part(update, end, offset - end));
		end = offset + length;
	}
	return concatenated([...parts, part(update, end, update.length - end)]);
}

/** Undoes {@link omitSegments}. @param filled the values of each segment */
export function mergeSegments(rest: Values, filled: readonly Values[], { segments }: ScaledRing): Values {
	const parts: Values[] = [];
	let [end, used] = [0, 0];
	for (const [index, { offset, length }] of segments.entries()) {
		parts.push(part(rest, used, offset - end), filled[index]!);
		used += offset - end;
		end = offset + length;
	}
	return concatenated([...parts, part(rest, used, rest.length - used)]);
}
