/** Quantizes and sorts a column's values as nonnegative integers, for comparison in a circuit. */
import type { z } from "zod";
import { clamp } from "../../queries/localVector.ts";
import { numberOf, type QueryRecords, rowFilter } from "../../queries/records.ts";
import type { boundsSchema, whereSchema } from "../../queries/spec.ts";

export const VALUE_BITS = 24;
/** The quantized value of the upper bound. The lower bound is 0. */
export const MAX_STEP = 2 ** VALUE_BITS - 1;

interface Column {
	readonly column: string;
	readonly bounds: z.infer<typeof boundsSchema>;
	readonly where: z.infer<typeof whereSchema>;
}

/**
 * Returns the quantized values of the matching records, in ascending order.
 * @throws AlthingError `query.*`
 */
export function sortedSteps(records: QueryRecords, { column, bounds, where }: Column): Float64Array {
	const value = numberOf(records, column);
	const meets = rowFilter(records, where, [column]);
	const [least, largest] = bounds;
	const rows = Array.from({ length: records.dataset.rows }, (_, row) => row).filter(meets);
	const values = rows.map(value);
	const steps = values.map((one) => ((clamp(one, bounds) - least) / (largest - least)) * MAX_STEP);
	return Float64Array.from(steps, Math.round).sort();
}

export function valueAt(step: number, { bounds: [least, largest] }: Pick<Column, "bounds">): number {
	return least + (step / MAX_STEP) * (largest - least);
}
